using Toystore.Core.Placement;
using Toystore.Node.Access;
using Toystore.Node.Backup;
using Toystore.Node.Membership;
using Toystore.Node.Peers;
using Toystore.Node.Sockets;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>
/// The options of one node. Checked when the node starts; all problems are then reported at once, each with the valid values. Options of
/// the cluster (its id, members, N, R, W, policies) must be the same on all nodes: a node with others cannot help to found it.
/// </summary>
public sealed class ToystoreOptions
{
    /// <summary>The id of the cluster: a GUID, the same on all nodes.</summary>
    public string ClusterId { get; set; } = "";

    /// <summary>The id of this node among the members: <c>n1</c>, <c>n2</c> and so on (<c>n</c> and a hexadecimal number).</summary>
    public string NodeId { get; set; } = "";

    /// <summary>
    /// The members that found the cluster, this node among them. For a node that joins a cluster: itself, and one or more of the present
    /// members. Later changes that the cluster has agreed on take precedence over this list.
    /// </summary>
    public IList<MemberOptions> Members { get; set; } = [];

    /// <summary>
    /// True for a node that joins an existing cluster: it asks the members to let it in, founds nothing, and uses their N, R, W and
    /// policies. It keeps the same options for all later starts. Default: false, for one of the founders.
    /// </summary>
    public bool Joins { get; set; }

    /// <summary>
    /// The address at which this node listens for the others, <c>host:port</c>, if it is not that of its member entry: <c>0.0.0.0:9101</c>,
    /// for example. The others still use the address of the entry.
    /// </summary>
    public string? ListenPeer { get; set; }

    /// <summary>True for a single node that was given no address or cluster id by which another node could join it.</summary>
    internal bool IsStandalone { get; set; }

    /// <summary>
    /// The number of copies of each key: 1..16, default 3. A cluster of fewer members keeps as many copies as it has members.
    /// </summary>
    public int N { get; set; } = 3;

    /// <summary>The number of owners that must answer a quorum read that names no R: 1..N. Default: null, for a majority.</summary>
    public int? R { get; set; }

    /// <summary>
    /// The number of owners that must hold a write, unless the write says otherwise: 1..N. Default: null, for a majority. With
    /// R + W &gt; N every read sees every write that was completed before it.
    /// </summary>
    public int? W { get; set; }

    /// <summary>
    /// The policies for concurrent writes, by prefix of the key. The longest matching prefix applies. Unless the empty prefix is listed, a
    /// new cluster gives it <c>replace</c>, and an existing one keeps its own. An empty list leaves all policies of a cluster as they are.
    /// </summary>
    public IList<PolicyOptions> Policies { get; set; } = [];

    /// <summary>
    /// The regions that vote in a new cluster whose members have regions: one to three names, the home first. A cluster of several regions
    /// is not founded without them. An existing cluster keeps its own (<see cref="IClusterChanges"/>).
    /// </summary>
    public IList<string> VotingRegions { get; set; } = [];

    /// <summary>The regions of a new cluster that only break ties: they keep one copy of each key, and have no clients.</summary>
    public IList<string> Witnesses { get; set; } = [];

    /// <summary>The prefixes of a new cluster's local keys, which never wait for a leader or for another region.</summary>
    public IList<string> LocalPrefixes { get; set; } = [];

    /// <summary>The directory of the node's data; created if it does not exist. Only for <see cref="StoreKind.RocksDb"/>.</summary>
    public string DataDirectory { get; set; } = "";

    /// <summary>The kind of store for the node's data. Default RocksDB.</summary>
    public StoreKind Store { get; set; } = StoreKind.RocksDb;

    /// <summary>
    /// Opens a store of another kind, which the node uses instead of <see cref="Store"/>: <c>RedisStore</c> of
    /// <c>Toystore.Storage.Redis</c>, for example. Called at every start of the node, which disposes of the store when it stops.
    /// <see cref="DataDirectory"/> must then be empty. Default: null.
    /// </summary>
    public Func<CancellationToken, Task<IStore>>? OpenStore { get; set; }

