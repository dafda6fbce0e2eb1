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

    /// <summary>
    /// Reads a list of HTTP addresses. If one has <c>https://</c>, all use TLS, since each of them is sent the same secret.
    /// </summary>
    /// <param name="texts">The addresses.</param>
    /// <param name="origin">The flag or variable that has them, for messages.</param>
    /// <param name="prefersTls">True to use TLS unless an address has <c>http://</c>.</param>
    /// <exception cref="UsageException">A text is no address. It is not shown if it may be a part of a password.</exception>
    public static List<NodeAddress> ParseAll(IReadOnlyList<string> texts, string origin, bool prefersTls = false)
    {
        if (texts.Any(static text => text.AsSpan().ContainsAny('@', '=')))
        {
            throw new UsageException(
                $"{origin} takes addresses like 127.0.0.1:8101, without a login or options. Set TOYSTORE_USER and TOYSTORE_SECRET, or TOYSTORE_TOKEN."
            );
        }

        var addresses = texts
            .Select(text =>
                TryParse(text, out var address)
                    ? address
                    : throw new UsageException($"'{text}' is not an address: write {origin} like 127.0.0.1:8101.")
            )
            .ToList();
        var usesTls =
            addresses.Exists(static address => address.IsSecure)
            || (prefersTls && !texts.Any(static text => text.StartsWith("http://", StringComparison.OrdinalIgnoreCase)));
        return addresses.ConvertAll(address => address with { IsSecure = usesTls });
    }

    /// <summary>Returns the address as an HTTP or HTTPS URL.</summary>
    public Uri ToUri() => new((IsSecure ? "https://" : "http://") + this);

    /// <inheritdoc/>
    public override string ToString() =>
        (Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]" : Host) + ":" + Port.ToString(CultureInfo.InvariantCulture);
}
