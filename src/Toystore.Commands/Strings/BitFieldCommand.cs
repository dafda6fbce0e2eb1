using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary><c>BITFIELD</c> and <c>BITFIELD_RO</c>: whole numbers of 1 to 64 bits at any offset of a string, highest bit first.</summary>
internal static class BitFieldCommand
{
    private enum Verb
    {
        Get,
        Set,
        Increment,
    }

    private enum Overflow
    {
        Wrap,
        Saturate,
        Fail,
    }

    public static IEnumerable<StoreCommand> All =>
        [
            Merges("bitfield", -2, static (keys, request) => Run(keys, request, mayWrite: true)) with
            {
                Events = EventRule.Named("setbit"),
                MayGrow = true,
                IsAtomic = Writes,
                OnlyReads = static request => !Writes(request),
                PadsTo = Tolerant(static request => EndOfWrites(Read(request)) / 8, ifInvalid: 0L),
            },
            Reads("bitfield_ro", -2, static (keys, request) => Run(keys, request, mayWrite: false)),
        ];

    private static bool Writes(Words request) =>
        Enumerable.Range(2, request.Count - 2).Any(index => request.Is(index, "SET"u8) || request.Is(index, "INCRBY"u8));

    private static long EndOfWrites(List<Operation> operations) =>
        operations.Select(static each => each.Verb == Verb.Get ? 0 : each.Field.End).DefaultIfEmpty().Max();

    private static Reply Run(Keyspace keys, Words request, bool mayWrite)
    {
        var operations = Read(request);
        var bits = EndOfWrites(operations);
        if (bits > 0 && !mayWrite)
        {
            return new Reply.Error("ERR BITFIELD_RO only supports the GET subcommand");
        }

        var old = keys.Bytes(request.Key(1));
        if (bits == 0)
        {
            return Reply.Of(operations.Select(each => Reply.Of(each.Field.Read(old.Span))));
        }

        // The string grows to the last field that is written, even if that write fails.
        var bytes = BitCommands.Grown(keys, old.Span, bits);
        var reply = Reply.Of(operations.Select(each => Apply(each, bytes)));
        keys.RewriteIfChanged(request.Key(1), bytes);
        return reply;
    }

    private static List<Operation> Read(Words request)
    {
        var operations = new List<Operation>();
        var overflow = Overflow.Wrap;
        for (var index = 2; index < request.Count; index++)
        {
            var word = request.Text(index).ToUpperInvariant();
            var following = request.Count - index - 1;
            switch (word)
            {
                case "GET" when following >= 2:
                    operations.Add(new Operation(Verb.Get, Field.At(request, index + 1), 0, overflow));
                    index += 2;
                    break;
                case "SET" or "INCRBY" when following >= 3:
                    var verb = word == "SET" ? Verb.Set : Verb.Increment;
                    operations.Add(new Operation(verb, Field.At(request, index + 1), request.Integer(index + 3), overflow));
                    index += 3;
                    break;
                case "OVERFLOW" when following >= 1:
                    overflow = request.Text(++index).ToUpperInvariant() switch
                    {
                        "WRAP" => Overflow.Wrap,
                        "SAT" => Overflow.Saturate,
                        "FAIL" => Overflow.Fail,
                        _ => throw new CommandException("ERR Invalid OVERFLOW type specified"),
                    };
                    break;
                default:
                    throw new CommandException(Errors.Syntax);
            }
        }

        return operations;
    }

    private static Reply Apply(Operation operation, byte[] bytes)
    {
        var (verb, field, number, overflow) = operation;
        var old = field.Read(bytes);
        if (verb == Verb.Get)
        {
            return Reply.Of(old);
        }

        // Redis takes a negative number that is set in an unsigned field for a very large one.
        var wanted =
            verb == Verb.Increment ? (Int128)old + number
            : field.IsSigned ? number
            : (Int128)(ulong)number;
        var nearest = Int128.Clamp(wanted, field.Least, field.Most);
        if (nearest != wanted && overflow == Overflow.Fail)
        {
            return Reply.Null.Instance;
        }

        field.Write(bytes, (long)(overflow == Overflow.Wrap ? wanted : nearest));
        return Reply.Of(verb == Verb.Set ? old : field.Read(bytes));
    }

    private readonly record struct Operation(Verb Verb, Field Field, long Number, Overflow Overflow);

    /// <summary>The place and the type of a number. A signed one is in two's complement.</summary>
    private readonly record struct Field(long Offset, int Bits, bool IsSigned)
    {
        public long End => Offset + Bits;

        public long Least => IsSigned ? -1L << (Bits - 1) : 0;

        public long Most => ~(-1L << (IsSigned ? Bits - 1 : Bits));

        // Reads a type such as i16, and after it an offset, which counts fields of that type if it begins with #.
        public static Field At(Words request, int index)
        {
            var isSigned = request.Word(index) is [(byte)'i', ..];
            if (
                request.Word(index) is not [(byte)'i' or (byte)'u', .. var digits]
                || !Arguments.TryInteger(digits, out var bits)
                || bits < 1
                || bits > (isSigned ? 64 : 63)
            )
            {
                throw new CommandException(
                    "ERR Invalid bitfield type. Use something like i16 u8. Note that u64 is not supported but i64 is."
                );
            }

            var offset = request.Word(index + 1);
            return new Field(
                offset is [(byte)'#', .. var fields] ? BitCommands.OffsetOf(fields, (int)bits) : BitCommands.OffsetOf(offset),
                (int)bits,
                isSigned
            );
        }

        public long Read(ReadOnlySpan<byte> bytes)
        {
            var number = IsSigned && BitCommands.IsSet(bytes, Offset) ? -1L : 0;
            for (var at = Offset; at < End; at++)
            {
                number = (number << 1) | (BitCommands.IsSet(bytes, at) ? 1L : 0);
            }

            return number;
        }

        // Writes the lowest bits of a number, which wraps one that does not fit.
        public void Write(Span<byte> bytes, long number)
        {
            for (var at = End - 1; at >= Offset; at--, number >>= 1)
            {
                BitCommands.Write(bytes, at, (number & 1) != 0);
            }
        }
    }
}
