using System.Globalization;
using Toystore.Core;
using Toystore.Settings;

namespace Toystore.Cli.Serve;

/// <summary>
/// A member in one line: <c>n2,peer=10.0.0.2:9101,http=10.0.0.2:8101,redis=10.0.0.2:7101,region=east,zone=b,weight=2</c>. Only the id and
/// <c>peer</c> are required.
/// </summary>
internal static class MemberText
{
    /// <summary>The zone of members that name none.</summary>
    public const string DefaultZone = "default";

    private const int WeightMax = Toystore.Core.Placement.Member.WeightMax;

    /// <summary>
    /// Reads a member. Returns false if the text is malformed, and says why in a sentence that does not name the text's origin.
    /// </summary>
    public static bool TryParse(string text, out ServeMember member, out string problem)
    {
        member = null!;
        problem = "";
        var parts = text.Split(',', StringSplitOptions.TrimEntries);
        if (!NodeId.TryParse(parts[0], out var id))
        {
            problem = $"'{parts[0]}' is not a node id: write n and a hexadecimal number from 1, like n1 or n2f.";
            return false;
        }

        NodeAddress? peer = null,
            http = null,
            redis = null;
        string? region = null;
        var zone = DefaultZone;
        var weight = 1;
        foreach (var part in parts.Skip(1))
        {
            var equals = part.IndexOf('=', StringComparison.Ordinal);
            var (name, value) = equals < 0 ? (part, "") : (part[..equals], part[(equals + 1)..]);
            var understood = name switch
            {
                "peer" => NodeAddress.TryParse(value, out peer!),
                "http" => NodeAddress.TryParse(value, out http!),
                "redis" => NodeAddress.TryParse(value, out redis!),
                "region" => (region = value).Length > 0,
                "zone" => (zone = value).Length > 0,
                "weight" => int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out weight)
                    && weight is >= 1 and <= WeightMax,
                _ => false,
            };
            if (!understood)
            {
                problem = name switch
                {
                    "peer" or "http" or "redis" => $"{name} of {id} is '{value}', which is not an address: write it like 127.0.0.1:9101.",
                    "region" or "zone" => $"{name} of {id} is empty: give it a name, or omit it.",
                    "weight" => $"weight of {id} is '{value}': it must be a whole number, 1 to {WeightMax}.",
                    _ =>
                        $"{id} has an unknown property '{name}'{Spelling.Advice(name, ["id", "peer", "http", "redis", "region", "zone", "weight"])}",
                };
                return false;
            }
        }

        if (peer is null)
        {
            problem = $"{id} has no peer address, which the other nodes need to reach it.";
            return false;
        }

        member = new ServeMember(id, zone, weight, peer, http, redis) { Region = region };
        return true;
    }
}
