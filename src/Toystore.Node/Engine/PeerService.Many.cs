using System.Runtime.CompilerServices;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node;

/// <summary>Answers requests that were sent together. What they store reaches the disk together, too.</summary>
internal sealed partial class PeerService
{
    private const int ContainerAmongManyBytesMax = 4 << 10;

    private readonly WriteGroup?[] _spareGroups = new WriteGroup?[2]; // by durability

    private ValueTask<PeerReply> AnswerAsync(
        ClusterSnapshot snapshot,
        in PeerCall call,
        PeerRequest.Many many,
        CancellationToken cancellationToken
    )
    {
        var replies = new PeerReply[many.Each.Length];
        var joined = new GroupedWrite[many.Each.Length];
        Prefetch(many);
        var group = GroupWrites(snapshot, call, many, joined);
        var storing = group?.WriteAsync() ?? default;
        Task? ending = storing.IsCompletedSuccessfully ? null : storing.AsTask();
        for (var index = 0; index < replies.Length; index++)
        {
            if (joined[index].Number < 0)
            {
                ending = AnswerOne(snapshot, call, many, replies, index, ending, cancellationToken);
            }
        }

        if (ending is not null)
        {
            return FinishAsync(ending, many, replies, joined, group);
        }

        AddGroupReplies(many, replies, joined, group);
        return new ValueTask<PeerReply>(new PeerReply.Many(replies));
    }

    // A write that needs no sync is cheaper as a batch of one: it makes no containers, and is answered by the thread that has read it.
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> AnswerAsManyAsync(ClusterSnapshot snapshot, PeerCall call, CancellationToken cancellationToken) =>
        ((PeerReply.Many)await AnswerAsync(snapshot, call, new PeerRequest.Many([call.Request]), cancellationToken)).Each[0];

    private void Prefetch(PeerRequest.Many many)
    {
        var keys = new Prefetching(basis.Seams.Store);
        foreach (var request in many.Each)
        {
            if (request is PeerRequest.OfKey some)
            {
                keys.Add(some.Key);
            }
        }

        keys.Flush();
    }

    // Answers one request of the batch separately. Returns a task that ends when this request and all earlier ones have their replies; null
    // if they all have them already.
    private Task? AnswerOne(
        ClusterSnapshot snapshot,
        in PeerCall call,
        PeerRequest.Many many,
        PeerReply[] replies,
        int index,
        Task? before,
        CancellationToken cancellationToken
    )
    {
        if (many.Each[index] is PeerRequest.ReadContainer fetch)
        {
            var place = StoreKey.Data(fetch.Key);
            replies[index] = Refusal(snapshot, call, place.Slot, owns: true) ?? PeekContainer(place);
            return before;
        }

        var answering = many.Each[index] is PeerRequest.ReadDigest or PeerRequest.ReadLast
            ? ReadVersionsAsync(snapshot, call, (PeerRequest.OfKey)many.Each[index], cancellationToken)
            : AnswerAsync(snapshot, call with { Request = many.Each[index] }, cancellationToken);
        if (!answering.IsCompletedSuccessfully)
        {
            return AwaitReplyAsync(before, replies, index, answering);
        }

        replies[index] = answering.Result;
        return before;
    }

    // Returns a container only if it is small and in memory, which bounds the size of the reply and the reads for it. The sender asks for
    // any other container in a separate request.
    private PeerReply PeekContainer(in StoreKey place)
    {
        var held = copies.Replica.PeekKnown(place) is { } container ? new PeerReply.Held(container, Unknowing: false) : null;
        return held is { PayloadBound: <= ContainerAmongManyBytesMax } ? held : new PeerReply.Failed("the key has to be read by itself");
    }

    // Returns the group of writes that can go to the disk together; null if there is none. Fills `joined` with each request's number in the
    // group, or -1 if it is not in the group.
    private WriteGroup? GroupWrites(ClusterSnapshot snapshot, in PeerCall call, PeerRequest.Many many, GroupedWrite[] joined)
    {
        WriteGroup? group = null;

        for (var index = 0; index < joined.Length; index++)
        {
            joined[index] = new GroupedWrite(-1, default, default);
            if (many.Each[index] is not PeerRequest.StorePlain write)
            {
                continue;
            }

            var place = StoreKey.Data(write.Key);
            if (Refusal(snapshot, call, place.Slot, owns: true) is not null)
            {
                continue;
            }

            if (group is null)
            {
                group = Interlocked.Exchange(ref _spareGroups[(int)write.Durability], null) ?? copies.Replica.NewGroup(write.Durability);
                group.Expect(joined.Length, snapshot);
            }

            var watch = Holds.Watch(place.Slot);
            if (write.Durability == group.Durability && group.TryJoin(place, write.Container.Span))
            {
                joined[index] = new GroupedWrite(group.Count - 1, place.Slot, watch);
            }
        }

        return group;
    }

    private void AddGroupReplies(PeerRequest.Many many, PeerReply[] replies, GroupedWrite[] joined, WriteGroup? group)
    {
        for (var index = 0; index < replies.Length; index++)
        {
            if (group is not null && joined[index] is (>= 0 and var number, var slot, var watch))
            {
                replies[index] = group[number] == StoreWrite.Done ? Stored : NotWritten(group[number]);
                var write = (PeerRequest.StorePlain)many.Each[index];
                replies[index] = WithVerdict(replies[index], new(StoreArea.Data, slot, write.Key), write.Notice, watch, isLast: true);
            }
        }

        if (group is not null)
        {
            group.Clear();
            _spareGroups[(int)group.Durability] = group;
        }
    }

    private async ValueTask<PeerReply> FinishAsync(
        Task ending,
        PeerRequest.Many many,
        PeerReply[] replies,
        GroupedWrite[] joined,
        WriteGroup? group
    )
    {
        await ending;
        AddGroupReplies(many, replies, joined, group);
        return new PeerReply.Many(replies);
    }

    private static async Task AwaitReplyAsync(Task? before, PeerReply[] replies, int index, ValueTask<PeerReply> answering)
    {
        replies[index] = await answering;
        await (before ?? Task.CompletedTask);
    }

    // A write in a group. Number: its index in the group; -1 for a request that is not in it. Watch: taken before the write joined, to
    // detect a hold on its key that has ended meanwhile.
    private readonly record struct GroupedWrite(int Number, Slot Slot, HoldWatch Watch);
}
