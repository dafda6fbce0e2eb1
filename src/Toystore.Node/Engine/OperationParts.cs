using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Clients;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Healing;
using Toystore.Node.Merging;
using Toystore.Node.Operators;
using Toystore.Node.Publishing;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Node.Watching;

namespace Toystore.Node;

/// <summary>The parts that run commands, scripts and transactions, with the log or without it, wired together.</summary>
internal sealed class OperationParts
{
    private static readonly Reply NoRedisEndpoint = new Reply.Error(
        "ERR The node that runs the script needs a Redis endpoint to answer commands about the server."
    );

    private readonly ReplacedElements _replaced;

    public OperationParts(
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
        Reloads = new CollectionReloads(seams.Log, seams.Time);
        Cache = new CollectionCache(seams.CollectionCacheBytes, seams.Heap, Reloads, seams.Time);
        Local = new LocalElements(seams.Store, copies.Replica, copies.Floors);
        _replaced = new ReplacedElements(
            parts.Cluster,
            parts.Reach,
            parts.Reader,
            parts.SetWriter,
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
        var queries = new OperationQueries(
            parts.Cluster,
            parts.Peers,
            parts.HintStore,
            parts.Reach,
            parts.Reader,
            publisher,
            requests.Lister,
            (user, request) => seams.RedisServer()?.Invoke(user, request) ?? new(NoRedisEndpoint),
            async (user, command) =>
                seams.Access?.Audit is not { } log
                || await log.KeepAsync(new AuditEntry(user ?? "?", "?", "script", command, "ordered"))
                || !log.IsStrict,
            parts.Limits,
            parts.Wheel,
            parts.Time
        );
        var running = new RunningParts(
            queries,
            new KeyspaceLimits((int)basis.Limits.ValueBytesMax, MemoryBudgets.OfProcess.Collections),
            () => new Execution(parts.Cluster, parts.Counters, (user, refusals) => seams.Access?.NoteRefusals(user, refusals)),
            key => CacheUsed?.Invoke(key),
            streams,
            publisher
        );
        Merger = MergerOf(basis, copies, parts, running);
        var merging = new MergeSender(Merger, parts.Peers, parts.Reach, parts.Learner, parts.Cluster, parts.Limits, parts.Time);
        Log = new LogParts(basis, copies, requests, running, Local, Reloads, merging, introductions);
        Commands = new CommandRouter(
            parts.Cluster,
            parts.Counters,
            parts.Random,
            parts.Observer,
            parts.Serving,
            parts.Limits,
            parts.Time,
            requests.Router,
            Log.Pipeline
        );
        Log.Pipeline.RouteAgain = Commands.RouteAsync;
        copies.Replica.Applied += NoteApplied;
        if (seams.Meter is { } meter)
        {
            Commands.PublishWaits(meter);
            Reloads.Publish(meter, () => CollectionBytes, () => (LeadersCache ?? Cache).FitToHeap());
            new QueueMetrics(parts.Cluster, parts.Reach, parts.Serving, parts.Limits, parts.Time, requests.Lister, Commands).Publish(meter);
        }
    }

    /// <summary>The parts of the cluster's log.</summary>
    public LogParts Log { get; }

    /// <summary>The collections of merged operations.</summary>
    public CollectionCache Cache { get; }

    /// <summary>An estimate of the memory that those and the leader's collections take, in bytes.</summary>
    public long CollectionBytes => Cache.Bytes + Log.Tenures.Sum(static tenure => tenure.Collections.Bytes);

    private CollectionCache? LeadersCache => Log.Tenures.FirstOrDefault()?.Collections;

    public CollectionReloads Reloads { get; }

    /// <summary>This node's records of elements.</summary>
    public LocalElements Local { get; }

    public CollectionTidier Tidier { get; }

    /// <summary>Runs operations without the log.</summary>
    public Merger Merger { get; }

    /// <summary>The action that tells the marked caches of a key that an operation uses without naming it.</summary>
    public Action<Key>? CacheUsed { get; set; }

    /// <summary>Runs the commands of this node's clients.</summary>
    public CommandRouter Commands { get; }

    private Merger MergerOf(NodeBasis basis, CopyParts copies, CoordinationParts parts, RunningParts running)
    {
        var time = parts.Time;
        var reader = new KeyReader(
            parts.Peers,
            parts.Reach,
            parts.Learner,
            parts.Reader,
            parts.OwnCopies,
            copies.Outside,
            parts.Wheel,
            time
        );
        var loader = new CollectionLoader(parts.Replica, parts.Reader, Local, Cache, parts.Limits, time);
        return new Merger(
            new KeyOpener(reader, Cache, loader, basis.Seams.OpenBytesMax, parts.Wheel, time),
            reader,
            new ChangeWriter(
                parts.SetWriter,
                Cache,
                Tidier,
                copies.Floors,
                basis.Seams.Packing,
                running.Streams,
                running.Publisher,
                parts.Random,
                parts.Limits,
                time
            ),
            running.Queries,
            new LongWork(basis.Seams.RunAside, new Turnstile(basis.Seams.ThreadsAside, basis.Wheel)),
            running.NewExecution,
            running.KeyspaceLimits,
            parts.Random,
            parts.Cluster,
            parts.Limits,
            parts.Clock
        );
    }

    // Reacts to a change of a local record. A head is the record under a collection's own key. It contains the packed elements; every other
    // element has a record of its own.
    private void NoteApplied(in AppliedChange change)
    {
        if (change.HadHead || change.HasHead)
        {
            var mayLeaveElementRecords = !change.HasHead && !change.WasWhollyPacked;
            if (change.HasSiblings || change.AwaitsElements || mayLeaveElementRecords)
            {
                Tidier.Note(change.Key);
            }

            if (change is { ReplacedHeads: { } heads, IsOfSet: false, WasWhollyPacked: false, HasFailed: false })
            {
                _replaced.Note(change.Key, heads, change.Dot);
            }
        }
        else if (change.Origin is not (ChangeOrigin.Merge or ChangeOrigin.Swept))
        {
            // The tombstone of an element counts too: memory may have that element although this node's disk has refused it.
            Cache.NoteArrival(change.Key);
        }
    }
}
