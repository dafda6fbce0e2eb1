using System.Buffers;
using System.Text;
using Toystore.Calls;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Running;

/// <summary>
/// Encodes operations and their replies, for the way between the node that a client asked and the one that runs them
/// (docs/protocols/wire.md).
/// </summary>
internal static class OperationCodec
{
    /// <summary>The size limit for the operations or replies in one frame, in bytes.</summary>
    public const int BytesMax = 100 << 20;

    private const int HeaderBytesMax = 128; // a message usually has a shorter one before its operations or replies
    private const int BytesBesideWords = 64; // of a usual batch
    private const int BytesOfOperation = 8; // beside its commands
    private const int BytesOfCommand = 16; // beside the words of a usual one
    private const int OfTransaction = 1;
    private const int OfUser = 2;
    private const int HasDatabases = 4;
    private const int WantsFootprint = 8;
    private const int IsNumbered = 16;
    private const int NeedsMain = 32;
    private const int DepthMax = Commands.Scripts.ScriptReplies.NestingMax + 100;

    /// <summary>The error in the place of a reply that does not fit into a frame.</summary>
    public static readonly Reply TooLarge = SizeErrors.Of(
        $"The reply exceeds {BytesMax >> 20} MiB, the limit between nodes; nothing was done. Ask for it in parts."
    ) with
    {
        Code = RefusalCode.OperationTooLarge,
    };

    private enum Tag : byte
    {
        Null,
        NullArray,
        Integer,
        Double,
        Boolean,
        Bulk,
        Simple,
        Error,
        Verbatim,
        Array,
        Set,
        Map,
        Pairs,
        Either,
        Needs,
        Stale, // only in answer to a node that has asked for it
        Again,
        Alone,
        Elsewhere,
        ToMain,
        DescribedError, // an error with a cause, a code or an excess
    }

    private enum ExcessKind : byte
    {
        None,
        Value,
        Limit,
    }

    /// <summary>Encodes operations. <paramref name="digests"/>: sent instead of script sources (<see cref="ScriptDigests"/>).</summary>
    public static ReadOnlyMemory<byte> Encode(
        Operation[] operations,
        Dictionary<WordList, string>? digests = null,
        Action<ByteWriter>? writeHeader = null
    )
    {
        var saved = digests?.Sum(static each => each.Key[1].Length - each.Value.Length) ?? 0;
        var bytes = new ArrayBufferWriter<byte>(
            HeaderBytesMax
                + BytesBesideWords
                + (int)operations.Sum(static operation => operation.Bytes + BytesOfOperation + (BytesOfCommand * operation.Commands.Count))
                - saved
        );
        var to = new ByteWriter(bytes);
        writeHeader?.Invoke(to);
        to.Count(operations.Length);
        foreach (var operation in operations)
        {
            Write(to, operation, digests);
        }

        WriteClients(to, operations);
        return bytes.WrittenMemory;
    }

    /// <summary>
    /// Decodes operations, as slices of the bytes; null if the bytes are malformed, or name an unknown command or script.
    /// </summary>
    public static Operation[]? DecodeOperations(ReadOnlyMemory<byte> bytes, ScriptDigests? scripts = null)
    {
        var from = new ByteReader(bytes);
        var operations = new Operation[from.Count(bytesEach: 4)];
        for (var index = 0; index < operations.Length && !from.HasFailed; index++)
        {
            operations[index] = ReadOperation(ref from, scripts);
        }

        ReadClients(ref from, operations);
        return from.IsWhole && operations.Length > 0 ? operations : null;
    }

    /// <summary>Encodes replies. A reply that is too large by itself becomes an error; the leader limits the total of the rest.</summary>
    public static ReadOnlyMemory<byte> Encode(IReadOnlyList<Reply> replies, Action<ByteWriter>? writeHeader = null)
    {
        var size = SizeBound(replies, each: 0);
        if (size > BytesMax)
        {
            replies = [.. replies.Select(static reply => SizeBound(reply) > BytesMax ? TooLarge : reply)];
            size = SizeBound(replies, each: 0);
        }

        var bytes = new ArrayBufferWriter<byte>(HeaderBytesMax + (int)size + BytesBesideWords); // growing would take thrice the memory
        var to = new ByteWriter(bytes);
        writeHeader?.Invoke(to);
        to.Count(replies.Count);
        foreach (var reply in replies)
        {
            Write(to, reply);
        }

        return bytes.WrittenMemory;
    }