    /// <summary>
    /// Wraps the transport of the connections that this node makes to its peers. Null for no wrapper, as everywhere but in the clusters of
    /// <c>toystore dev</c>, whose network can be cut.
    /// </summary>
    internal Func<IPeerTransport, IPeerTransport>? AroundPeers { get; set; }

    /// <summary>Wraps the transport of the membership packets that this node sends; null as <see cref="AroundPeers"/>.</summary>
    internal Func<IGossipTransport, IGossipTransport>? AroundGossip { get; set; }

    /// <summary>
    /// The loops that serve the node's sockets; null for .NET's own threads, as everywhere but in the executable on Linux.
    /// </summary>
    internal SocketLoops? Loops { get; set; }

    /// <summary>
    /// The moment at which an owner counts a quorum write as stored, unless the write says otherwise. Default: when it is on the disk. The
    /// log is always synced.
    /// </summary>
    public WriteDurability Durability { get; set; } = WriteDurability.Fsync;

    /// <summary>
    /// True to answer a sloppy read that lacks the leader, or R answers, from the owners that can be reached, marked as
    /// <see cref="ReadOutcome.MayBeStale"/> (Dynamo §4.6). Applies to the reads that clients send to this node. Default: false, so such a
    /// read fails, unless it has R = 1 or a function that merges.
    /// </summary>
    public bool StaleReads { get; set; }

    /// <summary>
    /// The setting <c>order</c> of a new cluster. An existing cluster keeps its own (<see cref="IClusterChanges"/>). Default: all.
    /// </summary>
    public CommandOrder InitialOrder { get; set; } = NewCluster.Order;

    /// <summary>The setting <c>without-majority</c> of a new cluster. Default: writes merge.</summary>
    public WithoutMajority InitialWithoutMajority { get; set; }

    /// <summary>
    /// The kind of server that Redis clients see (docs/redis.md). Default: null, for the mode that the cluster was founded with, which is
    /// standalone unless its founders named another.
    /// </summary>
    public RedisMode? RedisMode { get; set; }

    /// <summary>Returns the Redis mode of this node under a topology; null if it depends on a topology that the node lacks.</summary>
    internal RedisMode? RedisModeIn(Topology? topology) => RedisMode ?? (RedisMode?)topology?.Settings.RedisMode;

    /// <summary>
    /// True if Sentinels and <c>CLUSTER</c> name the log's leader as the master for all Redis clients. Default: the master depends on a
    /// client's address, which spreads the load, but needs all nodes to see the same address.
    /// </summary>
    public bool RedisMasterIsHub { get; set; }

    /// <summary>
    /// The port at which the node answers as a Redis Sentinel, on the host of its address for Redis clients: 1 to 65535. Default: none.
    /// </summary>
    public int? SentinelPort { get; set; }

    /// <summary>
    /// The name under which that Sentinel lists the master, for clients that look for it in a list. Any other name works for those that
    /// ask by name. Default: <c>mymaster</c>.
    /// </summary>
    public string SentinelName { get; set; } = "mymaster";

    /// <summary>The longest value, in bytes: 1 to 64 MiB, default 16 MiB.</summary>
    public long ValueBytesMax { get; set; } = 16 << 20;

    /// <summary>The number of concurrent values of one key at which a warning is logged. 2..10000, default 25.</summary>
    public int SiblingsWarn { get; set; } = 25;

    /// <summary>
    /// The largest number of concurrent values of one key; a write that would add one more is refused. 2..10000, default 100.
    /// </summary>
    public int SiblingsMax { get; set; } = 100;

    /// <summary>The timeout of a request that names none: 1 ms to 60 s, default 2 s.</summary>
    public TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(2);

