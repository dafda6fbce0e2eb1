using System.Buffers;
using System.Diagnostics;
using Toystore.Core.Bytes;

namespace Toystore.Calls;

/// <summary>Encodes an <see cref="Update"/> and its result, for the way from the client to a node, and on to the leader.</summary>
internal static class UpdateCodec
{
    /// <summary>The query parameter that makes the body of a <c>PUT</c> an update. The answer's body is then its result.</summary>
    public const string Parameter = "update";

    private const int BytesBesideValue = 400; // with a content type and an encoding
    private const int ScaleMax = 28;

    private enum Kind : byte
    {
        Add,
        AddFraction,
        Append,
        Overwrite,
        Swap,
        Expire,
    }

    /// <summary>Returns the bytes that an update carries.</summary>
    public static ReadOnlyMemory<byte> PayloadOf(Update? update) =>
        update switch
        {
            Update.Append(var bytes) => bytes,
            Update.Overwrite(_, var bytes) => bytes,
            Update.Swap { By: { } by } => by.Bytes,
            _ => default,
        };

    /// <summary>Returns an upper bound for the length of an encoded update or result with so many bytes.</summary>
    public static int SizeBound(int payloadBytes) => (int)Math.Min((long)BytesBesideValue + payloadBytes, Array.MaxLength);

    /// <summary>Returns an update as the body of a request.</summary>
    public static ReadOnlyMemory<byte> BodyOf(Update update)
    {
        var bytes = new ArrayBufferWriter<byte>(SizeBound(PayloadOf(update).Length));
        Write(new ByteWriter(bytes), update);
        return bytes.WrittenMemory;
    }

    /// <summary>Returns a result as the body of an answer.</summary>
    public static ReadOnlyMemory<byte> BodyOf(UpdateResult result)
    {
        var bytes = new ArrayBufferWriter<byte>(SizeBound(result.Value?.Bytes.Length ?? 0));
        Write(new ByteWriter(bytes), result);
        return bytes.WrittenMemory;
    }

    /// <summary>Returns the update in the body of a request; null if that is malformed.</summary>
    public static Update? UpdateIn(ReadOnlyMemory<byte> body)
    {
        var from = new ByteReader(body);
        var update = Read(ref from);
        return from.IsWhole ? update : null;
    }

    /// <summary>Returns the result in the body of an answer; null if that is malformed.</summary>
    public static UpdateResult? ResultIn(ReadOnlyMemory<byte> body)
    {
        var from = new ByteReader(body);
        var result = ReadResult(ref from);
        return from.IsWhole ? result : null;
    }

    /// <summary>Writes an update.</summary>
    public static void Write(ByteWriter to, Update update)
    {
        switch (update)
        {
            case Update.Add(var amount):
                to.U8((byte)Kind.Add);
                to.U64((ulong)amount);
                break;
            case Update.AddFraction(var amount):
                to.U8((byte)Kind.AddFraction);
                WriteFraction(to, amount);
                break;
            case Update.Append(var bytes):
                to.U8((byte)Kind.Append);
                to.Counted(bytes.Span);
                break;
            case Update.Overwrite(var offset, var bytes):
                to.U8((byte)Kind.Overwrite);
                to.U32((uint)offset);
                to.Counted(bytes.Span);
                break;
            case Update.Swap(var by) swap:
                to.U8((byte)Kind.Swap);
                WriteValue(to, by);
                to.Bool(swap.KeepsExpiry);
                break;
            case Update.Expire(var at) expire:
                to.U8((byte)Kind.Expire);
                to.Moment(at);
                to.U8((byte)expire.Rule);
                to.Bool(expire.OmitsValue);
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>Reads an update. Its bytes are copies, since they may be stored.</summary>
    public static Update Read(ref ByteReader from) =>
        (Kind)from.U8(max: (int)Kind.Expire) switch
        {
            Kind.Add => new Update.Add((long)from.U64()),
            Kind.AddFraction => new Update.AddFraction(ReadFraction(ref from)),
            Kind.Append => new Update.Append(ReadBytes(ref from)),
            Kind.Overwrite => new Update.Overwrite(ReadOffset(ref from), ReadBytes(ref from)),
            Kind.Swap => new Update.Swap(ReadValue(ref from)) { KeepsExpiry = from.Bool() },
            _ => new Update.Expire(from.OptionalMoment())
            {
                Rule = (ExpireRule)from.U8(max: (int)ExpireRule.IfEverAndSooner),
                OmitsValue = from.Bool(),
            },
        };

    /// <summary>Writes the result of an update.</summary>
    public static void Write(ByteWriter to, UpdateResult result)
    {
        to.Bool(result.IsChanged);
        WriteValue(to, result.Value);
        to.U32((uint)result.Length);
    }

    /// <summary>Reads the result of an update.</summary>
    public static UpdateResult ReadResult(ref ByteReader from) => new(from.Bool(), ReadValue(ref from), (int)from.U32());

    private static void WriteFraction(ByteWriter to, decimal amount)
    {
        foreach (var part in decimal.GetBits(amount).AsSpan(0, 3))
        {
            to.U32((uint)part);
        }

        to.Bool(decimal.IsNegative(amount));
        to.U8(amount.Scale);
    }

    private static decimal ReadFraction(ref ByteReader from)
    {
        var low = (int)from.U32();
        var middle = (int)from.U32();
        var high = (int)from.U32();
        var isNegative = from.Bool();
        var scale = from.U8(max: ScaleMax);
        return from.HasFailed ? 0 : new decimal(low, middle, high, isNegative, scale);
    }

    // An application that hosts a node may give a value any text as its content type.
    private static void WriteValue(ByteWriter to, Value? value)
    {
        to.Bool(value is not null);
        if (value is { } there)
        {
            to.Counted(there.Bytes.Span);
            WriteText(to, there.ContentType);
            to.Moment(there.ExpiresAt);
            WriteText(to, there.ContentEncoding);
        }
    }

    private static Value? ReadValue(ref ByteReader from) =>
        from.Bool()
            ? new Value(ReadBytes(ref from), ReadText(ref from), from.OptionalMoment()) { ContentEncoding = ReadText(ref from) }
            : default(Value?);

    private static void WriteText(ByteWriter to, string? text)
    {
        to.Bool(text is not null);
        if (text is not null)
        {
            to.Text(text);
        }
    }

    private static string? ReadText(ref ByteReader from) => from.Bool() ? from.Text() : null;

    private static byte[] ReadBytes(ref ByteReader from) => from.Take(from.Count(bytesEach: 1)).ToArray();

    private static int ReadOffset(ref ByteReader from)
    {
        var offset = (int)from.U32();
        from.Require(offset >= 0);
        return offset;
    }
}
