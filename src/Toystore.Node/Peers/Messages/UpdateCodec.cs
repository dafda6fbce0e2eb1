using Toystore.Core.Bytes;

namespace Toystore.Node.Peers.Messages;

/// <summary>
/// Encodes an <see cref="Update"/> and its result, for the way between the node that a client asked and the owner that applies it.
/// </summary>
internal static class UpdateCodec
{
    private const byte Add = 0;
    private const byte AddFraction = 1;
    private const byte Append = 2;
    private const byte Overwrite = 3;
    private const byte Swap = 4;
    private const byte Expire = 5;

    public static void Write(FrameWriter to, Update update)
    {
        switch (update)
        {
            case Update.Add(var amount):
                to.U8(Add);
                to.I64(amount);
                break;
            case Update.AddFraction(var amount):
                to.U8(AddFraction);
                Span<int> parts = stackalloc int[4];
                decimal.GetBits(amount, parts);
                foreach (var part in parts)
                {
                    to.I32(part);
                }

                break;
            case Update.Append(var bytes):
                to.U8(Append);
                to.Bytes(bytes.Span);
                break;
            case Update.Overwrite(var offset, var bytes):
                to.U8(Overwrite);
                to.I32(offset);
                to.Bytes(bytes.Span);
                break;
            case Update.Swap(var by) swap:
                to.U8(Swap);
                to.Bool(swap.KeepsExpiry);
                OutcomeCodec.WriteOptionalValue(to, by);
                break;
            case Update.Expire(var at) expire:
                to.U8(Expire);
                to.U8((byte)expire.Rule);
                to.Bool(at is not null);
                to.I64(at?.ToUnixTimeMilliseconds() ?? 0);
                break;
            default:
                throw new InvalidOperationException($"No update is called {update.GetType()}.");
        }
    }

    public static Update? Read(ref ByteReader from)
    {
        switch (from.U8())
        {
            case Add:
                return new Update.Add(from.I64());
            case AddFraction:
                return Fraction(from.I32(), from.I32(), from.I32(), from.I32(), ref from);
            case Append:
                return new Update.Append(from.Bytes());
            case Overwrite:
                var offset = from.I32();
                return offset >= 0 ? new Update.Overwrite(offset, from.Bytes()) : from.Fail<Update>();
            case Swap:
                var keeps = from.Bool();
                return new Update.Swap(OutcomeCodec.OptionalValue(ref from)) { KeepsExpiry = keeps };
            case Expire:
                var rule = (ExpireRule)from.U8((int)ExpireRule.IfEverAndSooner);
                var isEver = from.Bool();
                var moment = from.Moment();
                return new Update.Expire(isEver ? moment : null) { Rule = rule };
            default:
                return from.Fail<Update>();
        }
    }

    public static void Write(FrameWriter to, UpdateResult result)
    {
        to.Bool(result.IsChanged);
        to.I32(result.Length);
        OutcomeCodec.WriteOptionalValue(to, result.Value);
    }

    public static UpdateResult Result(ref ByteReader from)
    {
        var isChanged = from.Bool();
        var length = from.I32();
        return new UpdateResult(isChanged, OutcomeCodec.OptionalValue(ref from), length);
    }

    /// <summary>Returns an upper bound for the encoded size of an update, in bytes.</summary>
    public static long SizeBound(Update update) =>
        32
        + update switch
        {
            Update.Append(var bytes) => bytes.Length,
            Update.Overwrite(_, var bytes) => bytes.Length,
            Update.Swap { By: { } by } => OutcomeCodec.SizeBound(by),
            _ => 0,
        };

    private static Update.AddFraction? Fraction(int low, int middle, int high, int flags, ref ByteReader from)
    {
        const int Scale = 0xFF << 16;
        const int Sign = int.MinValue;
        return (flags & ~(Scale | Sign)) != 0 || (flags & Scale) >> 16 > 28
            ? from.Fail<Update.AddFraction>()
            : new Update.AddFraction(new decimal(low, middle, high, flags < 0, (byte)(flags >> 16)));
    }
}
