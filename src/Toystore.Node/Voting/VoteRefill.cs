using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <summary>
/// Copies the latest votes of the slots that this node has gained, or has lost something of (docs/protocols/atomic.md, rule 10).
/// </summary>
/// <remarks>
/// A lost disk may have had promises and votes that a leader still counts on. So all other owners are asked for the highest ballot that
/// they know, and then refuse every ballot up to that: the <em>fence</em>. Their votes are copied with that, and the data after it.
/// <para>
/// Reads need not wait for an owner that is down. The lost disk has confirmed only records that were chosen, and their vote stays open
/// until a quorum has stored them. So once enough other owners show no open vote, a refill finds all of those records.
/// </para>
/// </remarks>
/// <param name="current">The cluster as this node sees it.</param>
/// <param name="peers">The other nodes.</param>
/// <param name="holds">The keys that leaders hold at this node.</param>
/// <param name="voteLog">This node's stored votes.</param>
/// <param name="known">The slots whose votes this node knows.</param>
/// <param name="events">Logs changes of leadership.</param>
/// <param name="slotCallsServices">The services for calls to a slot's owners.</param>
/// <param name="limits">The timeouts and limits.</param>
/// <param name="time">The clock.</param>
/// <param name="isReady">Returns true once this node knows the newest topology, and that it does not found the cluster.</param>
internal sealed class VoteRefill(
    CurrentCluster current,
    IPeers peers,
    HeldKeys holds,
    VoteLog voteLog,
    KnownSlots known,
    LeaderEvents events,
    SlotCallsServices slotCallsServices,
    NodeLimits limits,
    TimeProvider time,
    Func<bool> isReady
) : BackgroundLoop
{
    private static readonly TimeSpan PauseMin = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan PauseMax = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<Slot, SeenVote> _seenOpen = []; // only the loop touches it

    private Deadline RequestDeadline => Deadline.After(limits.Timeout, time);

    /// <inheritdoc/>
    public override void Start()
    {
        known.LacksVotes += Wakeup.Set;
        base.Start();
    }

    /// <summary>
    /// Adopts the votes of a member that are later than this node's, which may have lost them (docs/protocols/restarts.md, rule 1).
    /// Returns false if that fails in some slot.
    /// </summary>
    public async Task<bool> CopyFromAsync(NodeId member)
    {
        var cluster = current.Now;
        if (SlotSet.OwnedBy(cluster.Ring, cluster.Self).OwnedToo(cluster.Ring, member) is not { } shared)
        {
            return true;
        }

        if (!await TryLearnHighestBallotAsync(cluster, member, shared))
        {
            return false;
        }

        var slots = voteLog.Highest == 0 ? [] : shared.ToArray();
        var calls = new SlotCalls(slotCallsServices, cluster, RequestFor(cluster, slots), only: member);
        var deadline = RequestDeadline;
        calls.Send(deadline);
        await calls.UntilAsync(deadline);
        var later = new List<(Slot Slot, SlotVote Vote)>();
        var areAll = true;
        for (var number = 0; number < slots.Length; number++)
        {
            var own = voteLog.VoteOf(slots[number]);
            if (calls[number, 0] is not { Verdict: VoteVerdict.Yes or VoteVerdict.Refilling } answer)
            {
                areAll = false;
            }
            else if (SlotVote.Later(own, answer.Vote) != own && !voteLog.HasFinished(slots[number], answer.Vote))
            {
                later.Add((slots[number], answer.Vote));
            }
        }

        HoldSlots(later.Where(static each => each.Vote.Open is not null));
        return (later.Count == 0 || await voteLog.AdoptAsync(later)) && areAll;
    }

    private static PeerRequest.Votes RequestFor(ClusterSnapshot cluster, Slot[] slots) =>
        new(
            VoteKind.Copy,
            cluster.Self,
            Array.ConvertAll(slots, slot => new SlotQuestion(
                slot,
                new SlotVote(new SlotBallot(cluster.Topology.SinceOf(slot), 1, 0), 0, null)
            ))
        );

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        for (var pause = PauseMin; ; pause = 2 * pause < PauseMax ? 2 * pause : PauseMax)
        {
            if (known.Missing.All.Count == 0)
            {
                await Wakeup.WaitAsync();
                pause = PauseMin;
            }

            await Task.Delay(pause, time, Stopping);
            if (known.Missing is { All.Count: > 0 } missing && isReady())
            {
                var cluster = current.Now;
                await CopyAsync(cluster, missing);
                await CheckForOpenVotesAsync(cluster, missing);
            }
        }
    }

    private async Task CopyAsync(ClusterSnapshot cluster, MissingVotes missing)
    {
        // A fence disturbs the leaders, so leave out each lost slot that has an absent owner: its fence could not be completed.
        var slots = SlotSet.OwnedBy(cluster.Ring, cluster.Self);
        slots.IntersectWith(missing.All);
        var others = cluster.Topology.Members.ToArray().Select(static member => member.Id).Where(id => id != cluster.Self).ToList();
        var answers = await Task.WhenAll(others.Select(other => TryLearnHighestBallotAsync(cluster, other, slots)));
        foreach (var absent in others.Where((_, index) => !answers[index]))
        {
            var waiting = SlotSet.OwnedBy(cluster.Ring, absent);
            waiting.IntersectWith(missing.Lost);
            slots.ExceptWith(waiting);
        }

        var lost = slots.Copy();
        lost.IntersectWith(missing.Lost);
        var fence = lost.Count > 0 ? voteLog.Highest : 0;
        var (copied, votes) = await AskAsync(cluster, slots.ToArray(), lost, fence, slot => (cluster.Ring.Owners(slot).Length / 2) + 1);
        if (copied.Count == 0 || (fence > 0 && !await voteLog.FenceAsync(fence)) || (votes.Count > 0 && !await voteLog.AdoptAsync(votes)))
        {
            return;
        }

        if (fence > 0)
        {
            events.NoteFence(fence);
        }

        HoldSlots(votes);

        // A leader may have counted the lost disk for records that reach the other owners only now.
        var again = fence > 0 ? lost : new SlotSet();
        again.IntersectWith(copied);
        await known.KnowVotesAsync(copied, missing, cluster.Epoch.Number, again);
    }

    // Marks whole slots as held, since rounds may hold their keys at a quorum that had another node or disk in this one's place (holds.md,
    // rule 6).
    private void HoldSlots(IEnumerable<(Slot Slot, SlotVote Vote)> votes) => holds.HoldSlots(votes.Select(static each => each.Slot));

    // Lets refilled slots answer reads without a fence. A slot that has ever had a vote is refilled once more first.
    private async Task CheckForOpenVotesAsync(ClusterSnapshot cluster, MissingVotes missing)
    {
        var slots = known.AwaitingCheck();
        if (slots.Count == 0)
        {
            return;
        }

        var (idle, votes) = await AskAsync(cluster, slots.ToArray(), lost: new SlotSet(), fence: 0, slot =>
            cluster.Ring.QuorumsOf(slot).Strict.Covering
        );
        var again = new SlotSet();
        foreach (var (slot, vote) in votes)
        {
            // A busy slot always has an open vote. A later proposal of the same ballot proves that the earlier ones are stored (rule 3).
            var now = new SeenVote(missing.Losses, vote.Ballot, vote.Number);
            var hasMovedOn = _seenOpen.Remove(slot, out var before) && now.Follows(before);
            if (vote.Open is null || hasMovedOn)
            {
                again.Add(slot);
            }
            else
            {
                _seenOpen[slot] = now;
                idle.Remove(slot);
            }
        }

        known.NoteChecked(idle, missing, cluster.Epoch.Number, again);
    }

    // Learns the highest ballot of a member. Returns false if it shares any of the slots and does not answer.
    private async Task<bool> TryLearnHighestBallotAsync(ClusterSnapshot cluster, NodeId member, SlotSet slots)
    {
        if (slots.OwnedToo(cluster.Ring, member) is not { Count: > 0 })
        {
            return true;
        }

        var request = new PeerRequest.Votes(VoteKind.Copy, cluster.Self, []);
        var reply = await peers.CallAsync(member, cluster.Epoch, request, RequestDeadline, Stopping);
        voteLog.Observe((reply as PeerReply.Votes)?.Highest ?? 0);
        return reply is PeerReply.Votes;
    }

    private async Task<(SlotSet Copied, List<(Slot Slot, SlotVote Vote)> Votes)> AskAsync(
        ClusterSnapshot cluster,
        Slot[] slots,
        SlotSet lost,
        ulong fence,
        Func<Slot, int> answersNeeded
    )
    {
        var calls = new SlotCalls(slotCallsServices, cluster, RequestFor(cluster, slots) with { Fence = fence });
        for (var row = 0; row < slots.Length; row++)
        {
            calls.HoldOwn(row);
        }

        var deadline = RequestDeadline;
        calls.Send(deadline);
        await calls.UntilAsync(deadline);
        var copied = new SlotSet();
        var votes = new List<(Slot, SlotVote)>();
        foreach (var (row, slot) in slots.Index())
        {
            if (
                LatestOf(cluster, calls, slot, row, lost.Contains(slot), answersNeeded(slot)) is { } latest
                && copied.Add(slot)
                && latest != default
            )
            {
                votes.Add((slot, latest));
            }
        }

        return (copied, votes);
    }

    // Returns null unless all other owners have answered or, if the slot needs no fence, enough readable ones that have their votes.
    private static SlotVote? LatestOf(ClusterSnapshot cluster, SlotCalls calls, Slot slot, int row, bool isLost, int needed)
    {
        var owners = cluster.Ring.AllOwners(slot);
        var latest = default(SlotVote);
        var readable = cluster.Ring.Owners(slot).Length;
        var counted = 0;
        var areAll = true;
        for (var position = 0; position < owners.Length; position++)
        {
            if (calls[row, position] is { Verdict: VoteVerdict.Yes or VoteVerdict.Refilling } answer)
            {
                latest = SlotVote.Later(latest, answer.Vote);
                counted += answer.Verdict == VoteVerdict.Yes && position < readable ? 1 : 0;
            }
            else
            {
                areAll &= !cluster.IsOtherMember(owners[position]);
            }
        }

        var hasEnoughAnswers = areAll || (!isLost && counted >= needed);
        return hasEnoughAnswers ? latest : null;
    }

    private readonly record struct SeenVote(int Losses, SlotBallot Ballot, ulong Number)
    {
        public bool Follows(SeenVote earlier) => Losses == earlier.Losses && Ballot == earlier.Ballot && Number > earlier.Number;
    }
}
