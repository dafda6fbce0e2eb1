using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Node.Changes;
using Toystore.Node.Clients;
using Toystore.Node.Collections;
using Toystore.Node.Healing;
using Toystore.Node.Logs;
using Toystore.Node.Merging;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Node.Runtime;

namespace Toystore.Node;

/// <summary>The parts of the cluster's log at one node, wired together.</summary>
internal sealed class LogParts
{
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(10);

    private readonly NodeBasis _basis;
    private readonly CopyParts _copies;
    private readonly CoordinationParts _requests;
    private readonly Func<Introductions> _introductions;
    private readonly LeaderRank _rank;
    private readonly OwnerCalls _owners;
    private readonly KeyWaiters _waiters;
    private readonly RunningParts _running;
    private readonly CollectionReloads _reloads;

    public LogParts(
        NodeBasis basis,
        CopyParts copies,
        RequestParts requests,
        RunningParts running,
        LocalElements elements,
        CollectionReloads reloads,
        MergeSender merging,
        Func<Introductions> introductions
    )
    {
        var seams = basis.Seams;
        var parts = requests.Coordination;
        _basis = basis;
        _copies = copies;
        _requests = parts;
        _introductions = introductions;
        _running = running;
        _reloads = reloads;
        _waiters = new KeyWaiters(seams.Time);
        _rank = new LeaderRank(basis.Cluster, seams.Store, copies.Known, parts.Reach, basis.Clock);
        var store = new LogStore(seams.Store, seams.Time);
        Log = new ReplicatedLog(
            basis.Cluster,
            parts.Peers,
            store,
            _rank,
            copies.Outside,
            new Random(seams.Random.Next()),
            seams.Time,
            seams.Log
        )
        {
            Home = basis.Options.Loops?.First,
            JudgeDiskAsync = JudgeDiskAsync,
            BeginTenure = BeginTenure,
            Committed = seams.Committed,
        };
        OldVotes = new OldVotes(basis.Cluster, seams.Store, copies.Known, copies.Trees, copies.Outside, seams.Time);
        Owner = new Owner(basis.Cluster, seams.Store, copies.Replica, copies.Positions, copies.Outside, elements, OldVotes, basis.Random);
        _owners = new OwnerCalls(basis.Cluster, parts.Peers, parts.Reach, Owner, basis.Limits, basis.Wheel, seams.Time);
        Batches = new BatchService(Log, _rank, _waiters, basis.Cluster, parts.Peers, basis.Wheel, seams.Time);
        Finder = new LeaderFinder(Log, Batches, _rank, basis.Cluster, basis.Limits, basis.Wheel, seams.Time);
        var merged = new MergedSlots(Finder, _owners, parts.Reach, basis.Cluster, basis.Limits, basis.Wheel, seams.Time);
        Pipeline = new Pipeline(
            new Sender(Finder, Batches, basis.Random, seams.Time),
            Finder,
            merged,
            new Fallback(merging, merged, basis.Cluster, basis.Counters),
            parts.Learner,
            (key, deadline) => parts.Reader.GiveUpAsync(basis.Cluster.Now, key, deadline),
            basis.Limits,
            basis.Counters,
            parts.Waits,
            basis.Wheel,
            seams.Time
        );
        Calls = new LogCalls(Pipeline, copies.Positions, basis.Cluster, basis.Wheel, seams.Time);
        Delivery = new OutsideDelivery(copies.Outside, copies.Replica, Calls, Finder, basis.Cluster, seams.Time);
        Gate = new QuorumWriteGate(basis.Wheel, seams.Time);
        requests.Router.Ways = new Ways(
            Calls,
            Finder,
            merged,
            parts.ReadRouter,
            parts.WriteRouter,
            new ShareWriter(
                new OpenShares(basis.Random, seams.ShareTime),
                parts.CounterWrites,
                parts.SetWriter,
                parts.Reach,
                running.Streams,
                basis.Cluster,
                basis.Limits,
                seams.Time
            ),
            parts.ReadCoordinator,
            parts.Reader,
            new LargeValueReader(copies.Replica, basis.Wheel, seams.Time),
            parts.QuorumWriteCallServices,
            parts.Learner,
            copies.Outside,
            Gate,
            parts.Reach,
            basis.Counters,
            basis.Wheel,
            seams.Time
        );
    }

    /// <summary>This node's part in the log.</summary>
    public ReplicatedLog Log { get; }

    /// <summary>This node's copies, as the leader uses them.</summary>
    public Owner Owner { get; }

    /// <summary>Takes the batches of senders.</summary>
    public BatchService Batches { get; }

    /// <summary>The way to the leader.</summary>
    public LeaderFinder Finder { get; }

    /// <summary>The operations of this node's clients.</summary>
    public Pipeline Pipeline { get; }

    public LogCalls Calls { get; }

    public QuorumWriteGate Gate { get; }

    public OutsideDelivery Delivery { get; }

    public OldVotes OldVotes { get; }

    /// <summary>Changes the topology; null for a node that cannot.</summary>
    public ChangeTopology? ChangeTopology { get; set; }

    /// <summary>Has another voter take over, if this node leads, and waits briefly for that.</summary>
    public async Task HandOverAsync()
    {
        _rank.IsStopping = true;
        Log.Wake();
        var until = Deadline.After(_basis.Limits.Timeout / 4, _basis.Clock);
        while (Log.Tenure is not null && _basis.Cluster.Now.Electorate!.Voters.Members.Length > 2 && !until.HasPassed(_basis.Clock))
        {
            await Task.Delay(BetweenLooks, _basis.Clock);
        }
    }

