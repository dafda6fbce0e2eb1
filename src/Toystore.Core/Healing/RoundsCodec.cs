using System.Buffers;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// The encoding of the messages that raise floors (docs/protocols/floors.md). Input may be hostile: an invalid message
/// reads as null, and a message allocates at most 256 KiB and a small multiple of its bytes.
/// </summary>
internal static class RoundsCodec
{
    private const byte HelloType = 1;
    private const byte ReportType = 2;
    private const byte BeginType = 3;
    private const byte StepType = 4;
    private const byte EndType = 5;
    private const byte VoidType = 6;
    private const byte GiveType = 8;
    private const byte StandingType = 7;
    private const byte CountType = 9;
    private const byte CountDatabasesType = 10;

    /// <summary>Writes a request.</summary>
    public static void Write(RoundsRequest request, IBufferWriter<byte> to)
    {
        var writer = new ByteWriter(to);
        switch (request)
        {
            case RoundsRequest.Hello(var isTold, var mark, var clock, var disk):
                writer.U8(HelloType);
                writer.Bool(isTold);
                writer.U64(mark.Value);
                writer.U64(clock.Value);
                Write(writer, disk);
                break;
            case RoundsRequest.Report(var goal):
                writer.U8(ReportType);
                writer.U64(goal.Value);
                break;
            case RoundsRequest.Begin(var terms) begin:
                writer.U8(begin.IsGift ? GiveType : BeginType);
                Write(writer, terms);
                break;
            case RoundsRequest.Step(var number, var question):
                writer.U8(StepType);
                writer.U64(number);
                ExchangeCodec.Write(question, to);
                break;
            case RoundsRequest.End(var number, var row, var stood):
                writer.U8(EndType);
                writer.U64(number);
                Write(writer, row);
                writer.Slots(stood);
                break;
            case RoundsRequest.AskStanding:
                writer.U8(StandingType);
                break;
            case RoundsRequest.CountKeys(var slots) { ByDatabase: var byDatabase }:
                writer.U8(byDatabase ? CountDatabasesType : CountType);
                writer.Slots(slots);
                break;
            default:
                throw new InvariantException($"an unknown request: {request}");
        }
    }

    /// <summary>Writes an answer.</summary>
    public static void Write(RoundsAnswer answer, IBufferWriter<byte> to)
    {
        var writer = new ByteWriter(to);
        switch (answer)
        {
            case RoundsAnswer.Marked(var isTold, var mark, var clock, var stamp, var disk, var memory):
                writer.U8(HelloType);
                writer.Bool(isTold);
                writer.U64(mark.Value);
                writer.U64(clock.Value);
                writer.U64(stamp);
                Write(writer, disk);
                writer.Bool(memory.HasMet);
                writer.U64(memory.Tide);
                break;
            case RoundsAnswer.Reported(var report, var isTold, var stamp):
                writer.U8(ReportType);
                writer.Bool(isTold);
                writer.U64(stamp);
                writer.Actor(report.Process);
                writer.U64(report.Mark.Value);
                writer.U64(report.Clock.Value);
                writer.Slots(report.Held);
                writer.U64(report.Drops);
                writer.U64(report.Document);
                break;
            case RoundsAnswer.Begun(var number, var stamp, var terms):
                writer.U8(BeginType);
                writer.U64(number);
                writer.U64(stamp);
                Write(writer, terms);
                break;
            case RoundsAnswer.Stepped(var inner):
                writer.U8(StepType);
                ExchangeCodec.Write(inner, to);
                break;
            case RoundsAnswer.Ended(var row, var stood):
                writer.U8(EndType);
                Write(writer, row);
                writer.Slots(stood);
                break;
            case RoundsAnswer.Standing standing:
                writer.U8(StandingType);
                Write(writer, standing);
                break;
            case RoundsAnswer.Counted(var slots, var holding, var counts):
                writer.U8(counts is [{ Databases: not null }, ..] ? CountDatabasesType : CountType);
                writer.Slots(slots);
                writer.Slots(holding);
                foreach (var count in counts)
                {
                    Write(writer, count);
                }

                break;
            case RoundsAnswer.Void:
                writer.U8(VoidType);
                break;
            default:
                throw new InvariantException($"an unknown answer: {answer}");
        }
    }

