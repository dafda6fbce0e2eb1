using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;

namespace Toystore.Node.Voting;

/// <summary>
/// One attempt of an owner to win ballots for some slots (docs/protocols/atomic.md, rule 1). A slot's last leader is asked to yield it
/// first, so that its round is not cut off. For one use.
/// </summary>
/// <param name="services">The node's services that it uses.</param>
/// <param name="cluster">The topology.</param>
/// <param name="leader">The node that is going to use the ballots: this one, or the hub.</param>
/// <param name="isForHub">True if any owner has to yield: they are for the hub, or to recover a proposal for several slots.</param>
/// <param name="deadline">The deadline.</param>
internal sealed class Election(ElectionServices services, ClusterSnapshot cluster, NodeId leader, bool isForHub, Deadline deadline)
{
    private const int TriesMax = 5;
    private const int BackoffMaxMs = 20;
    private const int LikelyHubsMax = 3;
    private static readonly TimeSpan IdleLeaderTimeout = TimeSpan.FromMilliseconds(400);

    private readonly List<Candidate> _candidates = [];

    /// <summary>The result of each slot, in the order in which they were added. A lead is not recovered yet.</summary>
    public IEnumerable<(Slot Slot, Claim Claim)> Claims => _candidates.Select(static each => (each.Slot, each.Claim));

    private IEnumerable<Candidate> Undecided => _candidates.Where(static each => each.Claim == default);

    /// <summary>Adds a slot. <paramref name="last"/>: the node that may be leading it; <c>default</c> if none is known.</summary>
    public void Add(Slot slot, NodeId last) =>
        _candidates.Add(
            new Candidate(slot)
            {
                LastLeader = last,
                Rival = last,
                Released = last == cluster.Self ? last : default,
            }
        );

    /// <summary>Gives each slot its result.</summary>
    public async Task RunAsync()
    {
        foreach (var each in _candidates)
        {
            each.Claim =
                !cluster.Owns(each.Slot) ? Refusals.NoLeader
                : services.VoteRefusals.TooFew(cluster, each.Slot) is { } refusal ? refusal
                : default(Claim);
        }

        for (var tries = 0; tries < TriesMax && Undecided.Any() && !deadline.HasPassed(services.Time); tries++)
        {
            // Back off for a random time, or two candidates would keep outbidding each other.
            if (tries > 1)
            {
                await Task.Delay(
                    TimeSpan.FromMilliseconds(1 + (int)(services.Random.Next() % (ulong)(tries * BackoffMaxMs))),
                    services.Time
                );
            }

            await AskRivalsAsync();
            if (tries == 0)
            {
                await AskSilentNodesAsync();
            }

            await PromiseAsync([.. Undecided]);
        }

        foreach (var each in Undecided)
        {
            each.Claim = Refusals.NoLeader;
        }
    }

    /// <summary>
    /// Asks the last leaders to yield. A slot that its leader keeps gets a redirect as its result. The other slots stay undecided.
    /// </summary>
    public Task AskRivalsAsync()
    {
        var questions = Undecided.Select(static each => new YieldQuestion(each, each.Rival, each.Via)).ToList();
        return AskToYieldAsync(questions, isGuess: false);
    }

    // A silent node may only be behind a cut link, and lead the slot. If it lost its ballot unasked, it would propose under it, and could
    // not tell whether this node had voted for that. So it is asked through another owner.
    private Task AskSilentNodesAsync()
    {
        var leaders = services.Leaders;
        var silent = leaders.Others().FindAll(node => !leaders.CanReach(node) && !services.Reach.IsRefusing(node));
        if (silent.Count == 0)
        {
            return Task.CompletedTask;
        }

        var likelyHubs = silent.OrderBy(node => Leadership.RankAsHub(cluster, node)).Take(LikelyHubsMax).ToList();
        var questions = new List<YieldQuestion>();
        foreach (var each in Undecided.Where(each => !services.VoteLog.IsUnused(each.Slot)))
        {
            var owners = cluster.Ring.Owners(each.Slot).ToArray();
            var via = Array.Find(owners, owner => owner != cluster.Self && leaders.CanReach(owner));

            // A silent owner may have lent the slot to a silent hub, and this node has then heard nothing of it.
            NodeId[] rivals = Array.Exists(owners, silent.Contains) ? [each.LastLeader, .. owners, .. likelyHubs] : [each.LastLeader];
            questions.AddRange(rivals.Intersect(silent).Select(rival => new YieldQuestion(each, rival, via)));
        }

        return AskToYieldAsync(questions, isGuess: true);
    }

