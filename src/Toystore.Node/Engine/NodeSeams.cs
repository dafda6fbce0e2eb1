using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Toystore.Commands;
using Toystore.Core.Agreement;
using Toystore.Core.Logs;
using Toystore.Node.Access;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Eviction;
using Toystore.Node.Healing;
using Toystore.Node.Insight;
using Toystore.Node.Membership;
using Toystore.Node.Operators;
using Toystore.Node.Peers;
using Toystore.Node.Publishing;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>
/// The interfaces of a node to the outside world. Each has a real and a simulated form. Only the files of audits, backups, keys and
/// certificates bypass them.
/// </summary>
/// <param name="Store">The disk. The node disposes of it.</param>
/// <param name="Network">The other nodes. The node disposes of it.</param>
/// <param name="Time">The clocks and timers.</param>
/// <param name="Random">The source of random numbers.</param>
/// <param name="Log">The log.</param>
internal sealed record NodeSeams(IStore Store, IPeerNetwork Network, TimeProvider Time, Random Random, ILogger Log)
{
    /// <summary>The value of <see cref="PromptHintsMax"/> outside of tests.</summary>
    public const int DefaultPromptHintsMax = 1000;

    /// <summary>
    /// The transport for membership's packets; null for a node that judges others by its links alone. The node disposes of it.
    /// </summary>
    public IGossipTransport? Gossip { get; init; }

    /// <summary>The version that the node reports. The simulator fixes it, since its length decides what a seed does.</summary>
    public string Version { get; init; } = ThisRelease.Version;

    /// <summary>Fills bytes with random values that nobody can guess.</summary>
    public Action<Span<byte>> FillNonce { get; init; } = RandomNumberGenerator.Fill;

    /// <summary>The meter for the node's metrics; null for none. The caller disposes of it, after the node.</summary>
    public Meter? Meter { get; init; }

    /// <summary>The loss of a store that was damaged; null if nothing was lost.</summary>
    public StoreLoss? Loss { get; init; }

    /// <summary>Stores left here by nodes that are no longer members, to be offered to the present owners.</summary>
    public IReadOnlyList<FormerStore> FormerStores { get; init; } = [];

    /// <summary>
    /// The intervals of reports and exchanges; <see cref="HealingTiming"/> has the defaults. The same for all nodes of a cluster.
    /// </summary>
    public HealingTiming Healing { get; init; } = new();

    /// <summary>The intervals at which moving slots are advanced; <see cref="MoveTiming"/> has the defaults.</summary>
    public MoveTiming Moves { get; init; } = new();

    /// <summary>
    /// Decodes the edition (a topology with its history) in an agreed decree. By default each node decodes its own; nodes that share a
    /// thread may share the result.
    /// </summary>
    public Func<Decree, Func<Edition?>, Edition?> Reads { get; init; } = static (_, read) => read();

    /// <summary>The intervals at which the node looks for a topology, and for a newer one.</summary>
    public TopologyTiming Topology { get; init; } = new();

    /// <summary>The checked form of <see cref="Time"/>, if endpoints share it; null for the engine to make its own.</summary>
    public ClusterClock? Clock { get; init; }

    /// <summary>The time between regular comparisons of clocks; null for none. A clock in doubt is compared in any case.</summary>
    public TimeSpan? ClockInterval { get; init; }

    /// <summary>The id of the disk, which its acceptor has drawn; null for a node without one.</summary>
    public DiskId? Disk { get; init; }

    /// <summary>The id of this boot of the machine. Writes that were not synced during an earlier boot may be lost.</summary>
    public Guid Boot { get; init; } = MachineBoot.Id;

    /// <summary>
    /// The recent messages to <see cref="Log"/>; null if nobody will ask for them, in which case the load is not sampled either.
    /// </summary>
    public RecentEvents? Events { get; init; }

    /// <summary>The memory for collections, in bytes (<see cref="MemoryBudgets.Collections"/>).</summary>
    public long CollectionCacheBytes { get; init; } = MemoryBudgets.OfProcess.Collections;

