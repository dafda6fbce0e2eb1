using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Node.Backup;

/// <summary>
/// Lists the present keys of slots for a restore: a quorum read of many keys at once, from all members. The members are asked for their
/// hints first, and for their own copies afterwards. A hint is dropped only after owners have it, so in this order a write that is being
/// delivered is seen in at least one of the two places. With regions, only the members of the groups that serve the prefix are asked: the
/// voters and this node's region, or only that region for a local prefix (regions.md, rule 15).
/// </summary>
internal sealed class SlotSurvey(
    CurrentCluster current,
    IPeers peers,
    TopologyLearner learner,
    TimeProvider time,
    LocalSlots local,
    IWays ways
)
{
    private const int BytesOfAllMax = 8 << 20;
    private const int BytesOfOneMin = 16 << 10;
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Reads a page, for which all members together send about so many bytes. Starts again if the topology changes meanwhile.
    /// </summary>
    /// <exception cref="BackupException">The question is invalid, or the members do not settle on one topology in time.</exception>
    public async Task<SlotPage> ReadAsync(SlotQuery query, double bytes, CancellationToken cancellationToken)
    {
        if (query.Detail != SlotDetail.Keys)
        {
            throw new BackupException("A backup has to name the cut that it reads. Use the `toystore` of the nodes' release.");
        }

        // Without the log, the keys that it has not written behind are missing. A restore then leaves them alone.
        if (query.After is null && !current.Now.IsLocal(query.Prefix))
        {
            await ways.TryFlushAsync(FlushScope.All, Deadline.After(WaitTimeout, time));
        }

        for (var deadline = Deadline.After(WaitTimeout, time); !deadline.HasPassed(time); )
        {
            var cluster = current.Now;
            var members = cluster.MembersOf(cluster.ViewsOf(query.Prefix));
            var request = RequestOf(query, bytes, members.Count);
            var hints = await Task.WhenAll(members.Select(member => AskAsync(cluster, member, request, cancellationToken)));
            var copies = await Task.WhenAll(
                members.Select(
                    (member, index) =>
                        hints[index] is PeerReply.Slots
                            ? AskAsync(cluster, member, request with { OfHints = false }, cancellationToken)
                            : Task.FromResult(hints[index])
                )
            );
            var newer = members
                .Zip(copies, (member, reply) => reply is PeerReply.StaleEpoch(var theirs) ? Newer.Of(cluster, member, theirs) : default)
                .FirstOrDefault(static newer => newer.IsThere);
            if (!newer.IsThere || await learner.LearnAsync(newer, deadline) is null)
            {
                await Task.Yield(); // leaves the thread that has read the last answer to its sockets
                var answers = members.Select((member, index) => new MemberAnswer(member, hints[index], copies[index]));
                return new SurveyFold(cluster, request, [.. answers], UnixTime.From(time.GetUtcNow())).ToPage();
            }
        }

        throw new BackupException("The topology of the cluster changes faster than its slots can be read.") { IsTransient = true };
    }

    /// <summary>Returns the first request to each of some members, which together send about so many bytes.</summary>
    /// <exception cref="BackupException">The question is invalid.</exception>
    public static PeerRequest.ScanSlots RequestOf(SlotQuery query, double bytes, int members)
    {
        var bytesMax = Math.Max(BytesOfOneMin, (int)Math.Min(BytesOfAllMax, bytes) / Math.Max(1, members));
        var row = query.Slots.FirstOrDefault() / SlotSet.RowLength;
        var after = default(Key);
        return
            query.Slots.Length > 0
            && Array.TrueForAll(query.Slots, slot => slot is >= 0 and < Slot.Count && slot / SlotSet.RowLength == row)
            && Enum.IsDefined(query.Detail)
            && query.Prefix.Length <= Key.BytesMax
            && (query.After is null || (Key.TryCreate(query.After, out after) && Slot.Of(after).Index == query.Slots.Min()))
            ? new PeerRequest.ScanSlots(
                row,
                query.Slots.Aggregate(UInt128.Zero, static (all, slot) => all | (UInt128.One << (slot % SlotSet.RowLength))),
                query.After is null ? null : (Key?)after,
                query.Prefix,
                query.Detail,
                OfHints: true,
                bytesMax
            )
            : throw new BackupException(
                "A request must name slots of one row of 128, and can only continue after a key of the first slot."
            );
    }

    private async Task<PeerReply> AskAsync(
        ClusterSnapshot cluster,
        NodeId member,
        PeerRequest.ScanSlots request,
        CancellationToken cancellationToken
    )
    {
        if (member == cluster.Self)
        {
            return await local.AnswerAsync(cluster, request, cancellationToken);
        }

        if (!peers.Health(member).IsCountedOn)
        {
            return new PeerReply.Unreachable("it is down");
        }

        return await peers.CallAsync(member, cluster.Epoch, request, Deadline.After(WaitTimeout, time), cancellationToken);
    }
}
