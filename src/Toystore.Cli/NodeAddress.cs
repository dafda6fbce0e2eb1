using System.Globalization;

namespace Toystore.Cli;

/// <summary>The address of a server: a host name or IP address, and a port.</summary>
internal sealed record NodeAddress(string Host, int Port)
{
    /// <summary>True if the server speaks TLS.</summary>
    public bool IsSecure { get; init; }

    /// <summary>Reads <c>host:port</c> or <c>[::1]:port</c>, each also with <c>http://</c> or <c>https://</c> before it.</summary>
    public static bool TryParse(string? text, out NodeAddress address)
    {
        address = new NodeAddress("", 0);
        var rest = text ?? "";
        var isSecure = rest.StartsWith("https://", StringComparison.OrdinalIgnoreCase);
        if (isSecure || rest.StartsWith("http://", StringComparison.OrdinalIgnoreCase))
        {
            rest = rest[(rest.IndexOf(':') + 3)..].TrimEnd('/');
        }

        var colon = rest.LastIndexOf(':');
        if (
            colon <= 0
            || !int.TryParse(rest.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            || port is < 1 or > 65535
        )
        {
            return false;
        }

        var host = rest[..colon];
        if (host.StartsWith('[') && host.EndsWith(']'))
        {
            host = host[1..^1];
        }

        if (Uri.CheckHostName(host) == UriHostNameType.Unknown)
        {
            return false;
        }

        address = new NodeAddress(host, port) { IsSecure = isSecure };
        return true;
    }

    /// <summary>Returns the address as an HTTP or HTTPS URL.</summary>
    public Uri ToUri() => new((IsSecure ? "https://" : "http://") + this);

    /// <inheritdoc/>
    public override string ToString() =>
        (Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]" : Host) + ":" + Port.ToString(CultureInfo.InvariantCulture);
}
