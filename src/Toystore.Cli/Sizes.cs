using System.Globalization;

namespace Toystore.Cli;

/// <summary>Reads sizes as people write them.</summary>
internal static class Sizes
{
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
            "BKMGTP".IndexOf(letter, StringComparison.Ordinal) is > 0 and var power ? Math.Pow(radix, power) : null;
    }
}
