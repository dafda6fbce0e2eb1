using System.Globalization;

namespace Toystore.Server.Console;

/// <summary>Formatting of figures for people.</summary>
internal static class Figures
{
    private static readonly string[] Units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

    /// <summary>Returns a number of bytes as text, like <c>1.5 GiB</c>.</summary>
    public static string Bytes(long bytes)
    {
        var size = (double)bytes;
        var unit = 0;
        for (; size >= 1000 && unit < Units.Length - 1; size /= 1024)
        {
            unit++;
        }

        return string.Create(CultureInfo.InvariantCulture, $"{Round(size)} {Units[unit]}");
    }

    /// <summary>Returns a count or a rate as text, like <c>12,300</c> or <c>0.4</c>.</summary>
    public static string Count(double number) =>
        number >= 100 || number == Math.Floor(number) ? number.ToString("N0", CultureInfo.InvariantCulture) : Round(number);

    /// <summary>Returns a count with its noun, like <c>1 byte</c> or <c>2,000 bytes</c>.</summary>
    public static string Count(long number, string one) => $"{Count(number)} {one}{(number == 1 ? "" : "s")}";

    /// <summary>Returns a page's part of a list, like <c>26 to 50 of 5,000 jobs</c>, or <c>3 jobs</c> if it has all.</summary>
    public static string Range(long skipped, long shown, long all, string one) =>
        shown == all ? Count(all, one) : $"{Count(skipped + 1)} to {Count(skipped + shown)} of {Count(all, one)}";

    /// <summary>Returns a short duration as text, like <c>1.2 ms</c>; a dash for zero.</summary>
    public static string Brief(double seconds) =>
        seconds switch
        {
            0 => "–",
            < 0.001 => $"{Round(seconds * 1e6)} µs",
            < 1 => $"{Round(seconds * 1e3)} ms",
            _ => $"{Round(seconds)} s",
        };

    /// <summary>Returns a long duration as text, like <c>3 h 20 min</c>.</summary>
    public static string Long(double seconds)
    {
        var time = TimeSpan.FromSeconds(Math.Min(seconds, 1e9));
        return time switch
        {
            { TotalDays: >= 1 } => $"{(int)time.TotalDays} d {time.Hours} h",
            { TotalHours: >= 1 } => $"{time.Hours} h {time.Minutes} min",
            { TotalMinutes: >= 1 } => $"{time.Minutes} min {time.Seconds} s",
            _ => $"{time.Seconds} s",
        };
    }

    private static string Round(double number) =>
        number.ToString(
            number >= 100 ? "0"
                : number >= 10 ? "0.#"
                : "0.##",
            CultureInfo.InvariantCulture
        );
}