    /// <summary>
    /// The largest number of client requests in flight at this node; more are refused as overloaded. 1..1000000, default 10000.
    /// Batches of Redis requests do not count: they are bounded for each connection, and by the queue of the store.
    /// </summary>
    public int RequestsMax { get; set; } = 10_000;

    /// <summary>
    /// The largest difference allowed between the nodes' clocks: 1 ms to 1 h, default 10 s. A reading further ahead is kept with its data,
    /// but does not move this node's clock.
    /// </summary>
    public TimeSpan ClockSkewMax { get; set; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// Secrets that the members share, each Base64 of 16, 24 or 32 bytes: at most 4. Nodes talk only to peers that prove one of them. The
    /// first one encrypts the gossip packets, and all of them decrypt. None by default, which is enough only for a single node, or for
    /// members that are all on loopback. <see cref="IClusterKeys"/> changes the keys while the nodes run. The nodes keep such changes, and
    /// this list applies again only if it differs from the previous one and is not empty.
    /// </summary>
    public IList<string> ClusterKeys { get; set; } = [];

    /// <summary>Asks the cluster for its keys, if this node has none. Null everywhere but in <c>toystore serve --join</c>.</summary>
    internal Func<CancellationToken, Task<string[]>>? FetchKeys { get; set; }

    /// <summary>
    /// The path of a PEM file with the certificate that this node presents to the other nodes, and the rest of its chain. It must be valid
    /// for server and client authentication, and name this node (<see cref="PeerNames"/>). Read again when it has changed. Default: null,
    /// for no TLS between the nodes.
    /// </summary>
    public string? PeerCertificate { get; set; }

    /// <summary>The path of the file with the key of <see cref="PeerCertificate"/>; null if the key is in the same file.</summary>
    public string? PeerKey { get; set; }

    /// <summary>
    /// The path of a PEM file with the authorities that issued the other nodes' certificates. Read again when it has changed. Required with
    /// <see cref="PeerCertificate"/>.
    /// </summary>
    public string? PeerAuthority { get; set; }

    /// <summary>The names that the certificate of a node must have. Default: its id.</summary>
    public PeerNamesKind PeerNames { get; set; } = PeerNamesKind.Node;

    /// <summary>
    /// The use of TLS between the nodes. A running cluster goes through the modes in their order, with a rolling restart for each.
    /// Default: null, which is <see cref="PeerTlsMode.Require"/> with a <see cref="PeerCertificate"/>, and no TLS without.
    /// </summary>
    public PeerTlsMode? PeerTls { get; set; }

    /// <summary>The use of TLS between the nodes, with its default; null for none.</summary>
    internal PeerTlsMode? PeerTlsInUse => string.IsNullOrEmpty(PeerCertificate) ? null : PeerTls ?? PeerTlsMode.Require;

    /// <summary>
    /// The path of a file with Base64 of 32 bytes: the key that encrypts the gossip keys and the topology in the store.
    /// The node does not start without it afterwards. Default: null, and they are stored unencrypted.
    /// </summary>
    public string? DiskKey { get; set; }

    /// <summary>
    /// The path of the file with the <see cref="DiskKey"/> of the last start, for one start that changes the key, or removes it if there is
    /// no new one. Default: null.
    /// </summary>
    public string? OldDiskKey { get; set; }

    /// <summary>
    /// The ids of members that an upgrade does not wait for, because they are gone. A cluster of an earlier release serves again once all
    /// its other members run, and these are a majority. Default: none.
    /// </summary>
    public IList<string> UpgradeWithout { get; set; } = [];

    /// <summary>
    /// The kind of network between the members, which decides how soon a member that does not answer is declared dead. Default
    /// <see cref="NetworkKind.Lan"/>. The same on all nodes.
    /// </summary>
    public NetworkKind Network { get; set; } = NetworkKind.Lan;

    /// <summary>
    /// Settings of the membership protocol that override individual values of <see cref="Network"/>. The same on all nodes.
    /// </summary>
    public MembershipOptions Membership { get; set; } = new();

    /// <summary>
    /// The most bytes of hints that a node keeps for one owner that cannot be reached: 1 MiB to 1 TiB, default 1 GiB. Beyond that, the node
    /// refuses to stand in for the owner.
    /// </summary>
    public long HintBytesMax { get; set; } = 1L << 30;

    /// <summary>
    /// The time for which a node keeps a hint if W owners or stand-ins hold the write anyway: 1 minute to 30 days, default 24 h. A hint
    /// that was counted towards W is kept until it is delivered, however long that takes.
    /// </summary>
    public TimeSpan HintAgeMax { get; set; } = TimeSpan.FromHours(24);

    /// <summary>
    /// The rate at which a returning node accepts hints from all others together, in bytes per second: 64 KiB to 4 GiB, default 16 MiB.
    /// Each hint counts as 1 KiB more than its bytes.
    /// </summary>
    public long HintBytesPerSecond { get; set; } = 16L << 20;

    /// <summary>
    /// The time after which a member that stays dead counts as permanently lost, and is removed, so that the others restore its copies: 1
    /// minute to 30 days, default 24 h; null or 0 for never. Use the same value on all nodes. A removed member can only join again as
    /// another node, with an empty disk.
    /// </summary>
    public TimeSpan? RemoveAfter { get; set; } = TimeSpan.FromHours(24);

    /// <summary>
    /// The time without an answer from a majority of the members after which this node admits only tokens, and users with the flag
    /// <c>offline</c>, since others may have been removed meanwhile: 1 minute to 30 days. Null or 0, the default, for never.
    /// </summary>
    public TimeSpan? AccessAge { get; set; }

    /// <summary>The options of the audit log.</summary>
    public AuditOptions Audit { get; set; } = new();

    /// <summary>The options of the backups that this node makes automatically; none by default.</summary>
    public BackupOptions Backup { get; set; } = new();

    /// <summary>
    /// The speed at which a node reads everything on its disk to verify it, in bytes per second: 64 KiB to 4 GiB, or 0 for not at all;
    /// default 8 MiB. Slower while clients would notice it.
    /// </summary>
    public long ScrubBytesPerSecond { get; set; } = 8L << 20;

    /// <summary>The pause after each complete verification of the disk: 1 minute to 90 days, default 1 day.</summary>
    public TimeSpan ScrubPause { get; set; } = TimeSpan.FromDays(1);

    /// <summary>The bytes to leave free on the disk: with less, writes are refused. Default 256 MiB.</summary>
    public long FreeBytesReserve { get; set; } = 256L << 20;

    /// <summary>
    /// The response when the files in <see cref="DataDirectory"/> are so damaged that the store does not open. Default: refuse to start.
    /// </summary>
    public DamagedStoreKind DamagedStore { get; set; } = DamagedStoreKind.Refuse;

    /// <summary>
    /// The memory for blocks and unwritten records of the store, in bytes: at least 8 MiB. Default: a tenth of the memory that .NET may
    /// use, 64 MiB to 4 GiB. The cache fills only as needed.
    /// </summary>
    public long BlockCacheBytes { get; set; } = MemoryBudgets.OfProcess.Blocks;

    /// <summary>
    /// The memory for small records that were written or read recently, in bytes. Each takes about 150 bytes in addition to its key and
    /// value. 0 for none. Default: up to a fifth of the memory that .NET may use, 8 GiB at most. The cache fills only as needed.
    /// </summary>
    public long RecordCacheBytes { get; set; } = MemoryBudgets.OfProcess.Records;
}

/// <summary>The distance between the members of a cluster.</summary>
public enum NetworkKind
{
    /// <summary>All members on one machine.</summary>
    Local,

