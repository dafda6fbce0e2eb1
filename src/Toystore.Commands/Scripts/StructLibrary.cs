using Toystore.Commands.Scripts.Lua;

namespace Toystore.Commands.Scripts;

/// <summary>The library <c>struct</c> of scripts, with the formats of Roberto Ierusalimschy's library and the sizes of x86-64.</summary>
internal static class StructLibrary
{
    public static readonly LuaTable Table = LuaTable.Library(("pack", Pack), ("size", Size), ("unpack", Unpack));

    private static LuaValue Pack(LuaCall call)
    {
        var format = new Format(call);
        var buffer = new LuaBuffer(call.Budget);
        var argument = 2;
        while (format.TryNext(out var letter, out var size))
        {
            _ = buffer.Extend(format.PaddingAt(buffer.Length, letter, size) + (letter == 'x' ? 1 : 0));
            if (letter is 'c' or 's')
            {
                var text = call.String(argument++).Span;
                buffer.Add(size > text.Length ? throw call.Bad(argument, "string too short") : text[..(size == 0 ? text.Length : size)]);
                _ = buffer.Extend(letter == 's' ? 1 : 0);
            }
            else if (letter != 'x')
            {
                var number = call.Number(argument++);
                var bits = letter switch
                {
                    'f' => BitConverter.SingleToUInt32Bits((float)number),
                    'd' => BitConverter.DoubleToUInt64Bits(number),
                    _ => LuaNumbers.Bits(number),
                };
                var bytes = buffer.Extend(size);
                for (var index = 0; index < size; index++, bits >>= 8)
                {
                    bytes[format.IsBigEndian ? size - 1 - index : index] = (byte)bits;
                }
            }
        }

        return buffer.ToText();
    }

    private static LuaValue Size(LuaCall call)
    {
        var format = new Format(call);
        var length = 0L;
        while (format.TryNext(out var letter, out var size))
        {
            length +=
                size > 0
                    ? format.PaddingAt(length, letter, size) + (long)size
                    : throw call.Bad(1, $"option '{(letter == 's' ? "s" : "c0")}' has no fixed size");
        }

        return length;
    }

    private static LuaValue Unpack(LuaCall call)
    {
        var format = new Format(call);
        var text = call.String(2);
        var machine = call.Machine;
        var first = call.Machine.Top;
        var at = call.Integer(3, 1) is >= 1 and var position ? position - 1 : throw call.Bad(3, "offset must be 1 or greater");
        while (format.TryNext(out var letter, out var size))
        {
            at += format.PaddingAt(at, letter, size);
            if (letter == 'c' && size == 0)
            {
                size =
                    machine.Top > first && machine.Pop(machine.Top - 1).TryNumber(call.Budget, out var length)
                        ? (int)length
                        : throw call.Error("format 'c0' needs a previous size");
            }

            var rest = size >= 0 && at <= text.Length - size ? text.Span[(int)at..] : throw call.Bad(2, "data string too short");
            if (letter == 's')
            {
                size = rest.IndexOf((byte)0) is >= 0 and var end ? end + 1 : throw call.Error("unfinished string in data");
                call.Budget.Scan(size);
            }

            if (letter != 'x')
            {
                machine.Push(
                    letter is 'c' or 's'
                        ? text.Slice(call.Budget, (int)at, letter == 's' ? size - 1 : size)
                        : NumberOf(rest[..size], letter, format.IsBigEndian)
                );
            }

            at += size;
        }

        return call.Results(at + 1);
    }

    private static double NumberOf(ReadOnlySpan<byte> bytes, char letter, bool isBigEndian)
    {
        var bits = 0UL;
        var unused = 64 - (8 * Math.Min(bytes.Length, 8));
        for (var index = 0; index < bytes.Length; index++)
        {
            bits = (bits << 8) | bytes[isBigEndian ? index : bytes.Length - 1 - index];
        }

        return letter switch
        {
            'f' => BitConverter.UInt32BitsToSingle((uint)bits),
            'd' => BitConverter.UInt64BitsToDouble(bits),
            _ => char.IsAsciiLetterUpper(letter) ? (double)bits : (long)bits << unused >> unused,
        };
    }

    // A reader of the first argument. The size of `s` and `c0` is 0.
    private sealed class Format(LuaCall call)
    {
        private const int IntegerBytesMax = 32;

        private readonly LuaString _text = call.String(1);
        private int _at;
        private int _alignment = 1;

        public bool IsBigEndian { get; private set; }

        public bool TryNext(out char letter, out int size)
        {
            while (_at < _text.Length)
            {
                call.Budget.Spend(12);
                switch (letter = (char)_text.Span[_at++])
                {
                    case '<' or '>' or ' ':
                        IsBigEndian = letter == '>' || (letter == ' ' && IsBigEndian);
                        break;
                    case '!':
                        size = ReadNumber(8);
                        _alignment = int.IsPow2(size) ? size : throw call.Error($"alignment {size} is not a power of 2");
                        break;
                    default:
                        size = SizeOf(letter);
                        return true;
                }
            }

            letter = default;
            size = 0;
            return false;
        }

        public int PaddingAt(long offset, char letter, int size) =>
            size == 0 || letter == 'c' ? 0 : (int)(-offset & (Math.Min(size, _alignment) - 1));

        private int SizeOf(char letter) =>
            letter switch
            {
                's' => 0,
                'b' or 'B' or 'x' => 1,
                'h' or 'H' => 2,
                'f' => 4,
                'l' or 'L' or 'T' or 'd' => 8,
                'c' => ReadNumber(1),
                'i' or 'I' => ReadNumber(4) switch
                {
                    <= IntegerBytesMax and var size => size,
                    var size => throw call.Error($"integral size {size} is larger than limit of {IntegerBytesMax}"),
                },
                _ => throw call.Bad(1, $"invalid format option '{letter}'"),
            };

        private int ReadNumber(int otherwise)
        {
            var start = _at;
            var number = 0L;
            while (_at < _text.Length && char.IsAsciiDigit((char)_text.Span[_at]))
            {
                call.Budget.Spend(1);
                number = (10 * number) + _text.Span[_at++] - '0' is <= int.MaxValue and var more
                    ? more
                    : throw call.Error("integral size overflow");
            }

            return _at > start ? (int)number : otherwise;
        }
    }
}
