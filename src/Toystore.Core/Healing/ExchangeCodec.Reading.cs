using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

internal static partial class ExchangeCodec
{
    private const int LeavesLimit = 1 << TreeShape.DepthMax;

    /// <summary>Reads a request; null if the bytes are not a valid one.</summary>
    public static ExchangeRequest? ReadRequest(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        ExchangeRequest? request = reader.U8() switch
        {
            RowsType => new ExchangeRequest.Rows(new HybridTime(reader.U64()), Rows(ref reader)),
            SlotsType => new ExchangeRequest.Slots(reader.U64(), RowRoots(ref reader)),
            LeavesType => new ExchangeRequest.Leaves(reader.U64(), reader.Items(reader.Count(bytesEach: 6), ReadLeaves)),
            ListsType => new ExchangeRequest.Lists(reader.U64(), reader.Items(reader.Count(bytesEach: 4), ReadLists)),
            RecordsType => new ExchangeRequest.Records(reader.Records(), reader.Items(reader.Count(bytesEach: 6), ReadWanted)),
            FinishedType => new ExchangeRequest.Finished(new HybridTime(reader.U64()), reader.Slots()),
            _ => null,
        };
        return reader.IsWhole ? request : null;
    }

    /// <summary>Reads an answer; null if the bytes are not a valid one.</summary>
    public static ExchangeAnswer? ReadAnswer(ReadOnlyMemory<byte> bytes)
    {
        var reader = new ByteReader(bytes);
        ExchangeAnswer? answer = reader.U8() switch
        {
            RowsType => new ExchangeAnswer.Rows(new HybridTime(reader.U64()), reader.U128()),
            SlotsType => new ExchangeAnswer.Slots(reader.Items(reader.RowCount(bytesEach: 9), ReadRootsAnswer)),
            LeavesType => new ExchangeAnswer.Leaves(reader.Items(reader.Count(bytesEach: 1), ReadLeavesAnswer)),
            ListsType => new ExchangeAnswer.Lists(SlotListsAnswers(ref reader)),
            RecordsType => new ExchangeAnswer.Records(
                reader.Items(reader.Count(bytesEach: 1), ReadPushAnswer),
                reader.Items(reader.Count(bytesEach: 1), ReadWantedAnswer)
            ),
            FinishedType => ExchangeAnswer.Finished.Instance,
            _ => null,
        };
        return reader.IsWhole ? answer : null;
    }

    private static RowHash[] Rows(ref ByteReader reader)
    {
        var items = new RowHash[reader.RowCount(bytesEach: 9)];
        for (var i = 0; i < items.Length && !reader.HasFailed; i++)
        {
            var (row, slots) = reader.Row(above: i == 0 ? -1 : items[i - 1].Row);
            items[i] = new RowHash(row, slots, reader.U64());
        }

        return items;
    }

    private static RowRoots[] RowRoots(ref ByteReader reader)
    {
        var items = new RowRoots[reader.RowCount(bytesEach: 4)];
        for (var i = 0; i < items.Length && !reader.HasFailed; i++)
        {
            var (row, slots) = reader.Row(above: i == 0 ? -1 : items[i - 1].Row);
            items[i] = new RowRoots(row, slots, reader.Items(reader.HasFailed ? 0 : (int)UInt128.PopCount(slots), ReadShortHash));
        }

        return items;
    }

    private static RowRootsAnswer ReadRootsAnswer(ref ByteReader reader)
    {
        var has = reader.U8(max: 3);
        var differing = (has & 1) != 0 ? reader.U128() : 0;
        var unavailable = (has & 2) != 0 ? reader.U128() : 0;
        reader.Require((differing != 0) == ((has & 1) != 0) && (unavailable != 0) == ((has & 2) != 0) && (differing & unavailable) == 0);
        var sum = reader.U64();
        var depths = reader.HasFailed ? [] : reader.Take((int)UInt128.PopCount(differing)).ToArray();
        reader.Require(!depths.AsSpan().ContainsAnyExceptInRange((byte)0, (byte)TreeShape.DepthMax));
        return new RowRootsAnswer(differing, unavailable, sum, depths);
    }

