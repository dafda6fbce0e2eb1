using System.Diagnostics;
using Toystore.Core.Bytes;

namespace Toystore.Calls;

/// <summary>Writes and reads the frames of a node (docs/protocols/calls.md).</summary>
internal static class ReplyCodec
{
    private const int NestingMax = 64;

    private enum Kind : byte
    {
        Found,
        NotFound,
        Written,
        Replied,
        Failed,
        SendAlone,
        Closing,
        Updated,
    }

    private enum Item : byte
    {
        Nothing,
        Number,
        Text,
        Many,
        ConditionFailed,
        Error,
    }

    /// <summary>Writes a reply.</summary>
    public static void Write(ByteWriter to, SharedReply reply)
    {
        switch (reply)
        {
            case SharedReply.Succeeded(ReadOutcome.Found(var values, var context) found):
                to.U8((byte)Kind.Found);
                to.Count(values.Count);
                for (var index = 0; index < values.Count; index++)
                {
                    to.Value(values[index]);
                }

                to.Token(context);
                WriteMarks(to, found);
                break;
            case SharedReply.Succeeded(ReadOutcome.NotFound missing):
                to.U8((byte)Kind.NotFound);
                to.Token(missing.Context);
                WriteMarks(to, missing);
                break;
            case SharedReply.Succeeded(WriteOutcome.Done done):
                to.U8((byte)(done.Update is null ? Kind.Written : Kind.Updated));
                to.Token(done.Context);
                to.Count(done.Copies);
                to.U8((byte)done.Durability);
                to.Count(done.StandIns);
                if (done.Update is { } result)
                {
                    UpdateCodec.Write(to, result);
                }

                break;
            case SharedReply.Succeeded(CommandOutcome item):
                to.U8((byte)Kind.Replied);
                WriteItem(to, item);
                break;
            case SharedReply.Failed(var status, var headers, var problem):
                to.U8((byte)Kind.Failed);
                to.U16(status);
                to.Count(headers.Length);
                foreach (var (name, value) in headers)
                {
                    to.Text(name);
                    to.Text(value);
                }

                to.Counted(problem.Span);
                break;
            case SharedReply.SendAlone or SharedReply.Closing:
                to.U8((byte)(reply is SharedReply.Closing ? Kind.Closing : Kind.SendAlone));
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>Reads a reply, which keeps referring to the frame. Returns null if it is malformed.</summary>
    public static SharedReply? Read(ReadOnlyMemory<byte> frame)
    {
        var from = new ByteReader(frame);
        SharedReply reply = (Kind)from.U8(max: (int)Kind.Updated) switch
        {
            Kind.Failed => new SharedReply.Failed(
                from.U16(),
                from.Items(from.Count(bytesEach: 2), static (ref reader) => (reader.Text(), reader.Text())),
                from.Counted()
            ),
            Kind.SendAlone => new SharedReply.SendAlone(),
            Kind.Closing => new SharedReply.Closing(),
            var kind => new SharedReply.Succeeded(ReadOutcomeOf(kind, ref from)),
        };
        return from.IsWhole ? reply : null;
    }

    /// <summary>Writes the reply of a command, or a part of it.</summary>
    public static void WriteItem(ByteWriter to, CommandOutcome item)
    {
        switch (item)
        {
            case CommandOutcome.Nothing:
                to.U8((byte)Item.Nothing);
                break;
            case CommandOutcome.Number(var number):
                to.U8((byte)Item.Number);
                to.U64((ulong)number);
                break;
            case CommandOutcome.Text(var bytes):
                to.U8((byte)Item.Text);
                to.Counted(bytes.Span);
                break;
            case CommandOutcome.Many(var items):
                to.U8((byte)Item.Many);
                to.Count(items.Count);
                foreach (var each in items)
                {
                    WriteItem(to, each);
                }

                break;
            case CommandOutcome.ConditionFailed(var index):
                to.U8((byte)Item.ConditionFailed);
                to.Count(index);
                break;
            case CommandOutcome.Invalid(var problem):
                to.U8((byte)Item.Error);
                to.Text(problem);
                break;
            default:
                throw new UnreachableException();
        }
    }

    /// <summary>Reads the reply of a command, or a part of it.</summary>
    public static CommandOutcome ReadItem(ref ByteReader from, int nestingLeft)
    {
        var kind = (Item)from.U8(max: (int)Item.Error);
        from.Require(kind != Item.Many || nestingLeft > 0);
        return kind switch
        {
            Item.Number => new CommandOutcome.Number((long)from.U64()),
            Item.Text => new CommandOutcome.Text(from.Counted()),
            Item.Many => ReadItems(ref from, nestingLeft - 1),
            Item.ConditionFailed => new CommandOutcome.ConditionFailed(from.Number(int.MaxValue)),
            Item.Error => new CommandOutcome.Invalid(from.Text()),
            _ => new CommandOutcome.Nothing(),
        };
    }

    private static CommandOutcome.Many ReadItems(ref ByteReader from, int nestingLeft) =>
        new(from.Items(from.Count(bytesEach: 1), (ref reader) => ReadItem(ref reader, nestingLeft)));

    private static void WriteMarks(ByteWriter to, ReadOutcome outcome)
    {
        to.Count(outcome.StandIns);
        to.Bool(outcome.MayBeStale);
        to.Bool(outcome.IsLocal.Value);
    }

    private static object ReadOutcomeOf(Kind kind, ref ByteReader from) =>
        kind switch
        {
            Kind.Found => new ReadOutcome.Found(
                from.Items(from.Count(bytesEach: 4), static (ref reader) => reader.Value()),
                from.Token().GetValueOrDefault()
            )
            {
                StandIns = from.Number(int.MaxValue),
                MayBeStale = from.Bool(),
                IsLocal = new(from.Bool()),
            },
            Kind.NotFound => new ReadOutcome.NotFound(from.Token())
            {
                StandIns = from.Number(int.MaxValue),
                MayBeStale = from.Bool(),
                IsLocal = new(from.Bool()),
            },
            Kind.Written or Kind.Updated => new WriteOutcome.Done(
                from.Token().GetValueOrDefault(),
                from.Number(int.MaxValue),
                (WriteDurability)from.U8(max: (int)WriteDurability.Os)
            )
            {
                StandIns = from.Number(int.MaxValue),
                Update = kind == Kind.Updated ? UpdateCodec.ReadResult(ref from) : null,
            },
            _ => ReadItem(ref from, NestingMax),
        };
}