    /// <summary>One network, with round trips below 20 ms.</summary>
    Lan,

    /// <summary>Long distances, with round trips up to 500 ms.</summary>
    Wan,
}

/// <summary>
/// The use of TLS between the nodes. Nodes in adjacent modes work together, and the first mode also works with nodes that have no TLS.
/// </summary>
public enum PeerTlsMode
{
    /// <summary>Accepts connections with TLS and without, and makes them without.</summary>
    Accept,

    /// <summary>Accepts both kinds, and connects with TLS. Where that fails it connects without, and logs a warning.</summary>
    Prefer,

    /// <summary>Accepts and makes only connections with TLS. The node does not start unless its gossip is encrypted, too.</summary>
    Require,
}

/// <summary>The names that the certificate of a node must have.</summary>
public enum PeerNamesKind
{
    /// <summary>The id of the node, among the alternative names: the DNS name <c>n3</c>, or the URI <c>toystore://CLUSTER/n3</c>.</summary>
    Node,

    /// <summary>None: a certificate from the authority is valid for any node, so one certificate serves all.</summary>
    Any,
}

/// <summary>One member of the cluster.</summary>
public sealed class MemberOptions
{
    /// <summary>The member's node id: <c>n1</c> and so on.</summary>
    public string Id { get; set; } = "";