    private static SlotLeaves ReadLeaves(ref ByteReader reader)
    {
        var slot = ReadSlot(ref reader);
        var depth = reader.U8(TreeShape.DepthMax);
        var selected = new ushort[reader.Count(bytesEach: 4)];
        for (var l = 0; l < selected.Length; l++)
        {
            selected[l] = reader.U16();
            reader.Require(selected[l] < 1 << depth && (l == 0 || selected[l] > selected[l - 1]));
        }

        return new SlotLeaves(
            slot,
            depth,
            selected.Length > 0 ? selected : null,
            reader.U16s(selected.Length > 0 ? selected.Length : 1 << depth)
        );
    }

    private static SlotLeavesAnswer ReadLeavesAnswer(ref ByteReader reader)
    {
        var length = reader.Number((LeavesLimit / 8) + 1);
        return length == 0 ? default : new SlotLeavesAnswer(reader.Take(length).ToArray(), reader.U64());
    }

    private static SlotLists ReadLists(ref ByteReader reader)
    {
        var slot = ReadSlot(ref reader);
        var depth = reader.U8(TreeShape.DepthMax);
        var leaves = new LeafList[reader.Count(bytesEach: 2)];
        for (var l = 0; l < leaves.Length && !reader.HasFailed; l++)
        {
            var leaf = (ushort)reader.Number(1 << depth);
            reader.Require(l == 0 || leaf > leaves[l - 1].Leaf);
            leaves[l] = new LeafList(leaf, reader.Items(reader.Count(bytesEach: 3, max: ushort.MaxValue), ReadShortHash));
        }

        return new SlotLists(slot, depth, leaves);
    }

    private static SlotListsAnswer[] SlotListsAnswers(ref ByteReader reader)
    {
        var actors = reader.Items(reader.Count(bytesEach: 16), static (ref ByteReader item) => item.Actor());
        var met = 0;
        var items = new SlotListsAnswer[reader.Count(bytesEach: 1)];
        for (var i = 0; i < items.Length && !reader.HasFailed; i++)
        {
            if (reader.U8(max: 1) == 0)
            {
                continue;
            }

            var sum = reader.U64();
            var leaves = new LeafAnswer[reader.Count(bytesEach: 2)];
            for (var l = 0; l < leaves.Length && !reader.HasFailed; l++)
            {
                leaves[l] = LeafAnswer(ref reader, actors, ref met);
            }

            items[i] = new SlotListsAnswer(leaves, sum);
        }

        reader.Require(met == actors.Length && actors.Distinct().Count() == actors.Length);
        return items;
    }

    private static LeafAnswer LeafAnswer(ref ByteReader reader, ActorId[] actors, ref int met)
    {
        var lacking = new ushort[reader.Count(bytesEach: 1)];
        for (var i = 0; i < lacking.Length; i++)
        {
            lacking[i] = (ushort)reader.Number(ushort.MaxValue);
            reader.Require(i == 0 || lacking[i] > lacking[i - 1]);
        }

        var others = new Headline[reader.Count(bytesEach: 13)];
        for (var i = 0; i < others.Length && !reader.HasFailed; i++)
        {
            var key = new KeyPrefix(reader.U32());
            var actor = reader.Number(Math.Min(actors.Length, met + 1));
            met = Math.Max(met, reader.HasFailed ? 0 : actor + 1);
            others[i] = new Headline(key, new Dot(reader.HasFailed ? default : actors[actor], new HybridTime(reader.U64())));
        }

        return new LeafAnswer(lacking, others);
    }

    private static WantedRecords ReadWanted(ref ByteReader reader) => new(ReadSlot(ref reader), new KeyPrefix(reader.U32()));

    private static PushAnswer ReadPushAnswer(ref ByteReader reader)
    {
        var outcome = (PushOutcome)reader.U8((int)PushOutcome.NotStored);
        return new PushAnswer(outcome, outcome == PushOutcome.Other ? reader.Container() : null);
    }

    private static WantedAnswer ReadWantedAnswer(ref ByteReader reader) => reader.Bool() ? new WantedAnswer(reader.Records()) : default;

    private static uint ReadShortHash(ref ByteReader reader) => reader.U24();

    private static Slot ReadSlot(ref ByteReader reader)
    {
        var slot = reader.U16();
        reader.Require(slot < Slot.Count);
        return new Slot(slot);
    }
}
