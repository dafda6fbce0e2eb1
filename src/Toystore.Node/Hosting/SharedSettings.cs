using System.Globalization;
using Toystore.Core.Placement;

namespace Toystore.Node;

/// <summary>
/// The settings on which all members must agree. Each member reports its values in its status, written as for <c>toystore serve</c>.
/// </summary>
internal static class SharedSettings
{
    /// <summary>The name of the Redis mode, whose value may come from the topology.</summary>
    public const string Mode = "redis-mode";

    private static readonly Row[] Rows =
    [
        new("stale-reads", static options => options.StaleReads ? "on" : "off"),
        new("sentinel-name", static options => options.SentinelName),
        new("value-limit", static options => Number(options.ValueBytesMax)),
        new("disk-reserve", static options => Number(options.FreeBytesReserve >> 20)),
        new("remove-after", static options => Duration(options.RemoveAfter)),
        new("network", static options => Word(options.Network)),
        new("backup-every", static options => Duration(options.Backup.Every)),
        new("backup-keep", static options => options.Backup.Keep),
        new("redis-master", static options => options.RedisMasterIsHub ? "hub" : "spread"),
        // Paths are local to a machine, and only an operator may relax a check of certificates.
        new("backup-to", static options => IsSet(options.Backup is { Place: not null } or { To.Length: > 0 }), IsInherited: false),
        new("backup-key", static options => IsSet(options.Backup.Key is { Length: > 0 }), IsInherited: false),
        new("peer-names", static options => Word(options.PeerNames), IsInherited: false),
    ];

    /// <summary>The names of the settings that a joining node takes from its cluster.</summary>
    public static IEnumerable<string> Inherited => [Mode, .. Rows.Where(static row => row.IsInherited).Select(static row => row.Name)];

    /// <summary>Returns a node's value of each shared setting, by name. <paramref name="topology"/> is null if the node has none.</summary>
    public static IReadOnlyDictionary<string, string> SharedValues(this ToystoreOptions options, Topology? topology)
    {
        var values = Rows.ToDictionary(static row => row.Name, row => row.Read(options));
        if (options.RedisModeIn(topology) is { } mode)
        {
            values[Mode] = Word(mode);
        }

        return values;
    }

    private static string Word(Enum choice) => choice.ToString().ToLowerInvariant();

    private static string Number(long number) => number.ToString(CultureInfo.InvariantCulture);

    private static string IsSet(bool isSet) => isSet ? "set" : "not set";

    private static string Duration(TimeSpan? length) =>
        (long)(length?.TotalSeconds ?? 0) switch
        {
            0 => "0",
            var seconds when seconds % 3600 == 0 => Number(seconds / 3600) + "h",
            var seconds when seconds % 60 == 0 => Number(seconds / 60) + "m",
            var seconds => Number(seconds) + "s",
        };

    private sealed record Row(string Name, Func<ToystoreOptions, string> Read, bool IsInherited = true);
}