    /// <summary>
    /// The member's failure domain: a rack or a room, whose members fail together. Copies of a key go to different zones where there are
    /// enough.
    /// </summary>
    public string Zone { get; set; } = "default";

    /// <summary>
    /// The member's region: a data centre that keeps its own copies of every key. Either all founders have one, or none has. A node that
    /// joins a cluster with regions names one of them. Default: null.
    /// </summary>
    public string? Region { get; set; }

    /// <summary>The member's share of the data relative to the others': 1..1000.</summary>
    public int Weight { get; set; } = 1;

    /// <summary>The address at which the other nodes reach the member: <c>host:port</c>.</summary>
    public string Peer { get; set; } = "";

    /// <summary>The address at which HTTP clients reach the member: <c>host:port</c>; null if they do not.</summary>
    public string? Http { get; set; }

    /// <summary>The address at which Redis clients reach the member: <c>host:port</c>; null if they do not.</summary>
    public string? Redis { get; set; }
}

/// <summary>The policy for concurrent writes of the keys with a prefix.</summary>
public sealed class PolicyOptions
{
    /// <summary>The prefix, as text.</summary>
    public string Prefix { get; set; } = "";

    /// <summary>The policy: <c>replace</c>, <c>siblings</c>, <c>lww</c> or <c>counters</c>.</summary>
    public string Policy { get; set; } = "siblings";
}

/// <summary>The kinds of Redis server that a node can present itself as.</summary>
public enum RedisMode
{
    /// <summary>A node of a Redis Cluster, with one database.</summary>
    Cluster,

    /// <summary>A single server with sixteen databases. Redis Cluster clients that ask for <c>CLUSTER SLOTS</c> are served too.</summary>
    Standalone,

    /// <summary>A single server that says nothing of clusters, for clients that would otherwise detect one.</summary>
#pragma warning disable CA1720 // the word of --redis-mode, not the type
    Single,
#pragma warning restore CA1720
}

/// <summary>The response to a store that does not open because its files are damaged.</summary>
public enum DamagedStoreKind
{
    /// <summary>Refuses to start, and says what is wrong and what can be done.</summary>
    Refuse,

    /// <summary>
    /// Sets the damaged files aside in a directory of their own, and starts the node empty: the other owners restore everything. Refuses
    /// to start if there are no other owners.
    /// </summary>
    Refill,

    /// <summary>
    /// Keeps the part of a damaged log that was written before the damage, and discards the rest; the other owners restore what they have.
    /// Use it if every copy was damaged.
    /// </summary>
    Cut,
}

/// <summary>The kind of store in which a node keeps its data.</summary>
public enum StoreKind
{
    /// <summary>RocksDB, in <see cref="ToystoreOptions.DataDirectory"/>.</summary>
    RocksDb,

    /// <summary>Memory: all data is lost when the process ends.</summary>
    Memory,
}
