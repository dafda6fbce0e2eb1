using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using System.Text;
using Toystore.Commands;
using Toystore.Node;
using Toystore.Node.Peers.Messages;
using Toystore.Server.Access;

namespace Toystore.Server.Resp;

/// <summary>
/// The command <c>INFO</c>. A figure that Toystore does not measure is left out. Only the keyspace and caches are of the whole cluster.
/// </summary>
internal sealed class InfoCommand(
    Func<CommandTable> commands,
    Connections connections,
    KeyspaceCommands keyspace,
    MessageCommands messages,
    ServerRole role,
    ToystoreNode? node,
    TimeProvider time,
    string version
)
{
    private const string Calls = "Commandstats"; // shown only to clients that ask for it, or for all sections

    private readonly DateTimeOffset _began = time.GetUtcNow();
    private readonly string _runId = RandomNumberGenerator.GetHexString(40, lowercase: true);
    private NodeCounts _reset;

    public Command Command => new("info", -1, RunAsync);

    /// <summary>The Sentinel that this port belongs to; null for a port that serves keys.</summary>
    public SentinelCommands? Sentinel { get; init; }

    /// <summary>The tracker whose figures are shown.</summary>
    public Tracker Tracker => connections.Tracker;

    private NodeCounts OfNode =>
        node?.Counters is { } counters
            ? new(counters.Hits, counters.Misses, counters.Expired, Caches.Sum(static cache => cache.Evicted))
            : default;

    private IReadOnlyList<CacheStatus> Caches => node?.Caches?.Status() ?? [];

    /// <summary>
    /// Returns <c>maxmemory</c> and its policy for the clients of one database. Job queues check the policy, and must not be alarmed by a
    /// cache in another database.
    /// </summary>
    public (long Bytes, string Policy) MaxMemoryOf(int database)
    {
        var bytes = Caches.Where(cache => cache.Database == database).Sum(static cache => cache.BytesMax);
        return (bytes, bytes > 0 ? "allkeys-lru" : "noeviction");
    }

    /// <summary>Begins all counts anew, for <c>CONFIG RESETSTAT</c>.</summary>
    public void Reset()
    {
        _reset = OfNode;
        connections.Stats.Clear();
        foreach (var command in commands().All)
        {
            command.Calls.Clear();
        }
    }

    private static string Line(string name, long number) => string.Create(CultureInfo.InvariantCulture, $"{name}:{number}");

    private static string Line(string name, TimeSpan span) =>
        string.Create(CultureInfo.InvariantCulture, $"{name}:{span.TotalSeconds:0.000000}");

    private static string Line(string command, CommandCalls calls) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"cmdstat_{command}:calls={calls.Count},usec={calls.Took.TotalMicroseconds:0},usec_per_call={calls.Took.TotalMicroseconds / Math.Max(1, calls.Count):0.00},rejected_calls={calls.Rejected},failed_calls={calls.Failed}"
        );

    // Clients split such a line at colons, commas and equals signs, so the prefix is escaped.
    private static string Line(CacheStatus cache, int index) =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"cache{index}:db={cache.Database},prefix={Uri.EscapeDataString(cache.Prefix)},used={cache.Bytes},max={cache.BytesMax},evicted_keys={cache.Evicted}"
        );

    private string[] Memory(int database)
    {
        var (bytesMax, policy) = MaxMemoryOf(database);
        var heap = GC.GetTotalMemory(forceFullCollection: false);

        // Programs divide it by maxmemory, so both are of the same thing.
        var memory = bytesMax > 0 ? Caches.Where(cache => cache.Database == database).Sum(static cache => cache.Bytes) : heap;
        return
        [
            Line("used_memory", memory),
            string.Create(CultureInfo.InvariantCulture, $"used_memory_human:{memory / 1048576.0:0.00}M"),
            Line("used_memory_heap", heap),
            Line("used_memory_rss", Environment.WorkingSet),
            Line("total_system_memory", MemoryBudgets.OfProcess.Available),
            Line("maxmemory", bytesMax),
            $"maxmemory_policy:{policy}",
            .. Caches.Select(Line),
        ];
    }

    private static string[] Replication(ShownRole shown) =>
        shown switch
        {
            ShownRole.Master => ["role:master"],
            ShownRole.Replica(var master) =>
            [
                "role:slave",
                $"master_host:{master.Host}",
                Line("master_port", master.Port),
                "master_link_status:up",
            ],
            ShownRole.LostReplica => ["role:slave", "master_link_status:down"],
            _ => throw new UnreachableException(),
        };

    private static IEnumerable<string> Keyspace(KeyCounts? counts) =>
        from each in counts?.ByDatabase ?? []
        where each.Keys > 0
        let expiries = string.Create(
            CultureInfo.InvariantCulture,
            $",expires={each.Expiring},avg_ttl={each.MillisecondsLeft / Math.Max(1, each.Expiring):0}"
        )
        select string.Create(CultureInfo.InvariantCulture, $"db{each.Database}:keys={each.Keys}{(counts!.HasExpiries ? expiries : "")}");

    // Libraries send INFO whenever they connect, and monitors every few seconds. So only a request that names the section may scan keys.
    private async ValueTask<KeyCounts?> CountKeysAsync(RespSession session, HashSet<string> sections) =>
        sections.Contains("keyspace") || node is null
            ? await keyspace.CountAllAsync(session)
            : await ReadableKeys.CountAsync(node, session.Caller.Permit, CancellationToken.None);

    private async ValueTask<Reply> RunAsync(RespSession session, RespRequest request)
    {
        var wanted = Enumerable.Range(1, request.Count - 1).Select(index => request.Text(index).ToLowerInvariant()).ToHashSet();
        var isAll = wanted.Overlaps(["all", "everything"]);
        var isUsual = isAll || wanted.Count == 0 || wanted.Contains("default");
        var isSentinel = role.Mode == "sentinel";
        var counts = !isSentinel && (isUsual || wanted.Contains("keyspace")) ? await CountKeysAsync(session, wanted) : null;
        var shown = await role.ShownToAsync(session);
        if (wanted.Contains("replication"))
        {
            session.ReportedRole = shown is ShownRole.LostReplica ? ReportedRole.Replica : ReportedRole.Master;
        }

        var sections = Sections(session, counts, shown);
        if (Sentinel is not null)
        {
            var masters = isUsual || wanted.Contains("sentinel") ? await Sentinel.InfoAsync(session) : [];
            sections = [.. sections.Where(static each => each.Name is "Server" or "Clients" or "CPU"), ("Sentinel", masters)];
        }

        var text = new StringBuilder();
        foreach (var (name, lines) in sections)
        {
            if (isAll || (isUsual && name != Calls) || wanted.Contains(name.ToLowerInvariant()))
            {
                text.Append(text.Length > 0 ? "\r\n" : "").Append("# ").Append(name).Append("\r\n");
                foreach (var line in lines)
                {
                    text.Append(line).Append("\r\n");
                }
            }
        }

        return new Reply.Verbatim(text.ToString());
    }

    // Some Redis Cluster clients refuse a node that says cluster_enabled:0, and clients for a single server go by redis_mode.
    private (string Name, IEnumerable<string> Lines)[] Sections(RespSession asking, KeyCounts? counts, ShownRole shown) =>
        [
            ("Server", Server(asking)),
            ("Clients", Clients()),
            ("Memory", Memory(asking.Database)),
            ("Persistence", ["loading:0", "aof_enabled:1"]),
            ("Stats", Stats()),
            ("Replication", [.. Replication(shown), "connected_slaves:0"]),
            ("CPU", [Line("used_cpu_sys", Environment.CpuUsage.PrivilegedTime), Line("used_cpu_user", Environment.CpuUsage.UserTime)]),
            (
                Calls,
                commands()
                    .All.Where(static command => command.Calls is { Count: > 0 } or { Rejected: > 0 })
                    .OrderBy(static command => command.Name, StringComparer.Ordinal)
                    .Select(static command => Line(command.Name, command.Calls))
            ),
            (
                "Errorstats",
                connections.Stats.Errors.Select(static each =>
                    string.Create(CultureInfo.InvariantCulture, $"errorstat_{each.Key}:count={each.Value}")
                )
            ),
            ("Cluster", [Line("cluster_enabled", role.ServesClusterClients ? 1 : 0)]),
            ("Keyspace", Keyspace(counts)),
        ];

    private string[] Server(RespSession asking)
    {
        var now = time.GetUtcNow();
        var port = IPEndPoint.TryParse(asking.LocalAddress, out var local) ? local.Port : 0;
        return
        [
            $"redis_version:{RedisVersion.Text}",
            $"toystore_version:{version}",
            $"redis_mode:{role.Mode}",
            $"os:{RuntimeInformation.OSDescription} {RuntimeInformation.OSArchitecture}",
            Line("arch_bits", 8 * nint.Size),
            Line("process_id", Environment.ProcessId),
            $"run_id:{_runId}",
            Line("tcp_port", port),
            Line("server_time_usec", (now - DateTimeOffset.UnixEpoch).Ticks / TimeSpan.TicksPerMicrosecond),
            Line("uptime_in_seconds", (long)(now - _began).TotalSeconds),
            Line("uptime_in_days", (long)(now - _began).TotalDays),
        ];
    }

    private IEnumerable<string> Clients()
    {
        var all = connections.All.ToList();
        yield return Line("connected_clients", all.Count);
        yield return Line("blocked_clients", connections.Held + all.Count(static session => session.Blocked is not null));
        yield return Line("pubsub_clients", all.Count(static session => session.Subscriptions is { Count: > 0 }));
        yield return Line("tracking_clients", connections.Tracker.Count);
        yield return Line("watching_clients", all.Count(static session => session.IsWatching));
    }

    private string[] Stats()
    {
        var stats = connections.Stats;
        var now = OfNode;
        var tracked = connections.Tracker.Totals();
        return
        [
            Line("total_connections_received", connections.Begun),
            Line("total_commands_processed", commands().All.Sum(static command => command.Calls.Count)),
            Line("total_net_input_bytes", stats[RespCount.BytesIn]),
            Line("total_net_output_bytes", stats[RespCount.BytesOut]),
            Line("rejected_connections", stats[RespCount.RejectedConnections]),
            Line("expired_keys", now.Expired - _reset.Expired),
            Line("evicted_keys", Math.Max(0, now.Evicted - _reset.Evicted)),
            Line("keyspace_hits", stats[RespCount.Hits] + now.Hits - _reset.Hits),
            Line("keyspace_misses", stats[RespCount.Misses] + now.Misses - _reset.Misses),
            Line("pubsub_channels", messages.CountOf(ChannelKind.Channel)),
            Line("pubsub_patterns", messages.CountOf(ChannelKind.Pattern)),
            Line("pubsubshard_channels", messages.CountOf(ChannelKind.Shard)),
            Line("tracking_total_keys", tracked.Names),
            Line("tracking_total_items", tracked.Items),
            Line("tracking_total_prefixes", tracked.Prefixes),
            Line("total_error_replies", stats[RespCount.Errors]),
        ];
    }

    // The lookups of the operations that this node has run as a leader, the expired keys that it has purged, and the cluster's evictions.
    private readonly record struct NodeCounts(long Hits, long Misses, long Expired, long Evicted);
}
