using System.Globalization;

namespace Toystore;

/// <summary>Formatting of figures for people.</summary>
internal static class Figures
{
    private static readonly string[] Units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

    /// <summary>Returns a number of bytes as text, like <c>1.5 GiB</c>.</summary>
    public static string Bytes(double bytes)
    {
        var size = bytes;
        var unit = 0;
        for (; size >= 1024 && unit < Units.Length - 1; size /= 1024)
        {
            unit++;
        }

        return string.Create(CultureInfo.InvariantCulture, $"{Round(size)} {Units[unit]}");
    }

    /// <summary>Returns a count or a rate as text, like <c>12,300</c> or <c>0.4</c>.</summary>
    public static string Count(double number) =>
        number >= 100 || number == Math.Floor(number) ? number.ToString("N0", CultureInfo.InvariantCulture) : Round(number);

    /// <summary>Returns a count with its noun, like <c>1 byte</c> or <c>2,000 bytes</c>.</summary>
    public static string Count(double number, string one) => $"{Count(number)} {Plural(number, one)}";

    /// <summary>Returns the form of a noun that goes with a number: <c>key</c> for 1, otherwise <c>keys</c>.</summary>
    public static string Plural(double number, string one) => number == 1 ? one : one + "s";

    /// <summary>Returns a page's part of a list, like <c>26 to 50 of 5,000 jobs</c>, or <c>3 jobs</c> if it has all.</summary>
    public static string Range(long skipped, long shown, long all, string one) =>
        shown == all ? Count(all, one) : $"{Count(skipped + 1)} to {Count(skipped + shown)} of {Count(all, one)}";

    /// <summary>Returns a number of seconds as text, like <c>1.2 ms</c>, <c>45 s</c> or <c>3 h 20 min</c>.</summary>
    public static string Duration(double seconds) =>
        seconds switch
        {
            <= 0 => "0 s",
            < 0.001 => $"{Round(seconds * 1e6)} µs",
            < 1 => $"{Round(seconds * 1e3)} ms",
            < 60 => $"{Round(seconds)} s",
            < 3600 - 30 => Pair(seconds, 60, "min", "s"),
            < 86_400 - 30 => Pair(seconds / 60, 60, "h", "min"),
            _ => Pair(Math.Min(seconds, 1e9) / 3600, 24, "d", "h"),
        };

    /// <summary>Returns a measured latency as a <see cref="Duration"/>; a dash for zero, which means that nothing was measured.</summary>
    public static string Brief(double seconds) => seconds == 0 ? "–" : Duration(seconds);

    /// <summary>Returns a <see cref="Duration"/> in whole seconds.</summary>
    public static string Long(double seconds) => Duration(Math.Floor(seconds));

    private static string Pair(double smallUnits, int perLargeUnit, string largeUnit, string smallUnit)
    {
        var (large, small) = Math.DivRem((long)Math.Round(smallUnits, MidpointRounding.AwayFromZero), perLargeUnit);
        return small == 0 ? $"{large} {largeUnit}" : $"{large} {largeUnit} {small} {smallUnit}";
    }

    private static string Round(double number) =>
        number.ToString(
            number >= 100 ? "0"
                : number >= 10 ? "0.#"
                : "0.##",
            CultureInfo.InvariantCulture
        );
}
