using System.Globalization;
using System.Text;

namespace Toystore.Commands.Scripts.Lua;

/// <summary>Conversions of numbers, as the C library does them for Lua on x86-64.</summary>
internal static class LuaNumbers
{
    /// <summary>The cost of writing a number with a fraction, in steps.</summary>
    public const int FormatSteps = 300;

    private const NumberStyles Styles = NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;

    /// <summary>The bytes that C takes for white space.</summary>
    public static ReadOnlySpan<byte> Spaces => " \t\n\v\f\r"u8;

    /// <summary>Returns a number as <c>%.14g</c> writes it, or exactly, with the fewest digits.</summary>
    public static LuaString Text(Budget budget, double number, bool isExact = false)
    {
        budget.Allocate(2 * Budget.ObjectBytes);
        if (Math.Abs(number) is > 0 and < 1e14 && double.IsInteger(number))
        {
            var bytes = new byte[16];
            _ = ((long)number).TryFormat(bytes, out var length, default, CultureInfo.InvariantCulture);
            return new LuaString(bytes, 0, length);
        }

        budget.Spend(number == 0 ? 0 : FormatSteps);
        var size =
            number == 0 ? "0"
            : isExact ? Doubles.Shortest(Math.Abs(number))
            : Doubles.Text(Math.Abs(number), 14);
        return new LuaString(double.IsNegative(number) ? $"-{size}" : size);
    }

    /// <summary>Parses a decimal or hexadecimal number, <c>inf</c> or <c>nan</c>, with white space around it.</summary>
    public static bool TryParse(ReadOnlySpan<byte> text, out double number)
    {
        text = text.Trim(Spaces);
        var size = text is [(byte)'+' or (byte)'-', .. var rest] ? rest : text;
        number = 0;
        var isNumber = size switch
        {
            [(byte)'0', (byte)'x' or (byte)'X', .. var digits] => TryParse(digits, 16, out number),
            [(>= (byte)'0' and <= (byte)'9') or (byte)'.', ..] => size[^1] != 0
                && double.TryParse(size, Styles, CultureInfo.InvariantCulture, out number),
            _ => TryParseWord(size, out number),
        };
        if (text is [(byte)'-', ..])
        {
            number = -number;
        }

        return isNumber;
    }

    /// <summary>Parses nothing but digits, in a base from 2 to 36.</summary>
    public static bool TryParse(ReadOnlySpan<byte> digits, int radix, out double number)
    {
        UInt128 whole = 0;
        var scale = 1.0;
        number = 0;
        foreach (var each in digits)
        {
            var digit =
                char.IsAsciiDigit((char)each) ? each - '0'
                : char.IsAsciiLetter((char)each) ? (each | 0x20) - 'a' + 10
                : radix;
            if (digit >= radix)
            {
                return false;
            }

            (whole, scale) = whole >> 120 == 0 ? ((whole * (uint)radix) + (uint)digit, scale) : (whole, scale * radix);
        }

        number = (double)whole * scale;
        return !digits.IsEmpty;
    }

    /// <summary>Drops the fraction of a number. A number that does not fit becomes the least integer.</summary>
    public static long Truncated(double number) => Math.Abs(number) < -(double)long.MinValue ? (long)number : long.MinValue;

    /// <summary>Returns the 64 bits of a number from -2^63 to 2^64, without its fraction.</summary>
    public static ulong Bits(double number) => number < 0 ? (ulong)Truncated(number) : (ulong)number;

    private static bool TryParseWord(ReadOnlySpan<byte> word, out double number)
    {
        var isInfinite = Ascii.EqualsIgnoreCase(word, "inf"u8) || Ascii.EqualsIgnoreCase(word, "infinity"u8);
        number = isInfinite ? double.PositiveInfinity : Math.Abs(double.NaN);
        return isInfinite || Ascii.EqualsIgnoreCase(word, "nan"u8);
    }
}
