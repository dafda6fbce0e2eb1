using System.Globalization;
using System.Text;

namespace Toystore.Commands;

/// <summary>Floating-point numbers as text, in the forms that Redis 7.0 reads and writes.</summary>
internal static class Doubles
{
    private const NumberStyles Styles = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    /// <summary>Parses a number, or <c>inf</c> with any sign. False for NaN, and for a number too large for a double.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out double number)
    {
        var unsigned = text is [(byte)'+' or (byte)'-', .. var rest] ? rest : text;
        if (Ascii.EqualsIgnoreCase(unsigned, "inf"u8) || Ascii.EqualsIgnoreCase(unsigned, "infinity"u8))
        {
            number = text[0] == '-' ? double.NegativeInfinity : double.PositiveInfinity;
            return true;
        }

        return double.TryParse(text, Styles, CultureInfo.InvariantCulture, out number) && double.IsFinite(number) && text[^1] != 0;
    }

    /// <summary>Returns a number as C's <c>%.17g</c> writes it, or with another number of significant digits.</summary>
    public static string Text(double number, int digits = 17)
    {
        if (!double.IsFinite(number))
        {
            return double.IsNaN(number) ? "nan"
                : number > 0 ? "inf"
                : "-inf";
        }

        var scientific = number.ToString($"e{digits - 1}", CultureInfo.InvariantCulture);
        var split = scientific.IndexOf('e', StringComparison.Ordinal);
        var exponent = int.Parse(scientific.AsSpan(split + 1), CultureInfo.InvariantCulture);
        return exponent < -4 || exponent >= digits
            ? string.Create(CultureInfo.InvariantCulture, $"{Trimmed(scientific[..split])}e{exponent:+00;-00}")
            : Trimmed(number.ToString($"f{digits - 1 - exponent}", CultureInfo.InvariantCulture));
    }

    private static string Trimmed(string number) =>
        number.Contains('.', StringComparison.Ordinal) ? number.TrimEnd('0').TrimEnd('.') : number;
}
