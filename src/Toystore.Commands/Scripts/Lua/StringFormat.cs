using System.Globalization;

namespace Toystore.Commands.Scripts.Lua;

/// <summary>The function <c>string.format</c>: the conversions of C's <c>printf</c> that Lua 5.1 allows, and <c>%q</c>.</summary>
internal static class StringFormat
{
    private const int FlagsMax = 5;

    /// <summary>Returns the first argument with the others filled in.</summary>
    public static LuaValue Format(LuaCall call)
    {
        var rest = call.String(1).Span;
        var buffer = new LuaBuffer(call.Budget);
        var argument = 1;
        while (rest.IndexOf((byte)'%') is >= 0 and var percent)
        {
            buffer.Add(rest[..percent]);
            rest = rest[(percent + 1)..];
            if (rest is [(byte)'%', ..])
            {
                buffer.Add(rest[0]);
                rest = rest[1..];
            }
            else
            {
                call.Budget.Spend(32);
                argument = argument < call.Count ? argument + 1 : throw call.Bad(argument + 1, "no value");
                Add(buffer, call, argument, ReadConversion(call, ref rest));
            }
        }

        buffer.Add(rest);
        return buffer.ToText();
    }

    private static Conversion ReadConversion(LuaCall call, ref ReadOnlySpan<byte> rest)
    {
        var flags = "";
        for (; rest is [(byte)'-' or (byte)'+' or (byte)' ' or (byte)'#' or (byte)'0', ..]; rest = rest[1..])
        {
            flags += flags.Length < FlagsMax ? (char)rest[0] : throw call.Error("invalid format (repeated flags)");
        }

        var width = ReadNumber(call, ref rest);
        int? precision = null;
        if (rest is [(byte)'.', ..])
        {
            rest = rest[1..];
            precision = ReadNumber(call, ref rest);
        }

        var letter = rest.IsEmpty ? throw call.Error("invalid option '%' to 'format'") : (char)rest[0];
        rest = rest[1..];
        return new Conversion(flags, width, precision, letter);
    }

    private static int ReadNumber(LuaCall call, ref ReadOnlySpan<byte> rest)
    {
        var number = 0;
        for (var digits = 0; rest is [>= (byte)'0' and <= (byte)'9', ..]; rest = rest[1..])
        {
            number = ++digits <= 2 ? (10 * number) + rest[0] - '0' : throw call.Error("invalid format (width or precision too long)");
        }

        return number;
    }

    private static void Add(LuaBuffer buffer, LuaCall call, int argument, Conversion conversion)
    {
        switch (conversion.Letter)
        {
            case 'c':
                AddPadded(buffer, [(byte)call.Integer(argument)], conversion);
                break;
            case 's':
                var text = call.String(argument).Span;
                AddPadded(buffer, text[..Math.Min(text.Length, conversion.Precision ?? text.Length)], conversion);
                break;
            case 'q':
                AddQuoted(buffer, call.String(argument).Span);
                break;
            case 'd' or 'i' or 'u' or 'o' or 'x' or 'X':
                buffer.Add(WholeText(call.Number(argument), conversion));
                break;
            case 'e' or 'E' or 'f' or 'g' or 'G':
                var fraction = FractionText(call.Number(argument), conversion);
                call.Budget.Spend(LuaNumbers.FormatSteps + (32L * fraction.Length));
                buffer.Add(char.IsAsciiLetterUpper(conversion.Letter) ? fraction.ToUpperInvariant() : fraction);
                break;
            default:
                throw call.Error($"invalid option '%{conversion.Letter}' to 'format'");
        }
    }

    private static void AddPadded(LuaBuffer buffer, ReadOnlySpan<byte> text, Conversion conversion)
    {
        var spaces = Math.Max(0, conversion.Width - text.Length);
        var field = buffer.Extend(spaces + text.Length);
        field.Fill((byte)' ');
        text.CopyTo(conversion.Has('-') ? field : field[spaces..]);
    }

    private static void AddQuoted(LuaBuffer buffer, ReadOnlySpan<byte> text)
    {
        buffer.Add("\""u8);
        foreach (var each in text)
        {
            buffer.Add(
                each switch
                {
                    (byte)'"' or (byte)'\\' or (byte)'\n' => [(byte)'\\', each],
                    (byte)'\r' => "\\r"u8,
                    0 => "\\000"u8,
                    _ => [each],
                }
            );
        }

        buffer.Add("\""u8);
    }

    private static string WholeText(double number, Conversion conversion)
    {
        var whole = LuaNumbers.Truncated(number);
        var bits = LuaNumbers.Bits(number);
        var letter = conversion.Letter;
        var digits = letter switch
        {
            'd' or 'i' => whole.ToString(CultureInfo.InvariantCulture).TrimStart('-'),
            'o' => Convert.ToString((long)bits, 8),
            _ => bits.ToString(letter == 'u' ? "d" : $"{letter}", CultureInfo.InvariantCulture),
        };
        digits = digits.TrimStart('0').PadLeft(conversion.Precision ?? 1, '0');
        var prefix = letter switch
        {
            'd' or 'i' => conversion.SignOf(whole < 0),
            'o' when conversion.Has('#') && !digits.StartsWith('0') => "0",
            'x' or 'X' when conversion.Has('#') && bits != 0 => $"0{letter}",
            _ => "",
        };
        return conversion.Padded(prefix, digits, allowsZeros: conversion.Precision is null);
    }

    private static string FractionText(double number, Conversion conversion)
    {
        var size = Math.Abs(number);
        var precision = conversion.Precision ?? 6;
        var digits = conversion.Letter switch
        {
            _ when !double.IsFinite(size) => Doubles.Text(size),
            'f' => size.ToString($"f{precision}", CultureInfo.InvariantCulture),
            'e' or 'E' => ScientificText(size, precision),
            _ when conversion.Has('#') => UntrimmedText(size, Math.Max(1, precision)),
            _ => Doubles.Text(size, Math.Max(1, precision)),
        };
        if (conversion.Has('#') && double.IsFinite(size) && !digits.Contains('.', StringComparison.Ordinal))
        {
            digits = digits.Insert(digits.Split('e')[0].Length, ".");
        }

        return conversion.Padded(conversion.SignOf(double.IsNegative(number)), digits, allowsZeros: double.IsFinite(size));
    }

    private static string UntrimmedText(double size, int digits)
    {
        var scientific = ScientificText(size, digits - 1);
        var exponent = int.Parse(scientific.Split('e')[1], CultureInfo.InvariantCulture);
        return exponent < -4 || exponent >= digits ? scientific : size.ToString($"f{digits - 1 - exponent}", CultureInfo.InvariantCulture);
    }

    // .NET writes three digits of an exponent, C at least two.
    private static string ScientificText(double size, int precision)
    {
        var text = size.ToString($"e{precision}", CultureInfo.InvariantCulture);
        return text[^3] == '0' ? text.Remove(text.Length - 3, 1) : text;
    }

    private readonly record struct Conversion(string Flags, int Width, int? Precision, char Letter)
    {
        public bool Has(char flag) => Flags.Contains(flag, StringComparison.Ordinal);

        public string SignOf(bool isNegative) =>
            isNegative ? "-"
            : Has('+') ? "+"
            : Has(' ') ? " "
            : "";

        public string Padded(string prefix, string digits, bool allowsZeros) =>
            Has('-') ? (prefix + digits).PadRight(Width)
            : Has('0') && allowsZeros ? prefix + digits.PadLeft(Math.Max(0, Width - prefix.Length), '0')
            : (prefix + digits).PadLeft(Width);
    }
}
