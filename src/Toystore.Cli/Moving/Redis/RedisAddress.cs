using System.Globalization;
using System.Text.RegularExpressions;

namespace Toystore.Cli.Moving.Redis;

/// <summary>The address of a Redis server: <c>redis://[user:password@]host[:port][/database]</c>, or <c>rediss://</c> for TLS.</summary>
internal sealed partial record RedisAddress(string Host, int Port, bool UsesTls, string? User, string? Password, int? Database)
{
    /// <summary>The environment variable with the password, for an address that has none.</summary>
    public const string PasswordVariable = "TOYSTORE_REDIS_PASSWORD";

    private const int DefaultPort = 6379;

    /// <summary>True if a text is meant as such an address.</summary>
    public static bool IsMeant(string text) =>
        text.StartsWith("redis://", StringComparison.OrdinalIgnoreCase) || text.StartsWith("rediss://", StringComparison.OrdinalIgnoreCase);

    /// <summary>Returns the address, without its login, for a text like <c>HOST:PORT</c>; null for other text.</summary>
    /// <param name="text">An argument that may be a path, too.</param>
    /// <param name="onlyIfSure">True to return null unless the host or the port rules out a name like <c>backup-12:30</c>.</param>
    public static string? WithScheme(string text, bool onlyIfSure = false)
    {
        var bare = BareAddress().Match(text);
        var isSure = bare.Groups["known"].Success;
        var port = bare.Groups["port"].Value;
        return (onlyIfSure ? port is "6379" or "6380" || (isSure && port.Length > 0) : isSure || port.Length > 0)
            ? $"redis://{bare.Groups["address"].Value}"
            : null;
    }

    /// <summary>Reads an address. A user and a password are percent-decoded.</summary>
    /// <exception cref="UsageException">The text is none. The message does not repeat it, since it may have a password.</exception>
    public static RedisAddress Parse(string text, Func<string, string?> environment)
    {
        var database = 0;
        if (
            !IsMeant(text)
            || !Uri.TryCreate(text, UriKind.Absolute, out var uri)
            || uri is not { Host.Length: > 0, Query: "", Fragment: "", Port: not 0 }
            || (
                uri.AbsolutePath != "/"
                && !int.TryParse(uri.AbsolutePath[1..], NumberStyles.None, CultureInfo.InvariantCulture, out database)
            )
        )
        {
            throw new UsageException(
                $"Write the address of Redis as redis://[USER:PASSWORD@]HOST[:PORT][/DATABASE], or with rediss:// for TLS. Percent-encode the password, or put it into {PasswordVariable}."
            );
        }

        var login = uri.UserInfo.Split(':', 2).Select(Uri.UnescapeDataString).ToList();
        return new RedisAddress(
            uri.IdnHost,
            uri.Port < 0 ? DefaultPort : uri.Port,
            uri.Scheme == "rediss",
            login[0] is { Length: > 0 } user ? user : null,
            login is [_, { Length: > 0 } password] ? password : environment(PasswordVariable),
            uri.AbsolutePath == "/" ? null : database
        );
    }

    /// <summary>Returns the host and the port, and never the password.</summary>
    public override string ToString() => Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";

    [GeneratedRegex(
        @"^(?:[^./].*@)?(?<address>(?:(?<known>localhost|[0-9]+(?:\.[0-9]+){3}|\[[0-9a-fA-F:]+\])|[\w.-]+)(?::(?<port>[0-9]{1,5}))?(?:/[0-9]+)?)$"
    )]
    private static partial Regex BareAddress();
}
