namespace Toystore.Core;

/// <summary>
/// The newest storage and message formats that a cluster may use, as one number that its members agree on (docs/protocols/levels.md). A
/// release knows all levels up to its newest. A cluster is raised to a level once every member knows it; from then on, older releases
/// cannot take part. Nodes serve only at <see cref="Newest"/>, and the other constants date the formats that they still read.
/// </summary>
/// <param name="Number">The level, from <see cref="First"/> on.</param>
/// <param name="Since">The number of the topology that raised the cluster to this level; 0 for <see cref="First"/>.</param>
internal readonly record struct ClusterLevel(int Number, ulong Since)
{
    /// <summary>The level of releases from before there were levels.</summary>
    public const int First = 1;

    /// <summary>The level from which on a value may have a content encoding.</summary>
    public const int OfContentEncodings = 2;

    /// <summary>
    /// The level from which on keys may have the policy <see cref="Placement.ConflictPolicy.Replace"/>, and a write whose outcome is
    /// unknown tells what it replaces.
    /// </summary>
    public const int OfReplacing = 3;

    /// <summary>
    /// The level from which on keys may hold collections (<see cref="Versions.ValueKind.Collection"/>) and counters that merge.
    /// </summary>
    public const int OfCollections = 4;

    /// <summary>The level from which on the topology may have users, and secrets on a disk may be wrapped under a key.</summary>
    public const int OfAccess = 5;

    /// <summary>The level from which on atomic operations are voted on, and transactions and scripts may span slots.</summary>
    public const int OfBallots = 6;

    /// <summary>The level from which on all Redis commands share one order, and the topology has settings.</summary>
    public const int OfOneOrder = 7;

    /// <summary>The level from which a cluster may span regions.</summary>
    public const int OfRegions = 7;

    /// <summary>The level from which on the topology may name the voters of a log, whose entries are in the stores.</summary>
    public const int OfLog = 8;

    /// <summary>The newest level that this release knows.</summary>
    public const int Newest = 8;

    /// <summary>The level of a cluster that was never raised, as all clusters of older releases.</summary>
    public static readonly ClusterLevel Unraised = new(First, 0);

    /// <summary>
    /// Returns sentences that tell the users of a cluster what the levels after <paramref name="now"/> bring, up to
    /// <paramref name="next"/>.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">One of these levels is the first, or unknown to this release.</exception>
    public static string Brings(int now, int next) =>
        string.Join(" ", Enumerable.Range(now + 1, next - now).Select(level => Bringing(level)));

    private static string Bringing(int level) =>
        level switch
        {
            OfContentEncodings => "Values keep their Content-Encoding. Listings no longer read large values that are written from now on.",
            OfReplacing => "Keys can have the policy `replace`: writing twice leaves the later value.",
            OfCollections =>
                "Redis clients get hashes, sets, sorted sets, lists, streams, transactions and scripts. Keys can have the policy `counters`.",
            OfAccess =>
                "The cluster can have backups, and users with their own rights. Nodes with `--disk-key` wrap the secrets on their disks.",
            OfBallots =>
                "Atomic operations stay atomic when nodes fail or the network is partitioned. Transactions and scripts can use keys of any slots. "
                    + "Redis clients get sixteen databases, fields that expire, and the commands of Redis 8.4.",
            OfOneOrder => "While a majority is reachable, Redis commands act as on one server. Users can be limited to some databases.",
            OfLog => "The nodes can keep a replicated log.",
            _ => throw new ArgumentOutOfRangeException(nameof(level)),
        };
}
