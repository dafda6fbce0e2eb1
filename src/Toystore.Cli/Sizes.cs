using System.Globalization;

namespace Toystore.Cli;

/// <summary>Formats numbers for people, and reads their sizes.</summary>
internal static class Sizes
{
    private static readonly string[] Units = ["B", "KiB", "MiB", "GiB", "TiB", "PiB"];

    /// <summary>Returns a number of bytes with a unit and three digits: <c>1.50 GiB</c>.</summary>
    public static string Bytes(double bytes)
    {
        var unit = 0;
        for (; bytes >= 1024 && unit < Units.Length - 1; unit++)
        {
            bytes /= 1024;
        }

        var format =
            unit == 0 || bytes >= 100 ? "0"
            : bytes >= 10 ? "0.0"
            : "0.00";
        return bytes.ToString(format, CultureInfo.InvariantCulture) + " " + Units[unit];
    }

    /// <summary>
    /// Reads a size like <c>1.5GiB</c>; null for any other text. As in Redis, <c>g</c> is a power of 1000 and <c>gb</c> one of 1024. As in
    /// Kubernetes, so is <c>Gi</c>.
    /// </summary>
    public static long? ParseBytes(string text)
    {
        var digits = text.TakeWhile(static letter => char.IsAsciiDigit(letter) || letter == '.').Count();
        double? unit = text[digits..].Trim().ToUpperInvariant() switch
        {
            "" or "B" => 1,
            [var letter] => PowerOf(1000, letter),
            [var letter, .. "B" or "I" or "IB"] => PowerOf(1024, letter),
            _ => null,
        };
        return unit is not null && double.TryParse(text.AsSpan(0, digits), CultureInfo.InvariantCulture, out var number)
            ? long.CreateSaturating(number * unit.Value)
            : null;

        static double? PowerOf(int radix, char letter) =>
            Array.FindIndex(Units, unit => unit[0] == letter) is > 0 and var power ? Math.Pow(radix, power) : null;
    }

    /// <summary>Returns a whole number with commas between the thousands.</summary>
    public static string Count(double number) => number.ToString("#,##0", CultureInfo.InvariantCulture);

    /// <summary>Returns a whole number with its noun: <c>1 key</c>, <c>2,000 keys</c>.</summary>
    public static string Count(double number, string one) => $"{Count(number)} {Plural(number, one)}";

    /// <summary>Returns the form of a noun that goes with a number: <c>key</c> for 1, otherwise <c>keys</c>.</summary>
    public static string Plural(double number, string one) => number == 1 ? one : one + "s";

    /// <summary>Returns a duration in seconds as text: <c>3d 4h</c>, <c>2m 5s</c>, <c>1.25s</c>.</summary>
    public static string Time(double seconds)
    {
        var span = TimeSpan.FromSeconds(seconds);
        return span switch
        {
            { TotalDays: >= 1 } => FormattableString.Invariant($"{span.Days}d {span.Hours}h"),
            { TotalHours: >= 1 } => FormattableString.Invariant($"{span.Hours}h {span.Minutes}m"),
            { TotalMinutes: >= 1 } => FormattableString.Invariant($"{span.Minutes}m {span.Seconds}s"),
            _ => FormattableString.Invariant($"{seconds:0.##}s"),
        };
    }
}
