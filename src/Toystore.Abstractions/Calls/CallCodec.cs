using System.Diagnostics;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Calls;

/// <summary>Writes and reads the frames of a client (docs/protocols/calls.md).</summary>
internal static class CallCodec
{
    private const int OptionsBytesMax = 400; // with a content type, an encoding and a number
    private const int ArgumentBytes = 3;

    private enum Kind : byte
    {
        Read,
        Put,
        Delete,
        OnKey,
        Command,
        Transaction,
        Update,
        Numbered, // precedes another kind
    }

    private enum Condition : byte
    {
        None,
        Absent,
        Present,
        Unchanged,
    }

    /// <summary>Returns an upper bound of the length of a call's frame.</summary>
    public static long BytesOf(SharedCall call) =>
        OptionsBytesMax
        + call switch
        {
            SharedCall.Read read => read.Key.Length,
            SharedCall.Write(var key, var value, var options) => (long)key.Length
                + (value?.Bytes ?? UpdateCodec.PayloadOf(options.Update)).Length
                + (options.Context?.Text.Length ?? 0)
                + ((options.Precondition as Precondition.Unchanged)?.Since.Text.Length ?? 0),
            SharedCall.OnKey(var command) => command.Key.Length + BytesOf(command.Name, command.Arguments),
            SharedCall.Commands(var request) => request.Commands.Sum(static command =>
                BytesOf(command.Name, command.Arguments)
                + (command.ContentType?.Length ?? 0)
                + ((command.Expected as CommandOutcome.Text)?.Bytes.Length ?? 0)
            ),
            _ => throw new UnreachableException(),
        };