    private Task AskToYieldAsync(List<YieldQuestion> questions, bool isGuess) =>
        Task.WhenAll(
            questions
                .Where(each => each.Rival != default && each.Rival != leader && each.Rival != cluster.Self)
                .GroupBy(static each => (each.Rival, each.Via), static each => each.Candidate)
                .Select(group => AskToYieldAsync(group.Key.Rival, group.Key.Via, [.. group], isGuess))
        );

    private async Task AskToYieldAsync(NodeId rival, NodeId via, List<Candidate> slots, bool isGuess)
    {
        slots.ForEach(static each =>
        {
            each.Rival = default;
            each.Via = default;
        });
        var leaders = services.Leaders;
        var isHeard = !isGuess && (via != default || services.Voter.Hears(rival));
        var relay = leaders.CanReach(rival) || via == cluster.Self ? default : via;
        if (relay == default && !leaders.CanReach(rival))
        {
            return;
        }

        // A leader that is at work may need time for its round. An idle one answers at once, or loses its slots unasked.
        var request = new PeerRequest.Votes(VoteKind.Yield, leader, [.. slots.Select(each => QuestionToYield(each.Slot))]);
        var due = isHeard
            ? deadline
            : new Deadline(Math.Min(deadline.Timestamp, Deadline.After(IdleLeaderTimeout, services.Time).Timestamp));
        var reply = await leaders.CallAsync(new LeaderChoice { Node = rival, Via = relay }, cluster.Epoch, request, due, givesUp: true);
        if (reply is PeerReply.Lost && !isHeard && due != deadline)
        {
            leaders.NoteSilent(rival);
        }

        var answers = reply is PeerReply.Votes votes && votes.Each.Length == slots.Count ? votes.Each : [];
        foreach (var (each, answer) in slots.Zip(answers))
        {
            if (each.Claim != default)
            {
                continue; // another node keeps the slot
            }

            if (answer.Verdict == VoteVerdict.Yes)
            {
                each.Released = rival;
            }

            if (answer.Verdict is VoteVerdict.Led or VoteVerdict.Borrowed)
            {
                each.Claim = new Redirect(
                    answer.Verdict == VoteVerdict.Led ? LeaderRole.Owner : LeaderRole.Hub,
                    rival,
                    relay == default ? cluster.Self : relay
                );
            }

            services.VoteLog.NoteLeader(each.Slot, each.Claim == default ? (isForHub ? leader : default) : rival);
        }
    }

    private SlotQuestion QuestionToYield(Slot slot)
    {
        var isSound = services.Fitness.IsSoundIn(slot);
        return new SlotQuestion(slot, default, (isForHub ? VoteOptions.IsForHub : 0) | (isSound ? 0 : VoteOptions.IsUnwritable));
    }

    private async Task PromiseAsync(List<Candidate> slots)
    {
        if (slots.Count == 0)
        {
            return;
        }

        var questions = new SlotQuestion[slots.Count];
        var number = services.VoteLog.NextNumber();
        foreach (var (row, each) in slots.Index())
        {
            Invariant.Require(cluster.Owns(each.Slot), "only an owner takes a ballot (rule 1)");
            each.Ballot = new SlotBallot(cluster.Topology.SinceOf(each.Slot), number, services.Random.Next());
            each.Row = row;
            var terms = each.Released == default ? QuestionTerms.None : new QuestionTerms { Released = each.Released };
            questions[row] = new SlotQuestion(each.Slot, new SlotVote(each.Ballot, 0, null)) { Terms = terms };
        }

        var calls = new SlotCalls(services.SlotCallsServices, cluster, new PeerRequest.Votes(VoteKind.Promise, leader, questions));

        // A busy rival may have used up the time. Owners that do not answer in the little time that is left must not be reported as slow.
        var isHurried = deadline.Remaining(services.Time) < services.Limits.Timeout / 2;
        calls.Send(deadline);

        // After a refusal, the other owners may still give a majority. But one may have a slow disk, and the next try does not need it.
        var briefly = Deadline.After(services.Limits.Timeout / 16, services.Time);
        var soon = new Deadline(Math.Min(deadline.Timestamp, briefly.Timestamp));
        await calls.UntilAsync(soon, () => slots.TrueForAll(each => IsDecided(calls, each) || IsRefusedAndNobodyElseIsUp(calls, each)));
        await calls.UntilAsync(deadline, () => slots.TrueForAll(each => IsDecided(calls, each) || IsRefused(calls, each)));
        slots.ForEach(each => Conclude(calls, each));
        if (isHurried && deadline.HasPassed(services.Time))
        {
            slots
                .FindAll(static each => each.Claim.Refusal.Is(RefusalCode.SlowOwners))
                .ForEach(static each => each.Claim = Refusals.NoLeader);
        }
    }