    /// <summary>Decodes replies, whose strings are slices of the bytes; null if the bytes are malformed.</summary>
    public static Reply[]? DecodeReplies(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes);
        var replies = ReadReplies(ref from, depth: 0);
        return from.IsWhole ? replies : null;
    }

    /// <summary>
    /// Returns an upper bound for the length of an encoded reply, in bytes, with <paramref name="each"/> more for each item.
    /// </summary>
    public static long SizeBound(Reply reply, int each = 0) =>
        reply switch
        {
            Reply.Bulk(var bytes) => 6 + bytes.Length,
            Reply.Integer or Reply.Null => 9,
            Reply.Simple(var text) => 6 + (3L * text.Length),
            Reply.Error(var text) { Excess: var excess } => 19
                + (3L * (text.Length + (excess?.Limit?.Length ?? 0) + (excess?.Place.Length ?? 0))),
            Reply.Verbatim(var text) => 6 + (3L * text.Length),
            _ => 9 + SizeBound(ItemsOf(reply) ?? [], each),
        };

    private static long SizeBound(IReadOnlyList<Reply> items, int each)
    {
        var bytes = 0L;
        for (var index = 0; index < items.Count; index++)
        {
            bytes += each + SizeBound(items[index], each);
        }

        return bytes;
    }

    // Clients are numbered from 1, in the order of their first operations. An operation without a client has 0.
    private static void WriteClients(ByteWriter to, Operation[] operations)
    {
        var numbers = new Dictionary<ClientState, int>();
        foreach (var operation in operations)
        {
            if (operation.Client is not null)
            {
                numbers.TryAdd(operation.Client, numbers.Count + 1);
            }

            to.Count(operation.Client is null ? 0 : numbers[operation.Client]);
        }
    }

    private static void ReadClients(ref ByteReader from, Operation[] operations)
    {
        List<ClientState?> clients = [null];
        for (var index = 0; index < operations.Length && !from.HasFailed; index++)
        {
            var number = from.Number(limit: clients.Count + 1);
            if (number == clients.Count)
            {
                clients.Add(new ClientState());
            }

            operations[index].Client = clients[number];
        }
    }

    private static void Write(ByteWriter to, Operation operation, Dictionary<WordList, string>? digests)
    {
        var hasDatabases = false;
        for (var index = 0; index < operation.Commands.Count; index++)
        {
            hasDatabases |= operation.Commands[index].Database != 0;
        }

        var flags =
            (operation.IsTransaction ? OfTransaction : 0) | (operation.User is null ? 0 : OfUser) | (hasDatabases ? HasDatabases : 0);
        flags |= operation.Detour == Detour.NeedsMain ? NeedsMain : 0;
        to.U8((byte)(flags | (operation.Footprint is null ? 0 : WantsFootprint) | (operation.Try is null ? 0 : IsNumbered)));
        operation.Try?.Write(to);
        if (operation.User is { } user)
        {
            to.Ascii(user);
        }

        to.Bool(operation.IsStrict);
        to.Bool(operation.Place is not null);
        if (operation.Place is { } place)
        {
            to.U64((ulong)place.Poller);
            to.U64((ulong)place.Ticket);
        }

        to.Count(operation.Commands.Count);
        for (var index = 0; index < operation.Commands.Count; index++)
        {
            var request = operation.Commands[index];
            if (hasDatabases)
            {
                to.U8((byte)request.Database);
            }

            Write(to, request, digests?.GetValueOrDefault(request));
        }

        to.Count(operation.Watched.Count);
        foreach (var (key, version) in operation.Watched)
        {
            to.Key(key);
            to.U64((ulong)version);
        }

        to.Count(operation.Foreign.Count);
        foreach (var (key, dump) in operation.Foreign)
        {
            to.Key(key);
            Write(to, dump);
        }
    }

    private static void Write(ByteWriter to, WordList request, string? digest)
    {
        to.Count(request.Count);
        if (digest is not null)
        {
            Write(to, ScriptDigests.NameOf(request));
            Write(to, Encoding.ASCII.GetBytes(digest));
        }

        for (var word = digest is null ? 0 : 2; word < request.Count; word++)
        {
            Write(to, request.Word(word));
        }
    }

    private static Operation ReadOperation(ref ByteReader from, ScriptDigests? scripts)
    {
        var flags = from.U8(max: OfTransaction | OfUser | HasDatabases | WantsFootprint | IsNumbered | NeedsMain);
        var numbered = (flags & IsNumbered) != 0 ? CallTry.Read(ref from) : null;
        var user = (flags & OfUser) != 0 ? from.Ascii() : null;
        var isTransaction = (flags & OfTransaction) != 0;
        var isStrict = from.Bool();
        var place = from.Bool() ? new PlaceInLine((long)from.U64(), (long)from.U64()) : null;
        var commands = new WordList[from.Count(bytesEach: 2)];
        from.Require(isTransaction || commands.Length == 1);
        for (var index = 0; index < commands.Length && !from.HasFailed; index++)
        {
            var database = (flags & HasDatabases) != 0 ? from.U8(max: Databases.Count - 1) : 0;
            var words = new ReadOnlyMemory<byte>[from.Count(bytesEach: 1)];
            for (var word = 0; word < words.Length; word++)
            {
                words[word] = ReadBytes(ref from);
            }

            commands[index] = new WordList(words) { Database = database };
            from.Require(words.Length > 0 && (scripts?.TryResolve(words) ?? true) && commands[index].Command?.Takes(words.Length) == true);
        }

        var watchedCount = from.Count(bytesEach: 11);
        var watched = watchedCount > 0 ? new (Key, long)[watchedCount] : [];
        for (var index = 0; index < watched.Length; index++)
        {
            watched[index] = (from.Key(), (long)from.U64());
        }

        var foreignCount = from.Count(bytesEach: 4);
        var foreign = foreignCount > 0 ? new (Key, Reply)[foreignCount] : [];
        for (var index = 0; index < foreign.Length; index++)
        {
            foreign[index] = (from.Key(), ReadReply(ref from, depth: 0));
        }

        return new Operation(commands)
        {
            IsTransaction = isTransaction,
            IsStrict = isStrict,
            Place = place,
            User = user,
            Try = numbered,
            Detour = (flags & NeedsMain) != 0 ? Detour.NeedsMain : Detour.None,
            Watched = watched,
            Foreign = foreign,
            Footprint = (flags & WantsFootprint) != 0 ? new Footprint() : null,
        };
    }

    private static IReadOnlyList<Reply>? ItemsOf(Reply reply) =>
        reply switch
        {
            Reply.Array(var items) => items,
            Reply.Set(var items) => items,
            Reply.Map(var items) => items,
            Reply.Pairs(var items) => items,
            Reply.Either(var second, var third) => [second, third],
            Reply.Stale(var answer) => [answer],
            Reply.Needs(var keys) => [.. keys.Select(static key => new Reply.Bulk(key.Memory))],
            _ => null,
        };

    private static Tag TagOf(Reply reply) =>
        reply switch
        {
            Reply.Bulk => Tag.Bulk,
            Reply.Integer => Tag.Integer,
            Reply.Null => Tag.Null,
            Reply.NullArray => Tag.NullArray,
            Reply.Double => Tag.Double,
            Reply.Boolean => Tag.Boolean,
            Reply.Simple => Tag.Simple,
            Reply.SendAgain => Tag.Again,
            Reply.SendAlone => Tag.Alone,
            Reply.SendElsewhere => Tag.Elsewhere,
            Reply.SendToMain => Tag.ToMain,
            Reply.Error { Cause: null, Code: RefusalCode.None, Excess: null } => Tag.Error,
            Reply.Error => Tag.DescribedError,
            Reply.Verbatim => Tag.Verbatim,
            Reply.Array => Tag.Array,
            Reply.Set => Tag.Set,
            Reply.Map => Tag.Map,
            Reply.Pairs => Tag.Pairs,
            Reply.Either => Tag.Either,
            Reply.Needs => Tag.Needs,
            Reply.Stale => Tag.Stale,
            _ => throw new InvalidOperationException($"No operation is answered by a {reply.GetType()}."),
        };

    private static void Write(ByteWriter to, Reply reply)
    {
        var tag = TagOf(reply);
        to.U8((byte)tag);
        switch (reply)
        {
            case Reply.Bulk(var bytes):
                Write(to, bytes.Span);
                break;
            case Reply.Integer(var number):
                to.U64((ulong)number);
                break;
            case Reply.Double(var number):
                to.U64(BitConverter.DoubleToUInt64Bits(number));
                break;
            case Reply.Boolean(var isTrue):
                to.Bool(isTrue);
                break;
            case Reply.Error error when tag == Tag.DescribedError:
                WriteDescribed(to, error);
                break;
            case Reply.Simple or Reply.Error or Reply.Verbatim:
                WriteText(to, (reply as Reply.Simple)?.Text ?? (reply as Reply.Error)?.Text ?? ((Reply.Verbatim)reply).Text);
                break;
            case var _ when ItemsOf(reply) is { } items:
                to.Count(items.Count);
                foreach (var item in items)
                {
                    Write(to, item);
                }

                break;
            default:
                break; // the tag says it all
        }
    }

    private static void WriteDescribed(ByteWriter to, Reply.Error error)
    {
        WriteText(to, error.Text);
        to.U8((byte)(error.Cause is { } cause ? (int)cause + 1 : 0));
        to.U8((byte)error.Code);
        switch (error.Excess)
        {
            case null:
                to.U8((byte)ExcessKind.None);
                break;
            case (null, var place):
                to.U8((byte)ExcessKind.Value);
                WriteText(to, place);
                break;
            case ({ } limit, var place):
                to.U8((byte)ExcessKind.Limit);
                WriteText(to, limit);
                WriteText(to, place);
                break;
        }
    }

    private static void WriteText(ByteWriter to, string text) => Write(to, Encoding.UTF8.GetBytes(text));

    private static void Write(ByteWriter to, ReadOnlySpan<byte> bytes)
    {
        to.Count(bytes.Length);
        to.Bytes(bytes);
    }

    private static ReadOnlyMemory<byte> ReadBytes(ref ByteReader from) => from.Memory(from.Count(bytesEach: 1));

    private static string ReadText(ref ByteReader from) => Encoding.UTF8.GetString(ReadBytes(ref from).Span);

    private static Reply[] ReadReplies(ref ByteReader from, int depth)
    {
        from.Require(depth < DepthMax);
        var replies = new List<Reply>(); // not by the count: each level of a nested array could claim all bytes that are left
        for (var left = from.Count(bytesEach: 1); left > 0 && !from.HasFailed; left--)
        {
            replies.Add(ReadReply(ref from, depth + 1));
        }

        return [.. replies];
    }

    private static Reply ReadReply(ref ByteReader from, int depth) =>
        (Tag)from.U8((int)Tag.DescribedError) switch
        {
            Tag.Null => Reply.Null.Instance,
            Tag.NullArray => Reply.NullArray.Instance,
            Tag.Integer => new Reply.Integer((long)from.U64()),
            Tag.Double => new Reply.Double(BitConverter.UInt64BitsToDouble(from.U64())),
            Tag.Boolean => new Reply.Boolean(from.Bool()),
            Tag.Bulk => new Reply.Bulk(ReadBytes(ref from)),
            Tag.Simple => new Reply.Simple(ReadText(ref from)),
            Tag.Error => new Reply.Error(ReadText(ref from)),
            Tag.DescribedError => ReadDescribed(ref from),
            Tag.Verbatim => new Reply.Verbatim(ReadText(ref from)),
            Tag.Again => Reply.SendAgain.Instance,
            Tag.Alone => Reply.SendAlone.Instance,
            Tag.Elsewhere => Reply.SendElsewhere.Instance,
            Tag.ToMain => Reply.SendToMain.Instance,
            var tag => CompositeOf(tag, ReadReplies(ref from, depth)) ?? Fail(ref from),
        };

    private static Reply.Error ReadDescribed(ref ByteReader from) =>
        new(ReadText(ref from))
        {
            Cause = CauseOf(from.U8()),
            Code = Refusals.ReadCode(ref from),
            Excess = (ExcessKind)from.U8((int)ExcessKind.Limit) switch
            {
                ExcessKind.Value => new SizeExcess(Limit: null, ReadText(ref from)),
                ExcessKind.Limit => new SizeExcess(ReadText(ref from), ReadText(ref from)),
                _ => null,
            },
        };

    // A cause that a later release has added does not prove that nothing was done.
    private static ErrorCause? CauseOf(int number) =>
        number == 0 ? null
        : Enum.IsDefined((ErrorCause)(number - 1)) ? (ErrorCause)(number - 1)
        : ErrorCause.Unknown;

    private static Reply? CompositeOf(Tag tag, Reply[] items) =>
        tag switch
        {
            Tag.Array => new Reply.Array(items),
            Tag.Set => new Reply.Set(items),
            Tag.Map when items.Length % 2 == 0 => new Reply.Map(items),
            Tag.Pairs when items.Length % 2 == 0 => new Reply.Pairs(items),
            Tag.Either when items is [var second, var third] => new Reply.Either(second, third),
            Tag.Stale when items is [var answer] => new Reply.Stale(answer),
            Tag.Needs when items.Length > 0 && items.All(static item => item is Reply.Bulk { Bytes.Length: > 0 and <= Key.BytesMax }) =>
                new Reply.Needs([.. items.Select(static item => Key.From(((Reply.Bulk)item).Bytes))]),
            _ => null,
        };

    private static Reply.Null Fail(ref ByteReader from)
    {
        from.Require(false);
        return Reply.Null.Instance;
    }
}