    /// <summary>Writes a call whose options have been checked.</summary>
    public static void Write(ByteWriter to, SharedCall call)
    {
        if (call.Try is { } numbered)
        {
            to.U8((byte)Kind.Numbered);
            numbered.Write(to);
        }

        switch (call)
        {
            case SharedCall.Read(var key, var options):
                to.U8((byte)Kind.Read);
                to.Counted(key.Span);
                WriteQuorum(to, options.R, options.Policy, options.Timeout, options.Sloppy);
                to.Bool(options.IsNoTouch);
                break;
            case SharedCall.Write(var key, _, { Update: { } update } options):
                to.U8((byte)Kind.Update);
                to.Counted(key.Span);
                WriteOptions(to, options);
                UpdateCodec.Write(to, update);
                break;
            case SharedCall.Write(var key, var value, var options):
                to.U8((byte)(value is null ? Kind.Delete : Kind.Put));
                to.Counted(key.Span);
                if (value is { } written)
                {
                    to.Value(written);
                }

                WriteOptions(to, options);
                break;
            case SharedCall.OnKey(var command):
                to.U8((byte)Kind.OnKey);
                to.Text(command.Name);
                to.Counted(command.Key.Span);
                WriteArguments(to, command.Arguments);
                break;
            case SharedCall.Commands(var request):
                to.U8((byte)(request.IsTransaction ? Kind.Transaction : Kind.Command));
                to.U8((byte)request.Database);
                to.Count(request.Commands.Count);
                foreach (var command in request.Commands)
                {
                    WriteCommand(to, command);
                }

                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>Reads a call, which keeps referring to the frame. Returns null if it is malformed.</summary>
    public static SharedCall? Read(ReadOnlyMemory<byte> frame)
    {
        var from = new ByteReader(frame);
        var kind = (Kind)from.U8(max: (int)Kind.Numbered);
        CallTry? numbered = null;
        if (kind == Kind.Numbered)
        {
            numbered = CallTry.Read(ref from);
            kind = (Kind)from.U8(max: (int)Kind.Update);
        }

        SharedCall call = kind switch
        {
            Kind.Read => new SharedCall.Read(ReadKey(ref from), ReadReadOptions(ref from)),
            Kind.Put => new SharedCall.Write(ReadKey(ref from), from.Value(), ReadWriteOptions(ref from)) { Try = numbered },
            Kind.Delete => new SharedCall.Write(ReadKey(ref from), null, ReadWriteOptions(ref from)) { Try = numbered },
            Kind.Update => new SharedCall.Write(ReadKey(ref from), null, ReadUpdate(ref from)) { Try = numbered },
            Kind.OnKey => new SharedCall.OnKey(new(from.Text(), ReadKey(ref from), ReadArguments(ref from))) { Try = numbered },
            _ => new SharedCall.Commands(ReadRequest(ref from, isTransaction: kind == Kind.Transaction)) { Try = numbered },
        };
        return from.IsWhole ? call : null;
    }

    private static long BytesOf(string name, IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        var bytes = 3L * (name.Length + 8);
        for (var index = 0; index < arguments.Count; index++)
        {
            bytes += ArgumentBytes + arguments[index].Length;
        }

        return bytes;
    }

    private static void WriteQuorum(ByteWriter to, int? owners, ConflictPolicy? policy, TimeSpan? timeout, bool? sloppy)
    {
        to.Optional(owners);
        to.Optional((int?)policy);
        to.Optional((int?)timeout?.TotalMilliseconds);
        to.Optional(sloppy is { } isSloppy ? Convert.ToInt32(isSloppy) : null);
    }

    private static (int? Owners, ConflictPolicy? Policy, TimeSpan? Timeout, bool? Sloppy) ReadQuorum(ref ByteReader from) =>
        (
            from.Optional(),
            (ConflictPolicy?)from.Optional(max: (int)ConflictPolicy.Replace),
            from.Optional() is { } milliseconds ? TimeSpan.FromMilliseconds(milliseconds) : null,
            from.Optional(max: 1) is { } sloppy ? sloppy == 1 : null
        );

    private static ReadOptions ReadReadOptions(ref ByteReader from)
    {
        var (owners, policy, timeout, sloppy) = ReadQuorum(ref from);
        return new ReadOptions
        {
            R = owners,
            Policy = policy,
            Timeout = timeout,
            Sloppy = sloppy,
            IsNoTouch = from.Bool(),
        };
    }

    private static void WriteOptions(ByteWriter to, WriteOptions options)
    {
        WriteQuorum(to, options.W, options.Policy, options.Timeout, options.Sloppy);
        to.Optional((int?)options.Durability);
        to.Counted(options.RequestId?.ToByteArray());
        to.Token(options.Context);
        var condition = options.Precondition switch
        {
            null => Condition.None,
            Precondition.Absent => Condition.Absent,
            Precondition.Present => Condition.Present,
            _ => Condition.Unchanged,
        };
        to.U8((byte)condition);
        to.Token((options.Precondition as Precondition.Unchanged)?.Since);
    }

    private static WriteOptions ReadWriteOptions(ref ByteReader from)
    {
        var (owners, policy, timeout, sloppy) = ReadQuorum(ref from);
        var durability = (WriteDurability?)from.Optional(max: (int)WriteDurability.Os);
        var requestId = from.Counted().Span;
        var context = from.Token();
        var condition = (Condition)from.U8(max: (int)Condition.Unchanged);
        var since = from.Token();
        from.Require(requestId.Length is 0 or 16 && since.HasValue == (condition == Condition.Unchanged));
        return new WriteOptions
        {
            W = owners,
            Policy = policy,
            Timeout = timeout,
            Sloppy = sloppy,
            Durability = durability,
            RequestId = requestId.Length == 16 ? new Guid(requestId) : null,
            Context = context ?? since,
            Precondition = condition switch
            {
                Condition.None => null,
                Condition.Absent => new Precondition.Absent(),
                Condition.Present => new Precondition.Present(),
                _ => new Precondition.Unchanged(since.GetValueOrDefault()),
            },
        };
    }

    private static WriteOptions ReadUpdate(ref ByteReader from) => ReadWriteOptions(ref from) with { Update = UpdateCodec.Read(ref from) };

    private static void WriteArguments(ByteWriter to, IReadOnlyList<ReadOnlyMemory<byte>> arguments)
    {
        to.Count(arguments.Count);
        for (var index = 0; index < arguments.Count; index++)
        {
            to.Counted(arguments[index].Span);
        }
    }

    private static ReadOnlyMemory<byte>[] ReadArguments(ref ByteReader from) =>
        from.Items(from.Count(bytesEach: 1), static (ref reader) => reader.Counted());

    private static void WriteCommand(ByteWriter to, ToystoreCommand command)
    {
        to.Text(command.Name);
        WriteArguments(to, command.Arguments);
        to.Ascii(command.ContentType ?? "");
        to.Bool(command.Expected is not null);
        if (command.Expected is { } expected)
        {
            ReplyCodec.WriteItem(to, expected);
        }
    }

    private static CommandRequest ReadRequest(ref ByteReader from, bool isTransaction)
    {
        var database = from.U8(max: Databases.Count - 1);
        var commands = from.Items(from.Count(bytesEach: 4), static (ref reader) =>
            new ToystoreCommand(reader.Text(), ReadArguments(ref reader))
            {
                ContentType = reader.Ascii() is { Length: > 0 } type ? type : null,
                Expected = reader.Bool() ? ReplyCodec.ReadItem(ref reader, nestingLeft: 0) : null,
            }
        );
        return new CommandRequest(commands) { IsTransaction = isTransaction, Database = database };
    }

    private static Key ReadKey(ref ByteReader from)
    {
        from.Require(Key.TryCreate(from.Counted(), out var key));
        return key;
    }
}