    // Only the greetings tell a new cluster's empty disk from one that was wiped, and a restored disk from an intact one.
    private async Task<LogWrite> JudgeDiskAsync(LogWrite? stored, CancellationToken cancellationToken)
    {
        var introductions = _introductions();
        while (!introductions.IsDecided || !introductions.MayServe)
        {
            await Task.Delay(BetweenLooks, _basis.Clock, cancellationToken);
        }

        var hasLost = introductions.HasFoundOlderDisk || _copies.Known.HasLostAll;
        if (stored is not null)
        {
            return stored with { IsLost = stored.IsLost || hasLost };
        }

        var now = _basis.Cluster.Now;
        var hasHadBallots = now.IsInheriting && !hasLost && !_copies.Known.IsNew;
        return introductions.HasFounded || hasHadBallots || !now.Electorate!.Electors.Contains(now.Self) ? LogWrite.New : LogWrite.Missing;
    }

    private Tenure BeginTenure(Term term, LogPiece stored)
    {
        var cluster = _basis.Cluster;
        var seams = _basis.Seams;
        var limits = _basis.Limits;
        var random = _basis.Random;
        var time = seams.Time;
        var backlog = new Backlog();
        var receipts = new Receipts(time);
        Replay.Run(stored, backlog, receipts);
        var entries = new EntryWriter(Log, backlog);
        var behind = new WriteBehind(Log, backlog, entries, _owners, cluster, _requests.Reach, seams.Intervals, limits, time);
        entries.BeginTerm(cluster.Now.Electorate!.UnbrokenSince);

        var collections = new CollectionCache(seams.CollectionCacheBytes, seams.Heap, _reloads, time);
        collections.Start();
        var names = new KnownNames();
        var keys = new HotKeys(backlog, entries, behind, names, collections, cluster, seams.CollectionCacheBytes, time);
        var stamp = new Stamp(random);
        var loader = new KeyLoader(
            Log,
            keys,
            names,
            new NameLoader(Log, names, keys, _owners, cluster),
            collections,
            _owners,
            stamp,
            _copies.Mint,
            cluster
        );
        var planner = new EffectPlanner(term, _copies.Mint, collections, _copies.Floors, cluster, seams.Packing, random);
        var announcer = new Announcer(_waiters, _running.Streams, _running.Publisher, entries, cluster);
        var workspace = new Workspace(NewKeyspace(), keys, loader, planner, announcer, _running.NoteCacheUse);
        var execution = _running.NewExecution();
        var longRuns = new LongRuns(Log, NewKeyspace(), workspace, execution, planner, seams.RunAside, time);
        var writes = new ConditionalWrites(keys, planner, announcer, _requests.WriteCoordinator, _requests.CounterWrites, cluster, limits);
        var runner = new Runner(
            Log,
            workspace,
            new CommandRunner(
                Log,
                workspace,
                execution,
                longRuns,
                behind,
                _waiters,
                _running.Queries,
                limits,
                seams.OpenBytesMax,
                random,
                time
            ),
            new RecordRunner(
                cluster,
                workspace,
                keys,
                loader,
                new GetRunner(cluster, keys, loader, Owner, seams.Store),
                writes,
                backlog,
                entries,
                behind,
                stamp,
                longRuns,
                announcer
            ),
            longRuns,
            receipts.Calls,
            entries,
            behind,
            time
        );
        var inheritance = new Inheritance(term, Log, keys, entries, _owners, cluster, time, seams.Log);
        return new Tenure(
            new LogLeader(_basis.Self, term),
            Log,
            receipts,
            runner,
            workspace,
            keys,
            loader,
            entries,
            behind,
            announcer,
            new Cutter(Log, backlog, entries, behind, receipts, _owners, cluster, seams.Intervals.BetweenCuts, time),
            new VoterChanges(term, Log, cluster, _rank, inheritance.TryTakeAsync, IsRunningAsync, ChangeVotersAsync, time),
            _basis.Clock
        );

        Keyspace NewKeyspace() => new(default, random, _running.KeyspaceLimits);
    }

    private async Task<bool> IsRunningAsync(NodeId member)
    {
        var question = new PeerRequest.ToVoter(default);
        var deadline = Deadline.After(_basis.Limits.Timeout, _basis.Clock);
        return await _requests.Peers.CallAsync(member, _basis.Cluster.Now.Epoch, question, deadline, CancellationToken.None)
            is PeerReply.Here;
    }

    private async Task ChangeVotersAsync(Electorate present, Electorate next)
    {
        using var timeout = new CancellationTokenSource(5 * _basis.Limits.Timeout, _basis.Clock);
        try
        {
            await (
                ChangeTopology?.Invoke(
                    $"The log's voters are {string.Join(", ", next.Voters.Members)}.",
                    edition =>
                        edition.Topology.Settings.Electorate!.Generation == present.Generation
                        && edition.Topology.Settings.Electorate.Former.Length == present.Former.Length
                            ? new TopologyVerdict.Next(edition.Topology.With(next)) { IsProgress = true }
                            : TopologyVerdict.Settled.Instance,
                    timeout.Token
                )
                ?? Task.CompletedTask
            );
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            // The leader tries again.
        }
    }
}
