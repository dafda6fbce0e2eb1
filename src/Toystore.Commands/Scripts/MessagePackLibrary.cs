using Toystore.Commands.Scripts.Lua;

namespace Toystore.Commands.Scripts;

/// <summary>The library <c>cmsgpack</c> of scripts: MessagePack without binary and extension types, as Redis has it.</summary>
internal static class MessagePackLibrary
{
    private const int NestingMax = 16; // tables further down are packed as nil

    public static readonly LuaTable Table = LuaTable.Library(
        ("pack", Pack),
        ("unpack", static call => Unpack(call, 0, long.MaxValue, wantsOffset: false)),
        ("unpack_limit", static call => Unpack(call, call.Integer(3, 0), call.Integer(2), wantsOffset: true)),
        ("unpack_one", static call => Unpack(call, call.Integer(2, 0), 1, wantsOffset: true))
    );

    private static LuaValue Pack(LuaCall call)
    {
        var buffer = call.Count > 0 ? new LuaBuffer(call.Budget) : throw call.Bad(0, "MessagePack pack needs input.");
        foreach (var value in call.From(1))
        {
            Write(buffer, value, 0);
        }

        return buffer.ToText();
    }

    private static void Write(LuaBuffer buffer, LuaValue value, int nesting)
    {
        if (value.AsString is { } text)
        {
            var size = SizeOf((ulong)text.Length);
            WriteHead(buffer, text.Length < 32 ? (0xa0 + text.Length, 0) : (0xd9 + int.Log2(size), size), (ulong)text.Length);
            buffer.Add(text.Span);
        }
        else if (value.AsTable is { } table && nesting < NestingMax)
        {
            WriteTable(buffer, table, nesting);
        }
        else if (value.IsNumber)
        {
            WriteNumber(buffer, value.Number);
        }
        else
        {
            buffer.Add(
                (byte)(
                    !value.IsBoolean ? 0xc0
                    : value.IsTrue ? 0xc3
                    : 0xc2
                )
            );
        }
    }

    private static void WriteTable(LuaBuffer buffer, LuaTable table, int nesting)
    {
        var (count, highest) = TableShape.Of(table);
        var isArray = highest == count;
        var size = Math.Max(2, SizeOf((ulong)count));
        WriteHead(buffer, count < 16 ? ((isArray ? 0x90 : 0x80) + count, 0) : ((isArray ? 0xdc : 0xde) + (size / 4), size), (ulong)count);
        for (var position = 0; table.TryNext(ref position, out var key, out var value); )
        {
            if (!isArray)
            {
                Write(buffer, key, nesting + 1);
            }

            Write(buffer, value, nesting + 1);
        }
    }

    private static void WriteNumber(LuaBuffer buffer, double number)
    {
        var whole = LuaNumbers.Truncated(number);
        var size = SizeOf(whole < 0 ? (ulong)~whole << 1 : (ulong)whole);
        var (head, bits) =
            whole == number
                ? (whole is >= -32 and < 128 ? ((int)whole, 0) : ((whole < 0 ? 0xd0 : 0xcc) + int.Log2(size), size), (ulong)whole)
            : (float)number == number ? ((0xca, 4), BitConverter.SingleToUInt32Bits((float)number))
            : ((0xcb, 8), BitConverter.DoubleToUInt64Bits(number));
        WriteHead(buffer, head, bits);
    }

    private static int SizeOf(ulong number) =>
        number switch
        {
            <= byte.MaxValue => 1,
            <= ushort.MaxValue => 2,
            <= uint.MaxValue => 4,
            _ => 8,
        };

    // Writes the byte of a type, and the last bytes of a number, the highest first.
    private static void WriteHead(LuaBuffer buffer, (int Type, int Size) head, ulong bits)
    {
        buffer.Add((byte)head.Type);
        for (var index = head.Size - 1; index >= 0; index--)
        {
            buffer.Add((byte)(bits >> (8 * index)));
        }
    }

    private static LuaValue Unpack(LuaCall call, long offset, long limit, bool wantsOffset)
    {
        var text = call.String(1);
        var first = call.Machine.Top;
        if (offset < 0 || limit < 0 || offset > text.Length)
        {
            throw call.Error(
                offset < 0 || limit < 0
                    ? $"Invalid request to unpack with offset of {offset} and limit of {text.Length}."
                    : $"Start offset {offset} greater than input length {text.Length}."
            );
        }

        var reader = new Reader(call, text) { At = (int)offset };
        for (; limit > 0 && reader.At < text.Length; limit--)
        {
            call.Machine.Push(reader.Read());
        }

        if (wantsOffset)
        {
            call.Machine.Insert(first, reader.At == text.Length ? -1 : reader.At);
        }

        return LuaCall.Pushed;
    }

    private sealed class Reader(LuaCall call, LuaString text)
    {
        public int At { get; set; }

        public LuaValue Read()
        {
            var type = (int)ReadBits(1);
            return type switch
            {
                < 0x80 or >= 0xe0 => (sbyte)type,
                < 0x90 => ReadTable((ulong)type - 0x80, isArray: false),
                < 0xa0 => ReadTable((ulong)type - 0x90, isArray: true),
                < 0xc0 => ReadString((ulong)type - 0xa0),
                0xc0 => LuaValue.Nil,
                0xc2 or 0xc3 => type == 0xc3,
                0xca => BitConverter.UInt32BitsToSingle((uint)ReadBits(4)),
                0xcb => BitConverter.UInt64BitsToDouble(ReadBits(8)),
                >= 0xcc and <= 0xcf => ReadBits(1 << (type - 0xcc)),
                >= 0xd0 and <= 0xd3 => ReadSigned(1 << (type - 0xd0)),
                >= 0xd9 and <= 0xdb => ReadString(ReadBits(1 << (type - 0xd9))),
                >= 0xdc => ReadTable(ReadBits(2 << (type & 1)), isArray: type < 0xde),
                _ => throw call.Error("Bad data format in input."),
            };
        }

        private LuaTable ReadTable(ulong count, bool isArray)
        {
            call.Machine.Descend();
            var table = LuaTable.Of(call.Budget);
            for (var index = 1UL; index <= count; index++)
            {
                call.Machine.AssignRaw(table, isArray ? index : Read(), Read(), null);
            }

            call.Machine.Ascend();
            return table;
        }

        private LuaString ReadString(ulong length) => text.Slice(call.Budget, Skip(length), (int)length);

        private long ReadSigned(int size) => (long)ReadBits(size) << (64 - (8 * size)) >> (64 - (8 * size));

        private ulong ReadBits(int size)
        {
            call.Budget.Spend(4);
            var bits = 0UL;
            foreach (var each in text.Span.Slice(Skip((ulong)size), size))
            {
                bits = (bits << 8) | each;
            }

            return bits;
        }

        // Returns the index of the bytes that it skips.
        private int Skip(ulong length) =>
            length <= (ulong)(text.Length - At) ? (At += (int)length) - (int)length : throw call.Error("Missing bytes in input.");
    }
}
