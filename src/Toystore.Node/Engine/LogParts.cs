using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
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

/// <summary>The parts of the cluster's logs at one node, wired together.</summary>
internal sealed class LogParts
{
    private const int SetLogsOfShare = 4;

    private readonly NodeBasis _basis;
    private readonly CopyParts _copies;
    private readonly CoordinationParts _requests;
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
        _running = running;
        _reloads = reloads;
        _waiters = new KeyWaiters(seams.Time);
        Main = new VoterParts(set: null, basis, copies, parts, _waiters, introductions, BeginTenure);
        SetLogs = new SetLogHost(
            Main,
            set => new VoterParts(set, basis, copies, parts, _waiters, introductions, BeginTenure),
            basis.Cluster,
            seams.Store,
            copies.Outside,
            seams.Time
        );
        Main.Store.FoundOther += SetLogs.NoteStored;
        OldVotes = new OldVotes(basis.Cluster, seams.Store, copies.Known, copies.Trees, copies.Outside, seams.Time);
        Owner = new Owner(basis.Cluster, seams.Store, copies.Replica, copies.Positions, copies.Outside, elements, OldVotes, basis.Random);
        _owners = new OwnerCalls(basis.Cluster, parts.Peers, parts.Reach, Owner, basis.Limits, basis.Wheel, seams.Time);
        var logs = new LogClients(Main.Client, id => SetLogs.Find(id)?.Client, basis.Cluster, seams.Time);
        var merged = new MergedSlots(logs, _owners, parts.Reach, basis.Cluster, basis.Limits, basis.Wheel, seams.Time);
        Pipeline = new Pipeline(
            logs,
            basis.Cluster,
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
        Calls = new LogCalls(Pipeline, logs, copies.Positions, basis.Cluster, basis.Wheel, seams.Time);
        Delivery = new OutsideDelivery(copies.Outside, copies.Replica, Calls, logs, basis.Cluster, seams.Time);
        Gate = new QuorumWriteGate(basis.Wheel, seams.Time);
        requests.Router.Ways = new Ways(
            Calls,
            logs,
            basis.Cluster,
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

    public VoterParts Main { get; }

    public SetLogHost SetLogs { get; }

    /// <summary>The main log, and then the set logs that this node knows.</summary>
    public IEnumerable<VoterParts> All => SetLogs.All.Prepend(Main);

    /// <summary>The work of this node in the logs that it leads.</summary>
    public IEnumerable<Tenure> Tenures => All.Select(static log => log.Log.Tenure).OfType<Tenure>();

    /// <summary>This node's copies, as the leader uses them.</summary>
    public Owner Owner { get; }

    /// <summary>The operations of this node's clients.</summary>
    public Pipeline Pipeline { get; }

    public LogCalls Calls { get; }

    public QuorumWriteGate Gate { get; }

    public OutsideDelivery Delivery { get; }

    public OldVotes OldVotes { get; }

    /// <summary>Changes the topology; null for a node that cannot.</summary>
    public ChangeTopology? ChangeTopology { get; set; }

    /// <summary>Returns the parts of a log; null if the topology has no such log.</summary>
    public VoterParts? Find(LogId id) => id.IsMain ? Main : SetLogs.Find(id);

    /// <summary>Has all logs look at the topology.</summary>
    public void Wake()
    {
        SetLogs.Wake();
        foreach (var log in All)
        {
            log.Log.Wake();
        }
    }

    private Tenure BeginTenure(VoterParts voter, Term term, LogPiece stored)
    {
        var log = voter.Log;
        var cluster = _basis.Cluster;
        var seams = _basis.Seams;
        var limits = _basis.Limits;
        var random = _basis.Random;
        var time = seams.Time;
        var backlog = new Backlog(voter.Rank.Log);
        var receipts = new Receipts(time);
        Replay.Run(stored, backlog, receipts);
        var entries = new EntryWriter(log, backlog);
        var behind = new WriteBehind(log, backlog, entries, _owners, cluster, _requests.Reach, seams.Intervals, limits, time);
        entries.BeginTerm(voter.Rank.Electorate.UnbrokenSince);

        // A node may lead several set logs. Each is sure of less memory, and borrows the rest from the heap.
        var share = voter == Main ? seams.CollectionCacheBytes : seams.CollectionCacheBytes / SetLogsOfShare;
        var collections = new CollectionCache(share, seams.Heap, _reloads, time);
        collections.Start();
        var names = new KnownNames();
        var keys = new HotKeys(backlog, entries, behind, names, collections, cluster, share, time);
        var stamp = new Stamp(random);
        var loader = new KeyLoader(
            log,
            keys,
            names,
            new NameLoader(log, names, keys, _owners, cluster),
            collections,
            _owners,
            stamp,
            _copies.Mint,
            cluster
        );
        var planner = new EffectPlanner(term, _copies.Mint, collections, _copies.Floors, cluster, seams.Packing, random);
        var announcer = new Announcer(_waiters, _running.Streams, _running.Publisher, entries, cluster);
        var transfers = new Transfers(backlog, entries, behind, receipts.Calls, keys, _waiters, stamp);
        var lender =
            voter == Main
                ? new Lender(
                    log,
                    backlog.Loans,
                    transfers,
                    entries,
                    behind,
                    keys,
                    AskSetLogAsync,
                    cluster,
                    seams.Intervals.Stay,
                    limits,
                    time
                )
                : null;
        var admission = new Admission(backlog.Loans, lender, cluster);
        var workspace = new Workspace(NewKeyspace(), keys, admission, loader, planner, announcer, _running.NoteCacheUse);
        var execution = _running.NewExecution();
        var longRuns = new LongRuns(log, NewKeyspace(), keys, workspace, execution, planner, seams.RunAside, time);
        var allSlots = new AllSlotsRunner(log, backlog, behind, announcer, stamp, longRuns, AskSetLogAsync, time);
        var writes = new ConditionalWrites(keys, planner, announcer, _requests.WriteCoordinator, _requests.CounterWrites, cluster, limits);
        var runner = new Runner(
            log,
            admission,
            workspace,
            new CommandRunner(
                log,
                workspace,
                execution,
                longRuns,
                behind,
                allSlots,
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
                allSlots,
                admission,
                transfers,
                entries,
                behind,
                stamp,
                announcer
            ),
            longRuns,
            receipts.Calls,
            entries,
            behind,
            time
        );
        var inheritance = new Inheritance(term, log, keys, entries, _owners, cluster, time, seams.Log);
        return new Tenure(
            new LogLeader(_basis.Self, term),
            log,
            backlog.Loans,
            receipts,
            runner,
            workspace,
            keys,
            loader,
            entries,
            behind,
            announcer,
            new Cutter(log, backlog, entries, behind, receipts, _owners, cluster, seams.Intervals.BetweenCuts, time),
            lender,
            new VoterChanges(
                term,
                log,
                cluster,
                voter.Rank,
                inheritance.TryTakeAsync,
                IsRunningAsync,
                id => lender!.IsDrained(id),
                ChangeLogsAsync,
                time
            ),
            _basis.Clock
        );

        Keyspace NewKeyspace() => new(default, random, _running.KeyspaceLimits);
    }

    private Task<Reply> AskSetLogAsync(LogId id, Operation operation) =>
        SetLogs
            .Find(id)
            ?.Client.RunAsync(operation, Deadline.After(2 * _basis.Limits.TimeoutOf(operation.Bytes), _basis.Clock), _basis.Clock)
        ?? Task.FromResult(LogClient.NoLeader);

    private async Task<bool> IsRunningAsync(NodeId member)
    {
        var question = new PeerRequest.ToVoter(default);
        var deadline = Deadline.After(_basis.Limits.Timeout, _basis.Clock);
        return await _requests.Peers.CallAsync(member, _basis.Cluster.Now.Epoch, question, deadline, CancellationToken.None)
            is PeerReply.Here;
    }

    private async Task ChangeLogsAsync(Topology present, ClusterSettings next)
    {
        using var timeout = new CancellationTokenSource(5 * _basis.Limits.Timeout, _basis.Clock);
        try
        {
            await (
                ChangeTopology?.Invoke(
                    LogChange.Describe(present, next),
                    edition => LogChange.Judge(present, next, edition.Topology),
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
