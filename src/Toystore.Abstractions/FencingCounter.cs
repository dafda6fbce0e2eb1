using System.Globalization;
using Toystore.Core;

namespace Toystore;

/// <summary>
/// A key from which locks draw their fencing tokens. A token is the counter plus one, and at least the leader's clock in microseconds.
/// Tokens are drawn far less often than that, so the clock is above all earlier tokens even if the counter was lost or set back.
/// </summary>
/// <remarks>Clients of 0.9.0 draw with <c>INCR</c> alone. For their sake a restore draws a token instead of writing the counter.</remarks>
internal static class FencingCounter
{
    /// <summary>The number of counters. Locks share them, since they are never deleted.</summary>
    public const int Count = 256;

    /// <summary>The default prefix of locks and their counters.</summary>
    public const string DefaultPrefix = "lock:";

    private const string Draw = """
        local time, token = redis.call('TIME'), redis.call('INCR', KEYS[1])
        local lowest = math.max(time[1] * 1000000 + time[2], tonumber(ARGV[1]))
        if token >= lowest then return token end
        redis.call('SET', KEYS[1], string.format('%d', lowest))
        return lowest
        """;

    private static readonly HashSet<Key> Defaults =
    [
        .. Enumerable.Range(0, Count).Select(static number => (Key)NameOf(DefaultPrefix, number)),
    ];

    /// <summary>Returns the name of a counter. Its hash tag puts the locks whose names begin with it into its slot.</summary>
    public static string NameOf(string prefix, int number) => string.Create(CultureInfo.InvariantCulture, $"{prefix}{{{number}}}");

    /// <summary>True for the name of a counter with the default prefix, in any database.</summary>
    public static bool IsNamed(Key key) => Defaults.Contains(Key.From(Databases.NameOf(key)));

    /// <summary>Returns the last token in the value of a counter; null if no counter has such a value.</summary>
    public static long? TokenIn(Value value) =>
        value.ExpiresAt is null
        && long.TryParse(value.Bytes.Span, NumberStyles.None, CultureInfo.InvariantCulture, out var token)
        && token < 1L << 53
            ? token
            : null;

    /// <summary>Returns the command that draws a token, which is at least <paramref name="lowest"/>.</summary>
    public static ToystoreCommand ToDraw(Key counter, long lowest = 0) => ToystoreTransactions.EvalOf(Draw, [counter], [lowest]);
}
