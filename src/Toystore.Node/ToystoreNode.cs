using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node.Access;
using Toystore.Node.Backup;
using Toystore.Node.Changes;
using Toystore.Node.Clients;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Insight;
using Toystore.Node.Membership;
using Toystore.Node.Operators;
using Toystore.Node.Peers;
using Toystore.Node.Publishing;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;
using Toystore.Node.Watching;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>
/// One Toystore node in this process, on real disks and sockets. <c>AddToystore</c> registers
/// it; it starts before all other services of the host, and stops after them. While it does not run, reads, writes and listings are
/// unavailable, and questions about the cluster throw <see cref="InvalidOperationException"/>.
/// </summary>
public sealed partial class ToystoreNode
    : IHostedService,
        IToystore,
        IHasClock,
        IHasOrigin,
        IClusterView,
        IClusterInspection,
        IClusterKeys,
        IClusterTopology,
        IClusterChanges,
        IClusterAccess,
        INodeHealth,
        INodeDrain,
        IAsyncDisposable
{
    /// <summary>
    /// The name of the meter with a node's metrics. Their tags are <c>toystore.cluster.id</c> and <c>toystore.node.id</c>. Listen to the
    /// meter with OpenTelemetry's <c>AddMeter</c>, or <c>dotnet-counters</c>.
    /// </summary>
    public const string MeterName = "Toystore";

    /// <summary>
    /// The name of the source of a request's spans: at the node that was asked, at the owners of the key, and in their stores. Listen to
    /// the source with OpenTelemetry's <c>AddSource</c>; no spans are made while nobody listens.
    /// </summary>
    public const string ActivitySourceName = Spans.SourceName;

    private const string StoodStill =
        "This node was paused for longer than the request timeout, so requests that arrive now may be stale; nothing was written. Try again.";

    private static readonly TimeSpan FoundingTimeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan AloneTimeout = TimeSpan.FromSeconds(20);

    private readonly ToystoreOptions _options;
    private readonly TimeProvider _time;
    private readonly ILoggerFactory _loggers;
    private readonly ILogger _logger;
    private readonly RecentEvents _events;
    private readonly StoreOrigin _origin;
    private readonly TaskCompletionSource _settled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private NodeLifetime? _node;
    private PeerKeys? _keys;
    private Meter? _meter;
    private volatile IStore? _store;
    private Standstill? _standstill;
    private volatile bool _isDraining;

    /// <summary>Creates a node that is not started yet.</summary>
    /// <exception cref="OptionsValidationException">The options are wrong; the message lists all problems, and what would be
    /// right.</exception>
    public ToystoreNode(IOptions<ToystoreOptions> options, TimeProvider time, ILoggerFactory loggers)
    {
        _options = options.Value;
        _time = time;
        Clock = new ClusterClock(time, _options.ClockSkewMax);
        _events = new RecentEvents(time);
        Activity = new ClientActivity(time);
        _loggers = new RememberingLoggers(loggers, _events);
        _logger = _loggers.CreateLogger<ToystoreNode>();
        _origin = new StoreOrigin(AskForClusterAsync) { IsEmbedded = true };

        // The audit log bypasses _loggers: recent events are shown to users who may not read the audit log.
        var hasFiles = !_options.Audit.ToLog && _options is { DataDirectory.Length: > 0 };
        var files = hasFiles ? new AuditFiles(Path.Combine(_options.DataDirectory, "audit")) : null;
        Access = new NodeAccess(new AuditLog(_options.NodeId, _options.Audit, files, time, loggers.CreateLogger(AuditLog.Category)), time);
        Backup = new BackupParts(() => Running, () => WhyNotRunning, Clock);
    }

    /// <summary>
    /// Creates the side of a node that endpoints use, for a node that is up on other seams than disks and sockets, as in the simulator.
    /// The caller stops <paramref name="running"/>.
    /// </summary>
    internal ToystoreNode(ToystoreOptions options, NodeLifetime running, NodeSeams seams)
        : this(Options.Create(options), seams.Time, NullLoggerFactory.Instance)
    {
        _node = running;
        Clock = running.Engine!.Clock;
        Listeners = seams.Listeners;
        Scripts = seams.Scripts;
        _settled.SetResult();
    }

    /// <summary>Raised when the running node learns that it has left the cluster, or was removed.</summary>
    internal event Action? Departed;

    /// <inheritdoc/>
    public string? Problem =>
        _node is not { } node
            ? "The node is not running."
            : node.Departure
                ?? node.Up switch
                {
                    { IsCompletedSuccessfully: true } => _isDraining
                        ? "The node is about to stop. It still serves requests, but clients should use another node."
                        : DiskProblem,
                    { IsFaulted: true } up => $"The node could not start: {up.Exception!.InnerException!.Message}",
                    _ => node.Problem ?? "The node is starting.",
                };

    /// <inheritdoc/>
    TimeProvider IHasClock.Clock => Clock;

    /// <inheritdoc/>
    StoreOrigin IHasOrigin.Origin => _origin;

    /// <inheritdoc cref="ClusterClock"/>
    internal ClusterClock Clock { get; }

    /// <summary>The certificate that this node's endpoints show to clients; null if they have none.</summary>
    internal WatchedCertificate? EndpointCertificate { get; set; }

    /// <inheritdoc/>
    public bool IsGone => _node?.Departure is not null;

    /// <inheritdoc/>
    public bool IsDraining => _isDraining;

    /// <inheritdoc/>
    public CopyCount Copies
    {
        get
        {
            if (_node?.Agreement.Edition is not { Topology: { } topology })
            {
                return default;
            }

            var wanted = topology.Quorums.Copies;
            return new CopyCount(Math.Min(wanted, topology.Members.Length), wanted);
        }
    }

    /// <summary>
    /// Completes when the node takes requests for the first time, cannot start, or is stopped first: then there is nothing more to wait
    /// for.
    /// </summary>
    internal Task Settled => _settled.Task;

    /// <summary>True from the start until the stop, whether or not the node takes requests.</summary>
    internal bool IsStarted => _node is not null;

    /// <summary>True until this node accepts writes for the first time. A slow disk or a silent member can delay that.</summary>
    internal bool IsStarting => !Settled.IsCompleted || _node?.Engine is { Marks.TakesNew: false };

    // The engine, once it takes requests.
    internal NodeEngine? Running => _node is { Up.IsCompletedSuccessfully: true } node ? node.Engine : null;

    private string WhyNotRunning => Problem ?? "The node is starting.";

    private NodeLifetime Node =>
        _node ?? throw new InvalidOperationException("The Toystore node is not running: it starts and stops with the host.");

    /// <summary>The users against which this node's endpoints check clients, and its audit log.</summary>
    internal NodeAccess Access { get; }

    /// <summary>The slow and frequent requests of this node's clients.</summary>
    internal ClientActivity Activity { get; }

    /// <summary>The slow, hot and big keys of the whole cluster.</summary>
    /// <exception cref="ToystoreException">The node is not up.</exception>
    internal ClusterInsight Insight => Running?.Insight ?? throw new ToystoreException(WhyNotRunning) { IsTransient = true };

    /// <summary>The cluster for backups and restores, and this node's own backups.</summary>
    internal BackupParts Backup { get; }

    /// <summary>The operators' interface to users, for endpoints that say who orders a change.</summary>
    internal ClusterAccess Users => Node.Access!.Cluster;

    /// <summary>Completes when the running node knows whether its disk has a topology, or has failed to start.</summary>
    internal Task Loaded => _node is { } node ? Task.WhenAny(node.Agreement.Loaded, Settled) : Task.CompletedTask;

    /// <summary>The kind of server that Redis clients see; null if the options name none, and the node has no topology yet.</summary>
    internal RedisMode? RedisMode => _options.RedisModeIn(_node?.Agreement.Edition?.Topology);

    /// <summary>Completes when the running node has a topology, and before it takes requests; or when it has failed to start.</summary>
    internal Task HasTopology => _node is { } node ? Task.WhenAny(node.Agreement.First, Settled) : Settled;

    /// <inheritdoc cref="TopologyAgreement.IdTaken"/>
    internal Task<NodeId> IdTaken => Node.Agreement.IdTaken;

    /// <summary>The cluster keys of this node, secrets included, for a node that joins.</summary>
    /// <exception cref="InvalidOperationException">The node has not started.</exception>
    internal KeyRing KeyRing => _keys?.Ring ?? throw new InvalidOperationException("The Toystore node has not started.");

    /// <summary>The listeners to channels at this node, also while it does not run.</summary>
    internal Listeners Listeners { get; } = new();

    /// <summary>The sources of the scripts that clients may run by their digests.</summary>
    internal ScriptSources Scripts { get; } = new();

    /// <summary>The function that counts open client connections; null if the node has no ports of its own for clients.</summary>
    internal Func<(long Redis, long Http)>? CountClients { get; set; }

    /// <summary>The function that answers a user's commands about the server for scripts; null without a Redis endpoint.</summary>
    internal Func<string?, WordList, ValueTask<Reply>>? RedisServer { get; set; }

    /// <summary>Passes the sources of scripts to the other members; null until the node is up.</summary>
    internal SharedScripts? SharedScripts => Running?.Scripts;

    /// <summary>The changes of keys in the whole cluster; null until the node is up.</summary>
    internal Feed? Feed => Running?.Feed;

    /// <summary>The counters since the start; null before it.</summary>
    internal NodeCounters? Counters => _node?.Engine?.Counters;

    /// <summary>The quorums of the cluster, or of this node's region; null before the node knows them.</summary>
    internal Quorums? Quorums => _node?.Engine?.Snapshot.Local.Ring.QuorumsOf(default);

    /// <summary>The durability of the writes that this node coordinates.</summary>
    internal WriteDurability Durability => _options.Durability;

    /// <summary>Publishes messages to listeners at all members; null while the node takes no requests.</summary>
    internal Publisher? Publisher => Running?.Publisher;

    /// <summary>Returns the length of a key's record, in bytes; 0 if it is small, or this node has not read it lately.</summary>
    internal int BytesOf(Key key) => Running?.BytesOf(key) ?? 0;

    /// <inheritdoc cref="Quorum.Router.OpenGets"/>
    internal GatheredGets? OpenGets() => Serving?.OpenGets();

    /// <summary>
    /// Returns the router of commands on collections, transactions and scripts; null, with the reason, while the node takes no commands.
    /// Just after its process was suspended, it takes none that write.
    /// </summary>
    internal CommandRouter? CommandsFor(bool writes, out string problem)
    {
        var isOutdated = writes && WasJustSuspended;
        var commands = isOutdated ? null : Serving?.Commands;
        problem =
            commands is not null ? ""
            : isOutdated ? StoodStill
            : WhyNotServing;
        return commands;
    }

    /// <summary>True if a key has a local prefix.</summary>
    internal bool IsLocal(ReadOnlySpan<byte> key) => _node?.Engine?.Snapshot.IsLocal(key) == true;

    // Before there is a topology, no owner can be asked.
    private IToystore Store => Serving?.Store ?? new WaitingStore(WhyNotServing);

    // Refuses writes just after the process was suspended. Their clients may have given up and written through another node meanwhile, and
    // a late write would overwrite that.
    private IToystore Writes => WasJustSuspended ? new WaitingStore(StoodStill) : Store;

    private bool WasJustSuspended => _standstill?.IsJustOver(_time.GetTimestamp()) == true;

    /// <summary>
    /// Opens the store, and starts to take requests of other nodes. A new cluster has to be founded first, by a majority of its members.
    /// Until then all requests are <see cref="ReadOutcome.Unavailable"/>, and <see cref="Problem"/> says which members are missing. This
    /// method waits a second for that; after it, the node goes on waiting in the background. The only member of a cluster waits for
    /// nothing but its disk, and gets 20 seconds.
    /// </summary>
    /// <exception cref="OptionsValidationException">The options are wrong.</exception>
    /// <exception cref="StoreException">The store cannot be opened; the message says what to do.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        var setup = OptionsReader.Read(_options, out var problems)
            ?? throw new OptionsValidationException(nameof(ToystoreOptions), typeof(ToystoreOptions), problems);
        var seed = new Random(BitConverter.ToInt32(RandomNumberGenerator.GetBytes(sizeof(int))));
        var secrets = NodeSecrets.Read(_options, setup, _time, _loggers);
        var (opened, loss) = _options.OpenStore is { } open
            ? Opened(await open(cancellationToken))
            : StoreOpening.Open(_options, setup.Topology.Quorums.ForOwners(setup.Topology.Members.Length).Copies > 1, _time, _logger);
        var store = await secrets.UnlockAsync(opened, _time, _logger, cancellationToken);
        var (keys, hasPort) = await PlanPeersAsync(setup, store, cancellationToken);
        var peers = new PeerOptions
        {
            Cluster = setup.Topology.ClusterId,
            Self = setup.Self,
            Tls = secrets.Tls,
            Keys = keys,
            WatchesFirstMember = setup.Joins,
            QueuedBytesMax = MemoryBudgets.OfProcess.PeerQueue,
            ServedBytesMax = MemoryBudgets.OfProcess.PeerRequests,
        };
        IPeerTransport transport = hasPort ? new TcpTransport(_loggers) { Loops = _options.Loops } : new NoNetwork();
        IGossipTransport gossip = hasPort
            ? new UdpGossip(setup.ListenPeer ?? setup.Ring.Member(setup.Self)!.PeerEndpoint, _time, _loggers.CreateLogger<UdpGossip>())
            : new NoNetwork();
        var network = new PeerNetwork(
            peers,
            setup.Topology,
            setup.ListenPeer,
            _options.AroundPeers?.Invoke(transport) ?? transport,
            _time,
            new Random(seed.Next()),
            _loggers
        );
        var meter = new Meter(
            new MeterOptions(MeterName)
            {
                Tags = [new("toystore.cluster.id", setup.Topology.ClusterId.ToString()), new("toystore.node.id", setup.Self.ToString())],
            }
        );
        var node = new NodeLifetime(
            setup,
            _options,
            new NodeSeams(store, network, _time, seed, _logger)
            {
                Meter = meter,
                BackupAge = () => Backup.Age,
                Certificates = () =>
                    [
                        .. EndpointCertificate?.Status("certificate", "client-ca") ?? [],
                        .. secrets.Tls?.Certificate.Status("peer-certificate", "peer-ca") ?? [],
                    ],
                Clock = Clock,
                ClockInterval = ClockMonitor.UsualInterval,
                Heap = new ProcessHeap(),
                RunAside = OwnThread.RunAsync,
                ThreadsAside = Math.Max(2, Environment.ProcessorCount / 2),
                Events = _events,
                Activity = Activity,
                Listeners = Listeners,
                Scripts = Scripts,
                RedisServer = () => RedisServer,
                IsDraining = () => IsDraining,
                CannotWrite = () => WriteProblem is not null,
                CountClients = () => CountClients?.Invoke(),
                SentinelAddress = SentinelAddress,
                SentinelClients = SentinelClients,
                Departed = () => Departed?.Invoke(),
                Access = Access,
                Loss = loss,
                FormerStores = FormerStores(),
                Gossip = _options.AroundGossip?.Invoke(gossip) ?? gossip,
            }
        );
        try
        {
            await node.StartAsync(cancellationToken);
            _network = network;
            _keys = keys;
            _store = store;
            _node = node;
            _meter = meter;
            _standstill = new Standstill(_time, _options.Timeout);
            var reporting = ReportStartAsync(node, hasPort, () =>
                Backup.Start(_options.Backup, secrets.BackupKey, meter, _loggers.CreateLogger<BackupOptions>())
            );
            var timeout = setup is { Joins: false, Topology.Members.Length: 1 } ? AloneTimeout : FoundingTimeout;
            await Task.WhenAny(reporting, node.Agreement.Disowned, Task.Delay(timeout, _time, cancellationToken));
            if (reporting.IsCompleted)
            {
                // Throws if the start has failed, unless the node was removed: that node stays up, and reports its removal.
                if (node.Departure is null)
                {
                    await node.Up;
                }

                // The caller may dispose of the node, which waits for the node's tasks. So the caller must not continue inside one of them.
                await Task.Yield();
            }
            else if (node.Problem is { } problem)
            {
                Log.Waits(_logger, setup.Self, setup.Topology.ClusterId, setup.Member.PeerEndpoint, problem);
            }
        }
        catch
        {
            _node = null;
            _settled.TrySetResult();
            await node.DisposeAsync();
            meter.Dispose();
            throw;
        }
    }

    // Disposes of the store if the node cannot start.
    private async Task<(PeerKeys Keys, bool HasPort)> PlanPeersAsync(NodeSetup setup, IStore store, CancellationToken cancellationToken)
    {
        try
        {
            var stored = await StoredTopology.ReadAsync(setup, store, _time, cancellationToken);
            var keys = await StartingKeys.FindAsync(_options, setup, stored ?? setup.Topology, store, cancellationToken);
            return (keys, !NoNetwork.Suits(_options, stored));
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }

    private static (IStore Store, StoreLoss? Loss) Opened(IStore store) =>
        (store, store.Loss is { } why ? new StoreLoss(why, store.ForgetLoss) : null);

    // A disk that is full, or takes no writes, still serves reads; a disk that hangs keeps every request waiting.
    private string? DiskProblem => _store is { Writable: StoreWrite.Overloaded } store ? store.State.Problem : null;

    private IReadOnlyList<FormerStore> FormerStores() =>
        _options.Store == StoreKind.Memory || _options.OpenStore is not null
            ? []
            :
            [
                .. RetiredStore
                    .In(_options.DataDirectory)
                    .Select(retired => new FormerStore(
                        retired.Directory,
                        () =>
                            RocksDbStore.Open(
                                new RocksDbStoreOptions { Directory = retired.Directory, FreeBytesReserve = _options.FreeBytesReserve },
                                _time
                            ),
                        retired.NoteRefused,
                        retired.MarkOffered
                    )),
            ];

    // Waits until the node is up, logs the outcome, and starts what needs a running engine. This may outlast StartAsync, because a node
    // that founds its cluster can come up long after the host.
    private async Task ReportStartAsync(NodeLifetime node, bool hasPort, Action whenUp)
    {
        try
        {
            await node.Up;
            if (node.Engine is { Snapshot: var snapshot } engine)
            {
                _quorum = new QuorumMonitor(engine.Current, engine.Peers, _time) { IsLeaderSilent = () => engine.View.Log.IsLeaderSilent };
                var peer = hasPort
                    ? $"{snapshot.Ring.Member(snapshot.Self)!.PeerEndpoint}"
                    : "no port (others can join once it has a Peer address)";
                Log.Started(_logger, snapshot.Self, snapshot.ClusterId, peer, StoreDescription, snapshot.Topology);
                whenUp();
            }
        }
        catch (OperationCanceledException)
        {
            // the node was stopped first
        }
        catch (Exception problem)
        {
            Log.StartsNot(_logger, problem);
        }
        finally
        {
            _settled.TrySetResult();
        }
    }

    private string StoreDescription =>
        _options.OpenStore is not null ? "a store of the application"
        : _options.Store == StoreKind.Memory ? "memory"
        : Path.GetFullPath(_options.DataDirectory);

    /// <summary>Ends the requests under way, and closes the store, with everything on the disk.</summary>
    public async Task StopAsync(CancellationToken cancellationToken) => await DisposeAsync();

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref _node, null) is { } node)
        {
            _standstill?.Dispose();
            await Backup.StopAsync();
            await node.DisposeAsync();
            _quorum?.Dispose();
            await Access.Audit.StopAsync();
            _meter?.Dispose();
            _isDraining = false;
            Log.Stopped(_logger, node.Self);
        }
    }

    /// <inheritdoc/>
    public ValueTask<ReadOutcome> GetAsync(Key key, ReadOptions? options = null, CancellationToken cancellationToken = default) =>
        Store.GetAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> PutAsync(
        Key key,
        Value value,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Writes.PutAsync(key, value, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> DeleteAsync(Key key, WriteOptions? options = null, CancellationToken cancellationToken = default) =>
        Writes.DeleteAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<WriteOutcome> UpdateAsync(
        Key key,
        Update update,
        WriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Writes.UpdateAsync(key, update, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default) =>
        Store.ListAsync(options, cancellationToken);

    /// <inheritdoc/>
    public IAsyncEnumerable<WatchEvent> WatchAsync(
        ReadOnlyMemory<byte> prefix,
        WatchOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Store.WatchAsync(prefix, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ElementReadOutcome> GetElementsAsync(
        Key key,
        ElementReadOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Store.GetElementsAsync(key, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> AddElementsAsync(
        Key key,
        CollectionType type,
        IReadOnlyList<CollectionElement> elements,
        ElementWriteOptions? options = null,
        CancellationToken cancellationToken = default
    ) => Writes.AddElementsAsync(key, type, elements, options, cancellationToken);

    /// <inheritdoc/>
    public ValueTask<ElementWriteOutcome> RemoveElementsAsync(
        Key key,
        IReadOnlyList<ReadOnlyMemory<byte>> names,
        CancellationToken cancellationToken = default
    ) => Writes.RemoveElementsAsync(key, names, cancellationToken);
}
