namespace Toystore;

/// <summary>A problem of the cluster that needs an operator.</summary>
/// <param name="Kind">A stable name for scripts: one of this type's constants. Later releases may add others.</param>
/// <param name="Nodes">The ids of the members concerned; empty for the cluster as a whole.</param>
/// <param name="Summary">The problem and its effect.</param>
/// <param name="Remedy">The steps that fix it.</param>
public sealed record ClusterProblem(string Kind, IReadOnlyList<string> Nodes, string Summary, string Remedy)
{
    /// <summary>Too few of the log's voters answer, so it has no leader. The cluster is not <see cref="ClusterStatus.Healthy"/>.</summary>
    public const string NoMajority = "no-majority";

    /// <summary>Enough voters answer, but none leads the log. The cluster is not <see cref="ClusterStatus.Healthy"/>.</summary>
    public const string NoLeader = "no-leader";

    /// <summary>Owners store the log's records so slowly that writes wait.</summary>
    public const string LaggingOwners = "lagging-owners";

    /// <summary>The main log's leader limits the rate of the whole cluster, and other members could take work from it.</summary>
    public const string BusyLeader = "busy-leader";

    /// <summary>A member's clock is beyond the allowed skew. The cluster is not <see cref="ClusterStatus.Healthy"/>.</summary>
    public const string ClockSkew = "clock-skew";

    /// <summary>No member of a region answers.</summary>
    public const string UnreachableRegion = "unreachable-region";

    /// <summary>Writes take long to reach a region.</summary>
    public const string LaggingRegion = "lagging-region";

    /// <summary>A region has fewer members than copies.</summary>
    public const string SmallRegion = "small-region";

    /// <summary>A member's disk hangs or crawls.</summary>
    public const string SlowDisk = "slow-disk";

    /// <summary>Deleted and expired data is not being purged.</summary>
    public const string StalledFloor = "stalled-floor";

    /// <summary>A member keeps reloading collections for lack of memory.</summary>
    public const string CollectionsDoNotFit = "collections-do-not-fit";

    /// <summary>The slots have many different sets of owners, so that requests travel in small batches.</summary>
    public const string ManyOwnerSets = "many-owner-sets";

    /// <summary>The cluster is below the newest level, and serves nothing until it is raised.</summary>
    public const string UnfinishedUpgrade = "unfinished-upgrade";

    /// <summary>Scheduled backups are not being completed.</summary>
    public const string OverdueBackup = "overdue-backup";

    /// <summary>A certificate expires soon, or has expired.</summary>
    public const string ExpiringCertificate = "expiring-certificate";
}

/// <summary>The measurements of a node from which problems are detected. Rates are averages over the last minute.</summary>
public sealed record NodeVitals
{
    /// <summary>The time for which the node's lowest floor has not risen although data waits to be purged, in seconds.</summary>
    public double FloorStalledSeconds { get; init; }

    /// <summary>The rate at which collections are loaded again after an eviction, in bytes of memory.</summary>
    public double ReloadedBytesPerSecond { get; init; }

    /// <summary>The age of the last backup; null if the node has no backup schedule.</summary>
    public BackupAge? Backup { get; init; }

    /// <summary>The TLS certificates that the node uses.</summary>
    public IReadOnlyList<CertificateStatus> Certificates { get; init; } = [];
}

/// <summary>The age of the last complete backup, as a node with a schedule sees it.</summary>
/// <param name="Seconds">The time since that backup began, or since the node started if there is none.</param>
/// <param name="IntervalSeconds">The time between scheduled backups, or the duration of that backup if it is longer.</param>
public sealed record BackupAge(double Seconds, double IntervalSeconds);

/// <summary>The validity of a TLS certificate.</summary>
/// <param name="Setting">The flag that names its file, without dashes, such as <c>peer-certificate</c> or <c>peer-ca</c>.</param>
/// <param name="NotBefore">The start of its validity.</param>
/// <param name="NotAfter">The end of its validity.</param>
public sealed record CertificateStatus(string Setting, DateTimeOffset NotBefore, DateTimeOffset NotAfter);
