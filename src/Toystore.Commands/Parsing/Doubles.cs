using System.Globalization;
using System.Text;

namespace Toystore.Commands;

/// <summary>Floating-point numbers as text, in the forms that Redis reads and writes.</summary>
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

    /// <summary>Returns the shortest text that is read as the same number, in the layout of Redis's replies.</summary>
    public static string Shortest(double number)
    {
        if (!double.IsFinite(number) || number == 0)
        {
            return Text(number);
        }

        if (double.IsInteger(number) && Math.Abs(number) <= long.MaxValue / 2)
        {
            return ((long)number).ToString(CultureInfo.InvariantCulture);
        }

        // The number is digits * 10^scale, and its first digit has the exponent.
        var parts = Math.Abs(number).ToString("R", CultureInfo.InvariantCulture).Split('E');
        var point = parts[0].IndexOf('.', StringComparison.Ordinal);
        var all = parts[0].Replace(".", "", StringComparison.Ordinal);
        var digits = all.Trim('0');
        var scale =
            (parts.Length > 1 ? int.Parse(parts[1], CultureInfo.InvariantCulture) : 0)
            - (point < 0 ? 0 : all.Length - point)
            + all.Length
            - all.TrimEnd('0').Length;
        var exponent = scale + digits.Length - 1;
        var text =
            scale is >= 0 and < 8 ? digits + new string('0', scale)
            : scale >= 0 || (scale <= -7 && Math.Abs(exponent) >= 4)
                ? string.Create(CultureInfo.InvariantCulture, $"{Trimmed(digits.Insert(1, "."))}e{exponent:+0;-0}")
            : exponent >= 0 ? digits.Insert(exponent + 1, ".")
            : $"0.{new string('0', -exponent - 1)}{digits}";
        return number < 0 ? $"-{text}" : text;
    }

    private static string Trimmed(string number) =>
        number.Contains('.', StringComparison.Ordinal) ? number.TrimEnd('0').TrimEnd('.') : number;
}