    /// <summary>Reads a request; null if the bytes are not a valid one.</summary>
    public static RoundsRequest? ReadRequest(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var type = reader.U8();
        if (type == StepType)
        {
            var number = reader.U64();
            return !reader.HasFailed && ExchangeCodec.ReadRequest(bytes[9..]) is { } question
                ? new RoundsRequest.Step(number, question)
                : null;
        }

        RoundsRequest? request = type switch
        {
            HelloType => new RoundsRequest.Hello(
                reader.Bool(),
                new HybridTime(reader.U64()),
                new HybridTime(reader.U64()),
                Disk(ref reader)
            ),
            ReportType => new RoundsRequest.Report(new HybridTime(reader.U64())),
            BeginType or GiveType => new RoundsRequest.Begin(Terms(ref reader)) { IsGift = type == GiveType },
            EndType => new RoundsRequest.End(reader.U64(), Row(ref reader), reader.Slots()),
            StandingType => RoundsRequest.AskStanding.Instance,
            CountType or CountDatabasesType => new RoundsRequest.CountKeys(reader.Slots()) { ByDatabase = type == CountDatabasesType },
            _ => null,
        };
        return reader.IsWhole ? request : null;
    }

    /// <summary>Reads an answer; null if the bytes are not a valid one.</summary>
    public static RoundsAnswer? ReadAnswer(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        var type = reader.U8();
        if (type == StepType)
        {
            return ExchangeCodec.ReadAnswer(bytes[1..]) is { } inner ? new RoundsAnswer.Stepped(inner) : null;
        }

        RoundsAnswer? answer = type switch
        {
            HelloType => new RoundsAnswer.Marked(
                reader.Bool(),
                new HybridTime(reader.U64()),
                new HybridTime(reader.U64()),
                reader.U64(),
                Disk(ref reader),
                new DiskMemory(reader.Bool(), reader.U64())
            ),
            ReportType => Reported(ref reader),
            CountType or CountDatabasesType => Counted(ref reader, type == CountDatabasesType),
            BeginType => new RoundsAnswer.Begun(reader.U64(), reader.U64(), Terms(ref reader)),
            EndType => new RoundsAnswer.Ended(Row(ref reader), reader.Slots()),
            VoidType => RoundsAnswer.Void.Instance,
            StandingType => Standing(ref reader),
            _ => null,
        };
        return reader.IsWhole ? answer : null;
    }

    private static void Write(ByteWriter writer, DiskWord disk)
    {
        writer.U64(disk.Life);
        writer.U64(disk.Tide);
        writer.Bool(disk.IsNew);
    }

    private static DiskWord Disk(ref ByteReader reader) => new(reader.U64(), reader.U64(), reader.Bool());

    private static void Write(ByteWriter writer, RoundsAnswer.Standing standing)
    {
        var (moves, absent) = standing;
        writer.U64(moves.Epoch.Lineage);
        writer.U64(moves.Epoch.Number);
        writer.U8((byte)((moves.IsEmptied ? 1 : 0) | (moves.HasRoom ? 2 : 0)));
        writer.U64((ulong)moves.BytesPerSlot);
        writer.Slots(moves.Knowing);
        writer.Slots(moves.Merged);
        writer.Count(absent.Count);
        foreach (var (member, seconds) in absent)
        {
            writer.U64(member.Value);
            writer.U32(seconds);
        }
    }

    private static RoundsAnswer.Standing Standing(ref ByteReader reader)
    {
        var epoch = new Epoch(reader.U64(), reader.U64());
        var flags = reader.U8(max: 3);
        var bytes = reader.U64();
        reader.Require(bytes <= long.MaxValue);
        var moves = new MoveStanding(epoch, reader.Slots(), reader.Slots(), (flags & 1) != 0, (flags & 2) != 0)
        {
            BytesPerSlot = (long)bytes,
        };
        var absent = new MemberAbsence[reader.Count(bytesEach: 12, Topology.MembersMax)];
        for (var i = 0; i < absent.Length; i++)
        {
            absent[i] = new MemberAbsence(new NodeId(reader.U64()), reader.U32());
            reader.Require(i == 0 || absent[i].Member.CompareTo(absent[i - 1].Member) > 0);
        }

        return new RoundsAnswer.Standing(moves, absent);
    }

    private static void Write(ByteWriter writer, SlotCount count)
    {
        writer.U32(count.Root);
        writer.U32((uint)count.Keys);
        if (count.Databases is { } databases)
        {
            writer.Count(databases.Count);
            foreach (var (database, keys, expiring, left) in databases)
            {
                writer.U8((byte)database);
                writer.Number((ulong)keys);
                writer.Number((ulong)expiring);
                writer.Number((ulong)left);
            }
        }
    }

    private static DatabaseCount[] DatabaseCounts(ref ByteReader reader) =>
        reader.Items(reader.Count(bytesEach: 4, Databases.Count), ReadDatabaseCount);

    private static DatabaseCount ReadDatabaseCount(ref ByteReader reader) =>
        new(reader.U8(max: Databases.Count - 1), reader.Number(int.MaxValue), reader.Number(int.MaxValue), reader.Number());

