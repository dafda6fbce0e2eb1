using System.Globalization;

namespace Toystore.Settings;

/// <summary>
/// Reads and writes durations as people write them: <c>250ms</c>, <c>2s</c>, <c>1.5m</c>, <c>24h</c>, <c>7d</c>; a bare number is seconds.
/// </summary>
internal static class DurationText
{
    private static readonly (string Suffix, double Milliseconds)[] Units =
    [
        ("ms", 1),
        ("s", 1000),
        ("m", 60_000),
        ("h", 3_600_000),
        ("d", 86_400_000),
        ("", 1000),
    ];

    /// <summary>Reads a duration from 1 ms to 100 years; false if the text is not one.</summary>
    public static bool TryParse(string? text, out TimeSpan duration)
    {
        duration = default;
        foreach (var (suffix, milliseconds) in Units)
        {
            if (
                text is not null
                && text.EndsWith(suffix, StringComparison.Ordinal)
                && double.TryParse(
                    text.AsSpan(0, text.Length - suffix.Length),
                    NumberStyles.AllowDecimalPoint,
                    CultureInfo.InvariantCulture,
                    out var number
                )
            )
            {
                var total = number * milliseconds;
                duration = total is >= 1 and <= 100 * 366 * 86_400_000.0 ? TimeSpan.FromMilliseconds(total) : default;
                return duration > TimeSpan.Zero;
            }
        }

        return false;
    }

    /// <summary>Returns the duration as text, in the largest unit that needs no fraction.</summary>
    public static string Write(TimeSpan duration)
    {
        var (suffix, milliseconds) = Units
            .Where(unit => unit.Suffix.Length > 0 && duration.TotalMilliseconds % unit.Milliseconds == 0)
            .MaxBy(static unit => unit.Milliseconds);
        return string.Create(CultureInfo.InvariantCulture, $"{duration.TotalMilliseconds / milliseconds}{suffix}");
    }
}