    // Only the promises of the readable owners count. They come first in the list of all owners.
    private bool IsDecided(SlotCalls calls, Candidate slot)
    {
        var owners = cluster.Ring.Owners(slot.Slot);
        var needed = OwnersNeeded.Promises(cluster, slot.Slot).Most;
        var (agreed, awaited) = calls.Positions(slot.Row, owners.Length);
        return agreed.Count >= needed || agreed.Count + awaited.Count < needed;
    }

    // True if an owner knows of a later ballot, or of a leader.
    private bool IsRefused(SlotCalls calls, Candidate slot) =>
        Enumerable
            .Range(0, cluster.Ring.Owners(slot.Slot).Length)
            .Any(position => calls[slot.Row, position]?.Verdict is VoteVerdict.Outvoted or VoteVerdict.Led);

    private bool IsRefusedAndNobodyElseIsUp(SlotCalls calls, Candidate slot)
    {
        if (!IsRefused(calls, slot))
        {
            return false;
        }

        var owners = cluster.Ring.Owners(slot.Slot).ToArray();
        var awaited = calls.Positions(slot.Row, owners.Length).Awaited;
        return !owners.Where((_, position) => awaited.Has(position)).Any(services.Leaders.CanReach);
    }

    private void Conclude(SlotCalls calls, Candidate slot)
    {
        var owners = cluster.Ring.Owners(slot.Slot);
        var found = default(SlotVote);
        var promises = 0;
        var tally = new SlotTally(OwnersNeeded.Votes(cluster, slot.Slot).Begin());
        for (var position = 0; position < owners.Length; position++)
        {
            tally.Add(position, calls[slot.Row, position]?.Verdict);
            switch (calls[slot.Row, position])
            {
                case { Verdict: VoteVerdict.Yes } answer:
                    found = SlotVote.Later(found, answer.Vote);
                    promises++;
                    break;
                case { Verdict: VoteVerdict.Led } answer:
                    slot.Rival = answer.Leader;
                    slot.Via = owners[position];
                    if (answer.Leader == cluster.Self)
                    {
                        slot.Released = cluster.Self;
                    }

                    break;
                default:
                    break;
            }
        }

        if (promises >= OwnersNeeded.Promises(cluster, slot.Slot).Most)
        {
            slot.Claim = new SlotLead(slot.Slot, slot.Ballot, services.VoteLog.DropIfFinished(slot.Slot, found));
            services.VoteLog.NoteLeader(slot.Slot, leader);

            // A hub returns unused slots and borrows them again all day long, which must not look like leaders that keep changing.
            var isTakeover = found != default && !(isForHub && slot.LastLeader == leader);
            services.Metrics.CountElection(isTakeover);
            if (isTakeover)
            {
                services.Events.NoteTakeover(slot.Slot, leader);
            }
        }
        else if (!tally.Has(VoteVerdict.Outvoted) && !tally.Has(VoteVerdict.Led))
        {
            slot.Claim = services.VoteRefusals.RefusalOf(cluster, slot.Slot, tally.Reason, position => calls[slot.Row, position]?.Verdict);
        }
    }

    private sealed class Candidate(Slot slot)
    {
        public readonly Slot Slot = slot;
        public NodeId LastLeader;
        public NodeId Rival; // the node to ask to yield
        public NodeId Via; // an owner that hears the rival
        public NodeId Released; // a leader that has given the slot up, so owners need not protect it
        public SlotBallot Ballot;
        public int Row;
        public Claim Claim;
    }

    private readonly record struct YieldQuestion(Candidate Candidate, NodeId Rival, NodeId Via);
}

/// <summary>The services that every <see cref="Election"/> of a node uses.</summary>
internal sealed record ElectionServices(
    NodeRandom Random,
    LeaderCalls Leaders,
    LeaderFitness Fitness,
    Reach Reach,
    VoteLog VoteLog,
    LeaderEvents Events,
    Voter Voter,
    VoteRefusals VoteRefusals,
    VotingMetrics Metrics,
    SlotCallsServices SlotCallsServices,
    NodeLimits Limits,
    TimeProvider Time
);
