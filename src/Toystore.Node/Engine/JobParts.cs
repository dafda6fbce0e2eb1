using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Healing;
using Toystore.Node.Operators;
using Toystore.Node.Publishing;
using Toystore.Node.Requests;
using Toystore.Node.Rounds;
using Toystore.Node.Routing;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;
using Toystore.Node.Watching;

namespace Toystore.Node;

/// <summary>The parts that run jobs and store collections, wired together.</summary>
/// <remarks>
/// A job is a command, script or transaction that runs at the leader of its slot. A round is a batch of jobs that the leader runs and
/// commits together. A ballot is the leader's right to do so, which a majority has promised.
/// </remarks>
internal sealed class JobParts
{
    private readonly ReplacedElements _replaced;

    public JobParts(
        NodeBasis basis,
        CopyParts copies,
        RequestParts requests,
        Publisher publisher,
        ChangeStreams streams,
        Func<Introductions> introductions
    )
    {
        var parts = requests.Coordination;

        var seams = basis.Seams;
        Voting = new VotingParts(basis, copies, requests);
        Reloads = new CollectionReloads(seams.Log, seams.Time);
        Cache = new CollectionCache(seams.CollectionCacheBytes, seams.Heap, Reloads, seams.Time);
        Local = new LocalElements(seams.Store, copies.Replica, copies.Floors);
        _replaced = new ReplacedElements(
            parts.Cluster,
            parts.Reach,
            parts.Reader,
            parts.CommitServices,
            parts.Limits,
            parts.Time,
            Local,
            copies.Floors
        );
        Tidier = new CollectionTidier(
            parts.Cluster,
            parts.Replica,
            parts.Time,
            Local,
            Cache,
            _replaced,
            copies.Floors,
            copies.Untidy,
            basis.Options.ScrubPause,
            () => Commands!
        );
        var keyspaceLimits = new KeyspaceLimits((int)basis.Limits.ValueBytesMax, MemoryBudgets.OfProcess.Collections);
        var snapshots = new SlotSnapshots(keyspaceLimits.CollectionBytesMax, basis.Random, seams.Time);

        // The dependency is circular: the queues start rounds, and the rounds' ballots need the queues. So the lambdas capture `leader`
        // before it is assigned. The first lambda links step 3a of an INCR (WorkQueues.Add) to step 3b (Round.Run).
        LeaderParts leader = null!;
        var queues = new WorkQueues(
            work => Round.Run(leader.RoundServices, work),
            () => new CommandWork(leader.CommandWorkServices),
            parts.Limits,
            parts.Wheel,
            parts.Time
        )
        {
            Snapshots = snapshots,
        };
        var leads = new Leads(
            parts.Check,
            parts.Leaders,
            Voting.Log,
            Voting.Known,
            Voting.Events,
            Voting.Voter,
            Voting.VoteRefusals,
            parts.Time,
            queues
        );
        Claims = new LeadClaims(
            parts.Cluster,
            parts.Leaders,
            parts.Reach,
            Voting.Log,
            Voting.Events,
            Voting.VoteRefusals,
            Voting.Metrics,
            Voting.ElectionServices,
            Voting.ProposerServices,
            parts.Limits,
            parts.Time,
            leads,
            queues
        );
        Claims.Won += new BallotsAhead(
            parts.Cluster,
            parts.Leaders,
            parts.Fitness,
            parts.Serving,
            parts.Handover,
            Voting.Ahead,
            Voting.VoteRefusals,
            parts.Limits,
            parts.Time,
            leads,
            Claims,
            queues
        ).NoteDemand;
        Yielding = new LeadYielding(
            parts.Cluster,
            parts.Fitness,
            parts.Handover,
            Voting.Log,
            Voting.FinishedVotes,
            Voting.ElectionServices,
            leads,
            Claims,
            queues
        );
        var keyReader = new KeyReader(
            parts.Peers,
            parts.Hedges,
            parts.Reach,
            parts.Learner,
            parts.Reader,
            parts.OwnCopies,
            parts.HoldingReadServices,
            copies.Outside,
            parts.Wheel,
            parts.Time
        );
        leader = new LeaderParts(
            parts,
            keyReader,
            new KeyOpener(
                parts.Wheel,
                parts.Time,
                keyReader,
                Cache,
                new CollectionLoader(
                    parts.Peers,
                    parts.Replica,
                    parts.Check,
                    parts.Leaders,
                    parts.Fitness,
                    parts.Reach,
                    parts.ExtraOwner,
                    parts.Reader,
                    parts.Limits,
                    parts.Wheel,
                    parts.Time,
                    Local,
                    Cache
                ),
                Tidier
            ),
            Cache,
            Tidier,
            copies.Floors,
            keyspaceLimits,
            new LongWork(seams.RunAside, new Turnstile(seams.ThreadsAside, basis.Wheel))
        )
        {
            LargeWrites = new Turnstile(
                seams.LargeWritesMax ?? (int)Math.Max(1, MemoryBudgets.OfProcess.Jobs / basis.Limits.ValueBytesMax),
                basis.Wheel
            ),
            Leads = leads,
            Claims = Claims,
            Snapshots = snapshots,
            NoteCacheUse = key => CacheUsed?.Invoke(key),
            Streams = streams,
            Packing = seams.Packing,
            Releases = new HoldReleases(parts.Cluster, parts.Peers, parts.Serving, parts.Limits, parts.Time),
            OpenBytesMax = seams.OpenBytesMax,
            Refused = (user, refusals) => seams.Access?.NoteRefusals(user, refusals),
            Lister = new KeyLister(
                parts.Peers,
                parts.Check,
                parts.Learner,
                parts.ReadCoordinator,
                parts.Wheel,
                parts.Time,
                requests.Scanner,
                requests.Counter
            ),
            AskServerAsync = (user, request) =>
                seams.RedisServer()?.Invoke(user, request)
                ?? new(new Reply.Error("ERR The node that runs the script needs a Redis endpoint to answer commands about the server.")),
            AuditAsync = async (user, command) =>
                seams.Access?.Audit is not { } log
                || await log.KeepAsync(new AuditEntry(user ?? "?", "?", "script", command, "ordered"))
                || !log.IsStrict,
            Publisher = publisher,
        };
        Leader = new Leader(
            parts.Cluster,
            parts.Fitness,
            parts.Reach,
            parts.Handover,
            parts.WriteCoordinator,
            leader.Leads,
            leader.Waiters,
            leader.Snapshots,
            leader.RecordWorkServices,
            parts.Wheel,
            parts.Time,
            queues,
            new OpenShares(basis.Random, seams.ShareTime)
        );
        parts.WriteRouter.Leader = Leader;
        var dispatcher = new JobDispatcher(
            parts.Cluster,
            parts.Waits,
            parts.Window,
            parts.Limits,
            parts.Time,
            new BatchSender(
                parts.Cluster,
                parts.Random,
                parts.Peers,
                parts.Leaders,
                parts.Reach,
                parts.LeaderSearchServices,
                parts.Limits,
                parts.Time,
                Leader,
                seams.Log
            )
        );
        var slotLeaders = new JobRouter(parts.Cluster, parts.Leaders, parts.Reach, dispatcher.Queue);
        Log = basis.HasLog ? new LogParts(basis, copies, requests, leader, Local, Reloads, slotLeaders, introductions) : null;
        Commands = new CommandRouter(
            parts.Cluster,
            parts.Counters,
            parts.Random,
            parts.Window,
            parts.Observer,
            parts.Serving,
            parts.Reach,
            parts.Limits,
            parts.Time,
            requests.Router,
            Log?.Pipeline ?? (IJobRouter)slotLeaders
        );
        VoteUpkeep = new VoteUpkeep(
            parts.Cluster,
            Voting.Holds,
            Voting.Log,
            Voting.VoteRefusals,
            parts.Limits,
            parts.Time,
            Commands.RecoverAsync
        );
        VoteRefill = new VoteRefill(
            parts.Cluster,
            parts.Peers,
            Voting.Holds,
            Voting.Log,
            Voting.Known,
            Voting.Events,
            Voting.SlotCallsServices,
            parts.Limits,
            parts.Time,
            () => introductions() is { IsDecided: true, MayServe: true }
        );
        copies.Replica.Applied += NoteApplied;
        if (seams.Meter is { } meter)
        {
            Voting.Metrics.Publish(meter, () => Leader.Borrowed);
            Commands.PublishWaits(meter);
            Reloads.Publish(meter, Cache);
            new QueueMetrics(
                parts.Cluster,
                parts.Leaders,
                parts.Serving,
                parts.Limits,
                parts.Time,
                new KeyLister(
                    parts.Peers,
                    parts.Check,
                    parts.Learner,
                    parts.ReadCoordinator,
                    parts.Wheel,
                    parts.Time,
                    requests.Scanner,
                    requests.Counter
                ),
                Commands
            ).Publish(meter);
        }
    }

