using System.Globalization;
using System.Text.Json;
using Toystore.Cli.Dev;
using Toystore.Node;
using Toystore.Node.Operators;
using Toystore.Storage;

namespace Toystore.Cli.Serve;

/// <summary>
/// The settings that a node takes from its cluster when it joins. They are kept in its directory, so that they do not depend on which
/// members answer at a later start. Flags, variables and the cluster file override them.
/// </summary>
internal static class InheritedSettings
{
    private const string FileName = "inherited.json";

    private static readonly JsonSerializerOptions Json = new() { WriteIndented = true };

    /// <summary>Returns the settings that a node has inherited; none if it has no such file.</summary>
    public static ClusterFile Read(string directory)
    {
        var path = Path.Combine(directory, FileName);
        return ClusterFile.Parse(File.Exists(path) ? TextFile.Read(path) : "{}", path);
    }

    /// <summary>Stores the cluster's settings. <paramref name="redis"/> is the new node's Redis address, if any.</summary>
    public static void Write(string directory, IReadOnlyList<MemberStatus> members, string? redis)
    {
        var settings = SharedSettings.Inherited.ToDictionary(SettingNames.Property, name => MemberSettings.OfOldest(members, name));
        settings[SettingNames.Property("sentinel-port")] = SentinelPort(members, redis)?.ToString(CultureInfo.InvariantCulture);
        DurableFile.Write(Path.Combine(directory, FileName), JsonSerializer.Serialize(settings, Json));
    }

    // The Sentinel's port lies as far from the Redis port as on the members, so that several nodes can share a machine. Nobody has asked
    // for it, so a port that is taken must not keep the node from starting.
    private static int? SentinelPort(IReadOnlyList<MemberStatus> members, string? redis)
    {
        var offsets = members
            .Select(static member => PortOf(member.Node?.Sentinel) - PortOf(member.Redis))
            .OfType<int>()
            .Distinct()
            .ToList();
        var port = offsets is [var offset] ? PortOf(redis) + offset : null;
        return port is > 0 and <= ushort.MaxValue && Ports.IsFree(port.Value) ? port : null;
    }

    private static int? PortOf(string? text) => NodeAddress.TryParse(text, out var address) ? address.Port : null;
}
