using System.Globalization;

namespace Toystore.Core.Access;

/// <summary>The name of a browser's session. Sessions are ordered by their expiry.</summary>
/// <param name="UntilSeconds">The time at which the session expires, in seconds since 1970.</param>
/// <param name="Number">A random number that tells apart the sessions of one second.</param>
internal readonly record struct SessionId(uint UntilSeconds, uint Number) : IComparable<SessionId>
{
    /// <summary>The time at which the session expires.</summary>
    public DateTimeOffset Until => DateTimeOffset.FromUnixTimeSeconds(UntilSeconds);

    /// <summary>Reads what <see cref="ToString"/> has written; null for any other text, such as the name of a user.</summary>
    public static SessionId? Read(string text) =>
        text.Split('/') is [var end, var random]
        && uint.TryParse(end, NumberStyles.None, CultureInfo.InvariantCulture, out var until)
        && uint.TryParse(random, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
            ? new SessionId(until, number)
            : null;

    /// <inheritdoc/>
    public int CompareTo(SessionId other) => (UntilSeconds, Number).CompareTo((other.UntilSeconds, other.Number));

    /// <inheritdoc/>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{UntilSeconds}/{Number}");
}
