using System.Numerics;
using System.Runtime.InteropServices;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>Commands for the bits of a string. Bit 0 is the highest of the first byte, and all bits beyond the string are 0.</summary>
internal static class BitCommands
{
    private const long OffsetMax = uint.MaxValue; // the last bit of Redis's longest string; writes end at the keyspace's own limit

    private static readonly Reply BadOffset = new Reply.Error("ERR bit offset is not an integer or out of range");

    public static IEnumerable<StoreCommand> All =>
        [
            Atomic("setbit", 4, Set) with
            {
                MayGrow = true,
                PadsTo = static request => request.TryInteger(2, out var offset) ? offset / 8 : 0,
            },
            Reads("getbit", 3, Get),
            Reads("bitcount", -2, Count).Scans(),
            Reads("bitpos", -3, Position).Scans(),
            Merges("bitop", -4, Combine) with
            {
                Cost = CommandCosts.WholeKeys,
                Events = EventRule.Named("set"),
                MayGrow = true,
                KeyFirst = 2,
                KeyLast = -1,
                IsAtomic = ReadsItsTarget,
            },
            .. BitFieldCommand.All,
        ];

    /// <summary>Returns the offset of a bit, from a number of units that have so many bits each.</summary>
    /// <exception cref="CommandException">The text is no number, or the offset is negative or beyond every string.</exception>
    public static long OffsetOf(ReadOnlySpan<byte> text, int unitBits = 1) =>
        Arguments.TryInteger(text, out var units) && units >= 0 && units <= OffsetMax / unitBits
            ? units * unitBits
            : throw new CommandException(BadOffset);

    /// <summary>True if a bit is 1.</summary>
    public static bool IsSet(ReadOnlySpan<byte> bytes, long offset) =>
        offset >> 3 < bytes.Length && (bytes[(int)(offset >> 3)] & MaskOf(offset)) != 0;

    /// <summary>Sets a bit within the bytes to 1 or 0.</summary>
    public static void Write(Span<byte> bytes, long offset, bool isSet)
    {
        ref var place = ref bytes[(int)(offset >> 3)];
        place = (byte)(isSet ? place | MaskOf(offset) : place & ~MaskOf(offset));
    }

    /// <summary>Returns a copy of a string, with zeros at its end if it has fewer bits than asked for.</summary>
    /// <exception cref="CommandException">No string may be that long.</exception>
    public static byte[] Grown(Keyspace keys, ReadOnlySpan<byte> bytes, long bits)
    {
        var length = Math.Max(bytes.Length, (bits + 7) >> 3);
        var copy = length <= keys.ValueBytesMax ? new byte[length] : throw new CommandException(Errors.TooLong);
        bytes.CopyTo(copy);
        return copy;
    }

    private static int MaskOf(long offset) => 0x80 >> (int)(offset & 7);

    private static Reply Get(Keyspace keys, Words request)
    {
        var offset = OffsetOf(request.Word(2));
        return Reply.Of(IsSet(keys.Bytes(request.Key(1)).Span, offset));
    }

    private static Reply Set(Keyspace keys, Words request)
    {
        var offset = OffsetOf(request.Word(2));
        if (request.Word(3) is not [(byte)'0' or (byte)'1'])
        {
            return new Reply.Error("ERR bit is not an integer or out of range");
        }

        var old = keys.Bytes(request.Key(1)).Span;
        var bytes = Grown(keys, old, offset + 1);
        Write(bytes, offset, request.Word(3)[0] == '1');
        keys.RewriteIfChanged(request.Key(1), bytes);
        return Reply.Of(IsSet(old, offset));
    }

    private static Reply Count(Keyspace keys, Words request)
    {
        if (request.Count is 3 or > 5)
        {
            return Errors.Syntax;
        }

        var (start, stop) = request.Count == 2 ? (0, -1) : (request.Integer(2), request.Integer(3));
        var unitBits = UnitBitsAt(request, 4);
        if (keys.String(request.Key(1)) is not { Bytes.Span: var bytes } || (stop < start && start < 0))
        {
            return Reply.Zero;
        }

        var (first, end) = BitsBetween(start, stop, unitBits, bytes.Length);
        return Reply.Of(
            first < end ? OnesBefore(bytes[(int)(first >> 3)..], end - (first & ~7)) - OnesBefore(bytes[(int)(first >> 3)..], first & 7) : 0
        );
    }

    private static long OnesBefore(ReadOnlySpan<byte> bytes, long end)
    {
        var words = MemoryMarshal.Cast<byte, ulong>(bytes[..(int)(end >> 3)]);
        var ones = 0L;
        foreach (var word in words)
        {
            ones += BitOperations.PopCount(word);
        }

        for (var offset = 64L * words.Length; offset < end; offset++)
        {
            ones += IsSet(bytes, offset) ? 1 : 0;
        }

        return ones;
    }