    /// <summary>The parts that ballots and votes work with.</summary>
    public VotingParts Voting { get; }

    /// <summary>The parts of the cluster's log; null if it has none. Rounds then run only the jobs that are merged.</summary>
    public LogParts? Log { get; }

    public LeadClaims Claims { get; }

    public LeadYielding Yielding { get; }

    public VoteUpkeep VoteUpkeep { get; }

    public VoteRefill VoteRefill { get; }

    /// <summary>The collections in this node's memory.</summary>
    public CollectionCache Cache { get; }

    public CollectionReloads Reloads { get; }

    /// <summary>This node's records of elements.</summary>
    public LocalElements Local { get; }

    public CollectionTidier Tidier { get; }

    /// <summary>This node as the leader of slots.</summary>
    public Leader Leader { get; }

    /// <summary>Logs and counts changes of leadership.</summary>
    public LeaderEvents Events => Voting.Events;

    /// <summary>The action that tells the marked caches of a key that a job uses without naming it.</summary>
    public Action<Key>? CacheUsed { get; set; }

    /// <summary>Runs the commands of this node's clients.</summary>
    public CommandRouter Commands { get; }

    // Reacts to a change of a local record. A head is the record under a collection's own key. It contains the packed elements; every other
    // element has a record of its own.
    private void NoteApplied(in AppliedChange change)
    {
        if (change.HadHead || change.HasHead)
        {
            Leader.Wake(change.Key);
            var mayLeaveElementRecords = !change.HasHead && !change.WasWhollyPacked;
            if (change.HasSiblings || mayLeaveElementRecords)
            {
                Tidier.Note(change.Key);
            }

            if (change is { ReplacedHeads: { } heads, IsOfSet: false, WasWhollyPacked: false, HasFailed: false })
            {
                _replaced.Note(change.Key, heads, change.Dot);
            }
        }
        else if (change.Origin is not (ChangeOrigin.Round or ChangeOrigin.Swept))
        {
            // The tombstone of an element counts too: memory may have that element although this node's disk has refused it.
            Cache.NoteArrival(change.Key);
        }
    }
}
