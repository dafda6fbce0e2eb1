using Microsoft.Extensions.DependencyInjection;

namespace Toystore.Caching;

/// <summary>Options of a cache that stores its entries in a cluster.</summary>
public sealed class ToystoreCacheOptions
{
    /// <summary>
    /// The prefix of the keys of all entries, so that several applications can share a cluster. <c>cache:</c> by default.
    /// </summary>
    public string Prefix { get; set; } = "cache:";

    /// <summary>
    /// The durability that an entry must reach before it counts as written. The cluster's setting by default;
    /// <see cref="WriteDurability.Os"/> speeds up only entries under a local prefix, since the log is always synced.
    /// </summary>
    public WriteDurability? Durability { get; set; }

    /// <summary>The time limit of one request to the cluster, 1 ms to 60 s. The cluster's setting by default (2 s).</summary>
    public TimeSpan? Timeout { get; set; }

    /// <summary>
    /// The interval at which a cache of <see cref="ToystoreCachingHosting.AddToystoreHybridCache"/> polls for changes by other
    /// instances, and so the longest time for which its own memory returns a stale value. 500 ms by default; each poll costs three small
    /// reads. Intervals longer than a day count as a day.
    /// </summary>
    public TimeSpan InvalidationInterval { get; set; } = TimeSpan.FromMilliseconds(500);
}
