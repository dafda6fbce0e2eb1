using System.Collections.Immutable;
using Toystore.Core.Logs;

namespace Toystore.Core.Placement;

/// <summary>
/// The settings that the topology holds. An operator can change them while the cluster runs.
/// </summary>
/// <param name="Order">The scope in which Redis commands are atomic and ordered.</param>
/// <param name="WithoutMajority">The treatment of Redis commands whose keys have no reachable majority.</param>
internal readonly record struct ClusterSettings(CommandOrder Order, WithoutMajority WithoutMajority)
{
    /// <summary>The databases and prefixes whose keys may be evicted.</summary>
    internal CacheMarks Caches
    {
        get => field ?? CacheMarks.None;
        init => field = value.IsEmpty ? null : value; // so that settings without caches equal the default
    }

    /// <summary>
    /// The Redis mode of the members that are given none, fixed when the cluster is founded: 0 for cluster, 1 for standalone, 2 for single.
    /// </summary>
    internal int RedisMode { get; init; }

    /// <summary>The voters of the cluster's log; null below level 8.</summary>
    internal Electorate? Electorate { get; init; }

    /// <summary>The logs beside the main one; none unless the order is, or has just been, <see cref="CommandOrder.Slot"/>.</summary>
    internal ImmutableArray<SetLog> SetLogs
    {
        get => field.IsDefault ? [] : field;
        init => field = value.IsEmpty ? default : value; // so that settings without them equal the default
    }

    /// <summary>True if each setting has one of its defined values.</summary>
    internal bool IsValid => Enum.IsDefined(Order) && Enum.IsDefined(WithoutMajority) && RedisMode is >= 0 and <= 2;
}

/// <summary>The scope in which a command of several keys is atomic, and in which a connection's commands keep their order.</summary>
public enum CommandOrder
{
    /// <summary>Each slot by itself, but for transactions and scripts. More nodes then serve more.</summary>
    Slot,

    /// <summary>All slots, as on one Redis server.</summary>
    All,
}

/// <summary>The treatment of a Redis command whose keys have no reachable majority of their owners.</summary>
public enum WithoutMajority
{
    /// <summary>Plain and merging writes go on, and merge later.</summary>
    Merge,

    /// <summary>The command is refused, even if it only reads.</summary>
    Refuse,
}
