using System.Buffers;
using System.Globalization;
using System.Net;

namespace Toystore.Core.Placement;

/// <summary>
/// The address that a node listens at: a host (a name or an IP address, in lower case; IPv6 without its brackets, in its shortest form) and
/// a TCP port, 1 to 65535. Each address has one spelling, so that equal addresses are equal texts. Names are never resolved here.
/// </summary>
public readonly record struct Endpoint(string Host, int Port)
{
    /// <summary>The longest host, in characters (RFC 1035 §2.3.4).</summary>
    public const int HostCharsMax = 253;

    private static readonly SearchValues<char> PlainAddress = SearchValues.Create("0123456789abcdefABCDEF:.");

    /// <summary>The characters of a host name. Zones and regions have the same.</summary>
    internal static readonly SearchValues<char> NameChars = SearchValues.Create(
        "-._0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
    );

    /// <summary>True if the host is spelled as <see cref="TryParse"/> spells it and the port is in range.</summary>
    public bool IsValid => Port is > 0 and <= ushort.MaxValue && TrySpell(Host, out var spelled) && spelled == Host;

    /// <summary>True if only this machine can reach the address. No name but <c>localhost</c> counts, since a name can change.</summary>
    internal bool IsLoopback => Host == "localhost" || (IPAddress.TryParse(Host, out var address) && IPAddress.IsLoopback(address));

    /// <summary>
    /// Parses <c>host:port</c> and <c>[IPv6]:port</c>. False for anything else, such as a missing port, or an IPv6 address without brackets
    /// or with a scope (which has a meaning on one machine only).
    /// </summary>
    public static bool TryParse(string? text, out Endpoint endpoint)
    {
        endpoint = default;
        var colon = text?.LastIndexOf(':') ?? -1;
        if (
            colon <= 0
            || !int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            || port is 0 or > ushort.MaxValue
        )
        {
            return false;
        }

        var host = text![..colon];
        var bracketed = host.Length > 2 && host[0] == '[' && host[^1] == ']';
        if (bracketed)
        {
            host = host[1..^1];
        }

        if (bracketed != host.Contains(':', StringComparison.Ordinal) || !TrySpell(host, out var spelled))
        {
            return false;
        }

        endpoint = new Endpoint(spelled, port);
        return true;
    }

    /// <summary>Returns the text that <see cref="TryParse"/> reads.</summary>
    public override string ToString() =>
        Host is not null && Host.Contains(':', StringComparison.Ordinal)
            ? string.Create(CultureInfo.InvariantCulture, $"[{Host}]:{Port}")
            : string.Create(CultureInfo.InvariantCulture, $"{Host}:{Port}");

    private static bool TrySpell(string? host, out string spelled)
    {
        spelled = "";
        if (host is not { Length: > 0 and <= HostCharsMax })
        {
            return false;
        }

        if (host.Contains(':', StringComparison.Ordinal))
        {
            // Checked first: given a scope, the parser would ask the machine for its network interfaces.
            var isPlain = !host.AsSpan().ContainsAnyExcept(PlainAddress);
            spelled = isPlain && IPAddress.TryParse(host, out var address) ? address.ToString() : "";
            return spelled.Length > 0;
        }

        if (host.AsSpan().ContainsAnyExcept(NameChars))
        {
            return false;
        }

        spelled = string.Create(host.Length, host, static (to, from) => from.AsSpan().ToLowerInvariant(to));
        return true;
    }
}