    private static Reply Position(Keyspace keys, Words request)
    {
        var seeksOne = request.Integer(2) is (0 or 1) and var bit
            ? bit == 1
            : throw new CommandException("ERR The bit argument must be 1 or 0.");
        if (request.Count > 6)
        {
            return Errors.Syntax;
        }

        var start = request.Count > 3 ? request.Integer(3) : 0;
        var unitBits = UnitBitsAt(request, 5);
        var hasStop = request.Count > 4;
        var stop = hasStop ? request.Integer(4) : -1;
        if (keys.String(request.Key(1)) is not { Bytes.Span: var bytes })
        {
            return Reply.Of(seeksOne ? -1 : 0);
        }

        var (first, end) = BitsBetween(start, stop, unitBits, bytes.Length);
        var found = Seek(bytes, first, end, seeksOne);

        // A range without a stop goes on into the zeros beyond the string.
        return Reply.Of(found < end || (first < end && !seeksOne && !hasStop) ? found : -1);
    }

    // Returns an offset that is not below the end if there is no such bit.
    private static long Seek(ReadOnlySpan<byte> bytes, long first, long end, bool seeksOne)
    {
        var offset = first;
        while (offset < end && IsSet(bytes, offset) != seeksOne)
        {
            if ((++offset & 7) == 0)
            {
                var whole = bytes[(int)(offset >> 3)..(int)(end >> 3)];
                offset +=
                    8L * (whole.IndexOfAnyExcept(seeksOne ? byte.MinValue : byte.MaxValue) is >= 0 and var same ? same : whole.Length);
            }
        }

        return offset;
    }

    private static int UnitBitsAt(Words request, int index) =>
        index >= request.Count || request.Is(index, "BYTE"u8) ? 8
        : request.Is(index, "BIT"u8) ? 1
        : throw new CommandException(Errors.Syntax);

    // Negative indexes count from the end, and those before the beginning stand for the first unit.
    private static (long First, long End) BitsBetween(long start, long stop, int unitBits, int bytes)
    {
        var units = 8L * bytes / unitBits;
        var first = Math.Clamp(start < 0 ? start + units : start, 0, units);
        var last = Math.Min(Math.Max(0, stop < 0 ? stop + units : stop), units - 1);
        return (first * unitBits, (last + 1) * unitBits);
    }

    private static bool ReadsItsTarget(Words request) =>
        Enumerable.Range(3, request.Count - 3).Any(index => request.Word(index).SequenceEqual(request.Word(2)));

    private static Reply Combine(Keyspace keys, Words request)
    {
        var operation = request.Text(1).ToUpperInvariant();
        if (operation is not ("AND" or "OR" or "XOR" or "NOT" or "DIFF" or "DIFF1" or "ANDOR" or "ONE"))
        {
            return Errors.Syntax;
        }

        if (operation == "NOT" && request.Count != 4)
        {
            return new Reply.Error("ERR BITOP NOT must be called with a single source key.");
        }

        if (operation is "DIFF" or "DIFF1" or "ANDOR" && request.Count < 5)
        {
            return new Reply.Error($"ERR BITOP {operation} must be called with at least two source keys.");
        }

        var sources = Enumerable.Range(3, request.Count - 3).Select(index => keys.Bytes(request.Key(index))).ToList();
        var result = Combined(keys, operation, sources, sources.Max(static source => source.Length));
        if (result.Length == 0)
        {
            keys.Delete(request.Key(2));
        }
        else
        {
            keys.SetString(request.Key(2), new Value(result));
        }

        return Reply.Of(result.Length);
    }

    private static byte[] Combined(Keyspace keys, string operation, List<ReadOnlyMemory<byte>> sources, int length)
    {
        return operation switch
        {
            "DIFF" => Of("AND", sources[0], Of("NOT", Of("OR", sources[1..]))),
            "DIFF1" => Of("AND", Of("NOT", sources[0]), Of("OR", sources[1..])),
            "ANDOR" => Of("AND", sources[0], Of("OR", sources[1..])),
            "ONE" => OfOne(),
            _ => Of(operation, sources),
        };

        byte[] Of(string basic, params List<ReadOnlyMemory<byte>> operands)
        {
            var result = new byte[length];
            Array.Fill(result, basic is "AND" or "NOT" ? byte.MaxValue : byte.MinValue);
            foreach (var operand in operands)
            {
                keys.Spend(length);
                Fold(result, operand.Span, basic == "NOT" ? 'X' : basic[0]);
            }

            return result;
        }

        byte[] OfOne()
        {
            var once = new byte[length];
            var twice = new byte[length];
            foreach (var source in sources)
            {
                Fold(twice, Of("AND", once, source), 'O');
                Fold(once, source.Span, 'O');
            }

            return Of("XOR", once, twice);
        }
    }

    // The operation is given by its first letter.
    private static void Fold(Span<byte> result, ReadOnlySpan<byte> source, char operation)
    {
        var whole = source.Length & ~7;
        Fold(MemoryMarshal.Cast<byte, ulong>(result), MemoryMarshal.Cast<byte, ulong>(source), operation);
        Fold<byte>(result[whole..], source[whole..], operation);
        if (operation == 'A')
        {
            result[source.Length..].Clear();
        }
    }

    private static void Fold<T>(Span<T> result, ReadOnlySpan<T> source, char operation)
        where T : IBitwiseOperators<T, T, T>
    {
        for (var at = 0; at < source.Length; at++)
        {
            result[at] = operation switch
            {
                'A' => result[at] & source[at],
                'O' => result[at] | source[at],
                _ => result[at] ^ source[at],
            };
        }
    }
}