    private static RoundsAnswer.Counted Counted(ref ByteReader reader, bool byDatabase)
    {
        var slots = reader.Slots();
        var holding = reader.Slots();
        var counts = new SlotCount[holding.Count];
        for (var i = 0; i < counts.Length; i++)
        {
            var root = reader.U32();
            var keys = reader.U32();
            reader.Require(keys <= int.MaxValue);
            counts[i] = new SlotCount(root, (int)keys) { Databases = byDatabase ? DatabaseCounts(ref reader) : null };
        }

        for (var row = 0; row < SlotSet.RowLength; row++)
        {
            reader.Require((holding[row] & ~slots[row]) == 0);
        }

        return new RoundsAnswer.Counted(slots, holding, counts);
    }

    private static void Write(ByteWriter writer, ExchangeTerms terms)
    {
        writer.Actor(terms.Process);
        writer.U64(terms.Processes.Hash);
        writer.Slots(terms.Slots);
        Write(writer, terms.Slots, terms.Tickets);
        Write(writer, terms.Slots, terms.Floors);
        writer.Slots(terms.Knowing);
        writer.U64(terms.Document);
        terms.Positions?.Write(writer);
    }

    private static void Write(ByteWriter writer, OwnerRow row)
    {
        writer.U64(row.Processes.Hash);
        writer.Slots(row.Slots);
        Write(writer, row.Slots, row.Readings);
    }

    // Writes runs of equal readings: there are few different ones, and neighbouring slots usually share theirs.
    internal static void Write(ByteWriter writer, SlotSet slots, SlotReadings readings)
    {
        var runs = new List<(HybridTime Reading, int Length)>();
        for (var row = 0; row < SlotSet.RowLength; row++)
        {
            var left = slots[row];
            var some = readings[row];
            while (left != 0)
            {
                var run = some.RunOf(left, out var reading);
                left &= ~run;
                var length = (int)UInt128.PopCount(run);
                if (runs.Count > 0 && runs[^1].Reading == reading)
                {
                    runs[^1] = (reading, runs[^1].Length + length);
                }
                else
                {
                    runs.Add((reading, length));
                }
            }
        }

        writer.Count(runs.Count);
        foreach (var (reading, length) in runs)
        {
            writer.Count(length);
            writer.U64(reading.Value);
        }
    }

    private static RoundsAnswer.Reported Reported(ref ByteReader reader)
    {
        var isTold = reader.Bool();
        var stamp = reader.U64();
        return new RoundsAnswer.Reported(
            new MemberReport(reader.Actor(), new HybridTime(reader.U64()), new HybridTime(reader.U64()), reader.Slots(), reader.U64())
            {
                Document = reader.U64(),
            },
            isTold,
            stamp
        );
    }

    private static ExchangeTerms Terms(ref ByteReader reader)
    {
        var process = reader.Actor();
        var processes = new ProcessSet(reader.U64());
        var slots = reader.Slots();
        var tickets = Readings(ref reader, slots);
        var floors = Readings(ref reader, slots);
        var knowing = reader.Slots();
        for (var row = 0; row < SlotSet.RowLength; row++)
        {
            reader.Require((knowing[row] & ~slots[row]) == 0);
        }

        return new ExchangeTerms(process, processes, slots, tickets, floors, knowing)
        {
            Document = reader.U64(),
            Positions = reader.IsAtEnd ? null : SlotNumbers.Read(ref reader),
        };
    }

    private static OwnerRow Row(ref ByteReader reader)
    {
        var processes = new ProcessSet(reader.U64());
        var slots = reader.Slots();
        return new OwnerRow(processes, slots, Readings(ref reader, slots));
    }

    internal static SlotReadings Readings(ref ByteReader reader, SlotSet slots)
    {
        var readings = new SlotReadings();
        var left = 0;
        var runs = reader.Count(bytesEach: 9, Slot.Count);
        HybridTime? last = null;
        Span<ReadingRow.Part> room = stackalloc ReadingRow.Part[SlotSet.RowLength];
        for (var row = 0; row < SlotSet.RowLength; row++)
        {
            var builder = new ReadingRow.Builder(room);
            for (var some = slots[row]; some != 0; )
            {
                if (left == 0)
                {
                    left = runs-- > 0 ? reader.Number(Slot.Count + 1) : 0;
                    var reading = new HybridTime(reader.U64());
                    reader.Require(left > 0 && reading != last);
                    last = reading;
                }

                if (reader.HasFailed)
                {
                    return readings;
                }

                var run = ReadingRow.FirstOf(some, left);
                builder.Add(run, last!.Value);
                left -= (int)UInt128.PopCount(run);
                some &= ~run;
            }

            readings[row] = builder.ToRow();
        }

        reader.Require(left == 0 && runs == 0);
        return readings;
    }
}
