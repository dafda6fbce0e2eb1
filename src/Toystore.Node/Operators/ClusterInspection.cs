using System.Globalization;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Node.Operators;

/// <summary>Gathers events, samples and copies from all members, for operators.</summary>
internal sealed class ClusterInspection(
    Func<ClusterSnapshot> cluster,
    Replica replica,
    NodeMemory memory,
    IPeers peers,
    IWays? ways,
    TimeProvider time
) : IClusterInspection
{
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(1);

    private readonly MemberCalls _calls = new(peers, time);

    /// <inheritdoc/>
    public async ValueTask<HistoryReport> HistoryAsync(TimeSpan last, CancellationToken cancellationToken = default)
    {
        var request = new PeerRequest.AskHistory(last);
        var replies = await _calls.AskAsync(cluster(), _ => true, request, () => new PeerReply.History(memory.Of(last)), cancellationToken);
        var (answers, unknown) = MemberCalls.Split<PeerReply.History>(replies);
        return new HistoryReport(answers.ConvertAll(static answer => answer.Node), unknown);
    }

    /// <summary>Returns the copy of each owner in every region, in order of preference. Nothing is merged or repaired.</summary>
    public async ValueTask<CopiesReport> CopiesAsync(Key key, CancellationToken cancellationToken = default)
    {
        var deadline = Deadline.After(WaitTimeout, time);

        // Somebody who looks at a key after writing it expects to find the write.
        if (cluster().IsLogged(key))
        {
            await ways!.TryFlushAsync(FlushScope.All, Deadline.After(WaitTimeout / 2, time));
        }

        var snapshot = cluster().Whole;
        var slot = Slot.Of(key);
        var asked = snapshot
            .Ring.Placement(slot)
            .All.ToArray()
            .Select(owner => (Id: owner, Reply: AskAsync(snapshot, owner, key, deadline, cancellationToken)))
            .ToList();
        var copies = new List<OwnerCopy>();
        foreach (var (id, reply) in asked)
        {
            copies.Add(CopyOf(id, await reply));
        }

        cancellationToken.ThrowIfCancellationRequested();
        return new CopiesReport(slot.Index, copies.TrueForAll(copy => copy.Problem is null && copy.Hash == copies[0].Hash), copies);
    }

    private async Task<PeerReply> AskAsync(
        ClusterSnapshot snapshot,
        NodeId owner,
        Key key,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        if (owner != snapshot.Self)
        {
            return snapshot.IsMember(owner)
                ? await peers.CallAsync(
                    owner,
                    snapshot.EpochOf(Slot.Of(key)),
                    new PeerRequest.ReadContainer(key),
                    deadline,
                    cancellationToken
                )
                : new PeerReply.Failed("it is no longer a member, and the slot is getting another owner");
        }

        try
        {
            var held = await replica.ReadAsync(key, cancellationToken).AsTask().WaitAsync(WaitTimeout, time, cancellationToken);
            return held.Trouble == RecordTrouble.Unreadable
                ? new PeerReply.Failed(HeldContainer.CannotBeRead)
                : new PeerReply.Held(held.Container, held.Unknowing);
        }
        catch (TimeoutException)
        {
            return new PeerReply.Failed("its disk did not answer within a second");
        }
    }

    private OwnerCopy CopyOf(NodeId owner, PeerReply reply)
    {
        if (reply is not PeerReply.Held(var container, var unknowing))
        {
            return new OwnerCopy(owner.ToString(), ProblemOf(owner, reply), false, null, "", []);
        }

        var versions = new List<CopyVersion>();
        foreach (var sibling in container.Siblings)
        {
            var head = CollectionHead.Read(sibling);
            versions.Add(
                new CopyVersion(
                    sibling.Dot.ToString(),
                    sibling.Dot.Time.Physical.ToDateTimeOffset(),
                    sibling.Kind == ValueKind.Tombstone,
                    head is null ? sibling.Value.Length : PackedBytesOf(head, container),
                    head is null ? sibling.ContentType : null,
                    sibling.ExpiresAt?.ToDateTimeOffset()
                )
                {
                    Collection = head?.Type.Name(),
                }
            );
        }

        return new OwnerCopy(
            owner.ToString(),
            null,
            unknowing,
            container.Digest == 0 ? null : container.Digest.ToString("x16", CultureInfo.InvariantCulture),
            CopyText.Of(container.Context),
            versions
        );
    }

    private static int PackedBytesOf(CollectionHead head, Container record)
    {
        var bytes = 0;
        foreach (var element in record.Packed)
        {
            bytes += head.Generations.Contains(element.Generation) ? element.Name.Length + element.Value.Length : 0;
        }

        return bytes;
    }

    private string ProblemOf(NodeId owner, PeerReply reply) =>
        CopyText.Sentence(
            reply switch
            {
                PeerReply.Failed(var detail) => detail,
                PeerReply.Unreachable(var detail) => detail,
                PeerReply.Lost => peers.Health(owner).Problem ?? "it did not answer within a second",
                PeerReply.Overloaded => "it is overloaded, or has just started",
                PeerReply.StaleEpoch => "the slot has just moved: ask again",
                _ => "it sent an unexpected answer",
            }
        );
}
