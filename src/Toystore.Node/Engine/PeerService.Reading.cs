using System.Runtime.CompilerServices;
using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node;

/// <content>
/// Reads this node's copies for other nodes, and holds keys for their rounds. A hold locks a key against plain requests while a leader's
/// round uses it. A notice announces a plain write, so that a new hold waits for it (docs/protocols/holds.md). A reply is "unknowing" if
/// this node may have lost writes of the key.
/// </content>
internal sealed partial class PeerService
{
    private HeldKeys Holds => copies.Replica.Holds;

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> ReadContainerAsync(PeerRequest.ReadContainer read, CancellationToken cancellationToken)
    {
        var place = StoreKey.Data(read.Key);
        var watch = Holds.Watch(place.Slot);
        var held = await copies.Replica.ReadAsync(read.Key, cancellationToken);
        return held.Trouble == RecordTrouble.Unreadable
            ? new PeerReply.Failed(HeldContainer.CannotBeRead)
            : new PeerReply.Held(held.Container, held.Unknowing) { Hold = Holds.StateSince(place, watch) };
    }

    // Answers a question for the digest or the last write.
    private ValueTask<PeerReply> ReadVersionsAsync(
        ClusterSnapshot snapshot,
        in PeerCall call,
        PeerRequest.OfKey read,
        CancellationToken cancellationToken
    )
    {
        var place = StoreKey.Data(read.Key);
        if (Refusal(snapshot, call, place.Slot, owns: true) is { } refusal)
        {
            return new ValueTask<PeerReply>(refusal);
        }

        var noticed = read is PeerRequest.ReadLast { Notice: not 0 and var notice } ? Holds.TryNotice(place, notice) : HoldState.Free;
        var question = new VersionQuestion(read, place, Holds.Watch(place.Slot), noticed);
        return copies.Replica.TryReadDigest(place, out var digest, out var last, out var unknowing)
            ? new ValueTask<PeerReply>(Versions(question, digest, last, unknowing))
            : ReadVersionsAsync(question, cancellationToken);
    }

    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    private async ValueTask<PeerReply> ReadVersionsAsync(VersionQuestion question, CancellationToken cancellationToken)
    {
        var held = await copies.Replica.ReadAsync(question.Place.Key, cancellationToken);
        return held.Trouble == RecordTrouble.Unreadable
            ? new PeerReply.Failed(HeldContainer.CannotBeRead)
            : Versions(question, held.Container.Digest, held.Container.LastWrite?.Dot ?? default, held.Unknowing);
    }

    private PeerReply Versions(in VersionQuestion question, ulong digest, Dot last, bool unknowing) =>
        question.Request switch
        {
            PeerRequest.ReadLast { Notice: 0 } => new PeerReply.LastWrite(last, unknowing),
            PeerRequest.ReadLast => new PeerReply.LastWrite(last, unknowing)
            {
                Hold = question.Noticed,
                Digest = digest,
                Mark = copies.Marks.Mark,
            },
            _ => new PeerReply.HeldDigest(digest, unknowing) { Hold = Holds.StateSince(question.Place, question.Watch) },
        };

    private async ValueTask<PeerReply> ReadKeptAsync(PeerRequest.ReadKept read, CancellationToken cancellationToken) =>
        new PeerReply.Held(await copies.Hints.ReadAsync(read.Key, cancellationToken), Unknowing: false);

    // A question for the digest or the last write, while the copy is being read. Noticed: the key's state when the question tried to leave
    // its notice.
    private readonly record struct VersionQuestion(PeerRequest.OfKey Request, StoreKey Place, HoldWatch Watch, HoldState Noticed);
}