    /// <summary>The memory for the keys of recent tombstones, in bytes (<see cref="MemoryBudgets.RecentKeys"/>).</summary>
    public long RecentKeyBytes { get; init; } = MemoryBudgets.OfProcess.RecentKeys;

    /// <summary>The heap from which collections borrow more memory; null to borrow none, so that a run can be repeated.</summary>
    public IHeap? Heap { get; init; }

    /// <inheritdoc cref="PackingLimits"/>
    public PackingLimits Packing { get; init; } = PackingLimits.Default;

    /// <summary>Is told each piece of the log that this node knows to be committed; null outside the simulator.</summary>
    public Action<long, LogEntry>? Committed { get; init; }

    /// <inheritdoc cref="BehindIntervals"/>
    public BehindIntervals Intervals { get; init; } = BehindIntervals.Default;

    /// <summary>The memory for the keys that one operation opens, in bytes: enough for two collections of the largest size.</summary>
    public long OpenBytesMax { get; init; } = 2 * MemoryBudgets.OfProcess.Collections;

    /// <summary>
    /// Runs a long computation on a thread that serves no sockets. By default it runs at once, for nodes that share a thread.
    /// </summary>
    public Func<Action, Task> RunAside { get; init; } =
        static action =>
        {
            action();
            return Task.CompletedTask;
        };

    /// <summary>The number of long computations that run at a time.</summary>
    public int ThreadsAside { get; init; } = 2;

    /// <summary>The time for which a node adds to one share of a counter that merges; a minute by default.</summary>
    public TimeSpan ShareTime { get; init; } = TimeSpan.FromMinutes(1);

    /// <inheritdoc cref="Eviction.CacheMemory"/>
    public CacheMemory CacheMemory { get; init; } = new();

    /// <summary>The number of missed writes in half a second that become hints at once. Tests lower it to make them wait.</summary>
    public int PromptHintsMax { get; init; } = DefaultPromptHintsMax;

    /// <summary>The slow and frequent requests of clients; null if nobody records them.</summary>
    public ClientActivity? Activity { get; init; }

    /// <summary>The listeners to channels at this node.</summary>
    public Listeners Listeners { get; init; } = new();

    /// <summary>The sources of the scripts that clients may run by their digests.</summary>
    public ScriptSources Scripts { get; init; } = new();

    /// <summary>Returns the function that answers a user's commands about the server; null if the node has no Redis endpoint.</summary>
    public Func<Func<string?, WordList, ValueTask<Reply>>?> RedisServer { get; init; } = static () => null;

    /// <summary>Returns the age of the last backup; null if the node has no schedule.</summary>
    public Func<BackupAge?> BackupAge { get; init; } = static () => null;

    /// <summary>Returns the validity of the node's TLS certificates.</summary>
    public Func<IReadOnlyList<CertificateStatus>> Certificates { get; init; } = static () => [];

    /// <summary>Returns true while clients are asked to go elsewhere.</summary>
    public Func<bool> IsDraining { get; init; } = static () => false;

    /// <summary>Returns true while the node cannot write (<see cref="INodeHealth.WriteProblem"/>).</summary>
    public Func<bool> CannotWrite { get; init; } = static () => false;

    /// <summary>Returns the address at which clients reach this node's Sentinel; null if it has none.</summary>
    public Func<string?> SentinelAddress { get; init; } = static () => null;

    /// <summary>Returns the numbers of open client connections; null if they are not counted.</summary>
    public Func<(long Redis, long Http)?> CountClients { get; init; } = static () => null;

    /// <summary>The clients that Sentinels have sent to this node.</summary>
    public SentinelClients SentinelClients { get; init; } = new();

    /// <summary>Called when the running node learns that it has left the cluster, or was removed.</summary>
    public Action? Departed { get; init; }

    /// <summary>The users against which this node's endpoints check clients; null for a node that has no endpoints.</summary>
    public NodeAccess? Access { get; init; }

    /// <summary>Returns the processor time and memory that the node's process uses.</summary>
    public Func<ProcessFigures> Process { get; init; } = ProcessFigures.OfThisProcess;
}
