using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Changes;
using Toystore.Node.Membership;
using Toystore.Node.Runtime;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Redis;
using Toystore.Simulation.Scheduling;
using Toystore.Simulation.Traces;
using Toystore.Simulation.Workloads;
using Toystore.Simulation.Worlds;
using Toystore.Storage;

namespace Toystore.Simulation.Histories;

/// <summary>A cluster, as workloads and oracles see it. Nodes are indexes: 0 is n1, whether it is a member or not.</summary>
internal interface IClusterUnderTest
{
    EventLoop Loop { get; }

    Trace Trace { get; }

    /// <summary>The collector of violations.</summary>
    Violations Violations { get; }

    /// <summary>How many nodes there are.</summary>
    int Nodes { get; }

    /// <summary>Who owns what.</summary>
    Ring Ring { get; }

    /// <summary>
    /// The topologies of a cluster whose nodes come and go: who owns what is what the newest of them says. Null where owners stay as they
    /// are.
    /// </summary>
    Chronicle? Chronicle => null;

    /// <inheritdoc cref="Shape.Regions"/>
    RegionPlan? Regions => null;

    /// <summary>What clients do to collections; null if there are none.</summary>
    CollectionPlan? Collections => null;

    /// <summary>What clients do to counters that merge; null if there are none.</summary>
    CounterPlan? Counters => null;

    /// <summary>How the cluster is backed up and restored; null if it is not.</summary>
    BackupPlan? Backups => null;

    /// <summary>True if nodes answer sloppy reads without a quorum.</summary>
    bool AllowsStaleReads => false;

    /// <summary>True if processes are paused. Such a run has no fault that costs a key its majority.</summary>
    bool HasSlowNodes => false;

    /// <inheritdoc cref="Shape.ExcusesNoDamage"/>
    bool ExcusesNoDamage => false;

    /// <summary>When a write counts as stored unless it says otherwise.</summary>
    WriteDurability Durability { get; }

    /// <summary>
    /// The longest time in which a healthy cluster brings an acknowledged write to the copies, unless it is a quorum request
    /// (<see cref="WriteOp.IsQuorumRequest"/>).
    /// </summary>
    TimeSpan WriteBehindMax => TimeSpan.Zero;

    /// <summary>How far clocks may be apart before a reading is not adopted.</summary>
    TimeSpan ClockSkewMax { get; }

    /// <summary>
    /// The limit on a node's concurrent requests from clients and peers. It also bounds the tables that have no limit of their own.
    /// </summary>
    long TasksMax { get; }

    /// <summary>Bytes that may wait to be sent to a node.</summary>
    int QueuedBytesMax { get; }

    /// <summary>The sibling limit for puts.</summary>
    int SiblingsMax { get; }

    /// <summary>True if a node takes requests.</summary>
    bool IsUp(int node);

    /// <summary>True if a node takes the requests of Redis clients.</summary>
    bool ServesRedis(int node) => IsUp(node);

    /// <summary>Returns how long a node's process has been paused between a time and now.</summary>
    TimeSpan PausedSince(int node, TimeSpan since) => TimeSpan.Zero;

    /// <summary>What a node's wall clock says.</summary>
    DateTimeOffset WallClock(int node);

    /// <summary>
    /// The bytes under a key on a node's disk: what a reader would get, or with <paramref name="synced"/> what would survive a power cut.
    /// Empty if there are none.
    /// </summary>
    ReadOnlyMemory<byte> OnDisk(int node, StoreKey key, bool synced);

    /// <summary>The highest cluster level whose forms a node's disk may hold: a program that does not know it refuses the disk.</summary>
    int LevelOfDisk(int node) => ClusterLevel.Newest;

    /// <summary>The cluster level of the topology in a decree.</summary>
    int LevelOf(Decree decree) => ClusterLevel.Newest;

    /// <summary>True if a running node has a membership loop; false for a scripted cluster.</summary>
    bool RunsMembership(int node) => false;

    /// <summary>The membership of a node; null if it is down, or has none.</summary>
    MembershipLoop? MembershipOf(int node) => null;

    /// <summary>
    /// Since when all nodes have been up and nothing has been wrong with the ways between them; null if that is not so, or cannot be told.
    /// </summary>
    TimeSpan? TogetherSince => null;

    /// <summary>Returns a node's engine; null if it is down, or the cluster is scripted.</summary>
    NodeEngine? EngineOf(int node) => null;

    /// <summary>Returns a node's topology agreement; null if it is down, or the cluster is scripted.</summary>
    TopologyAgreement? AgreementOf(int node) => null;

    /// <summary>The trees that a node keeps; null if it is down, or if the cluster is scripted.</summary>
    SlotTrees? TreesOf(int node) => null;

    /// <summary>The records of the keys on a node's disk, damaged ones as well.</summary>
    IEnumerable<StoreRecord> RecordsOf(int node) => [];

    /// <summary>True if nodes report and compare so often that floors rise within a run.</summary>
    bool HealsQuickly => false;

    /// <summary>True if a write of a key is on its way to any node's disk.</summary>
    bool IsWriting(Key key) => false;

    /// <summary>True if a node's disk was wiped or rolled back.</summary>
    bool HasLostDisk(int node) => false;

    /// <summary>True if a node's disk was rolled back, others remember more of it, and the node has not found out.</summary>
    bool HasMissedRollBack(int node) => false;

    /// <summary>
    /// True if a disk was rolled back by so little that some member could not tell, while the other owners of its writes may be out of
    /// reach. The guarantees do not cover that.
    /// </summary>
    bool HadUndetectableRollBack => false;

    /// <summary>True if each write that a rollback loses has an owner that stays reachable, so that the rollback excuses nothing.</summary>
    bool KeepsOtherOwnerUp => false;

    /// <summary>How long the queues and tables of a node are; none if it is down.</summary>
    IEnumerable<QueueReading> Queues(int node);

    /// <summary>The stream of chance for a purpose.</summary>
    Chance For(string purpose);

    /// <summary>Has a node do something for a client; <paramref name="whenGone"/> if its process ends first.</summary>
    Task<T> AskAsync<T>(int node, Func<IToystore, ValueTask<T>> ask, T whenGone);

    /// <summary>Returns a connection to a node's Redis port; null if the node is down or dies first, or the cluster is scripted.</summary>
    Task<RedisConnection?> ConnectAsync(int node) => Task.FromResult<RedisConnection?>(null);

    /// <summary>
    /// Runs a function with a node's whole engine, for what only operators and other nodes do. Returns at once in a scripted cluster.
    /// </summary>
    Task<T> AskNodeAsync<T>(int node, Func<NodeEngine, ValueTask<T>> ask, T whenGone) => Task.FromResult(whenGone);
}
