using System.Buffers.Binary;
using Toystore.Core.Bytes;

namespace Toystore.Core.Placement;

/// <summary>
/// Writes and reads the parts of a topology (<see cref="TopologyCodec"/>). Whether the encoding is canonical is not checked here.
/// </summary>
internal static class TopologyParts
{
    /// <summary>The shortest sequence of equal numbers that is written as a run; fewer are cheaper one by one.</summary>
    private const int RunMin = 3;

    /// <summary>The most nodes with which an owner takes one byte.</summary>
    private const int NarrowNodesMax = 256;

    public static void Endpoint(this ByteWriter writer, Endpoint? endpoint)
    {
        writer.Ascii(endpoint?.Host ?? "");
        if (endpoint is { } present)
        {
            writer.U16(present.Port);
        }
    }

    public static Endpoint? Endpoint(this ref ByteReader reader) =>
        reader.Ascii() is { Length: > 0 } host ? new Endpoint(host, reader.U16()) : null;

    /// <summary>
    /// Writes numbers in pieces. Each piece begins with a number h. If h is even, the next h / 2 numbers are the same, written once; if h
    /// is odd, (h - 1) / 2 different ones follow. The reader must know how many there are in all.
    /// </summary>
    public static void Runs(this ByteWriter writer, ReadOnlySpan<uint> numbers)
    {
        var from = 0;
        for (var at = 0; at < numbers.Length; )
        {
            var length = 1;
            while (at + length < numbers.Length && numbers[at + length] == numbers[at])
            {
                length++;
            }

            if (length >= RunMin)
            {
                writer.OneByOne(numbers[from..at]);
                writer.Number((ulong)length << 1);
                writer.Number(numbers[at]);
                from = at + length;
            }

            at += length;
        }

        writer.OneByOne(numbers[from..]);
    }

    /// <summary>Reads as many numbers as there is room for, each at most <paramref name="max"/>.</summary>
    public static void Runs(this ref ByteReader reader, Span<int> numbers, int max)
    {
        while (!numbers.IsEmpty && !reader.HasFailed)
        {
            var head = reader.Number((numbers.Length << 1) + 2);
            var length = head >> 1;
            var isRun = (head & 1) == 0;
            reader.Require(length > 0);
            for (var i = 0; i < length && !reader.HasFailed; i++)
            {
                numbers[i] = isRun && i > 0 ? numbers[0] : reader.Number(max + 1);
            }

            numbers = numbers[length..];
        }
    }

    /// <summary>
    /// Writes a table: the number of owners of each slot, in runs, and then all owners, slot after slot. An owner takes one byte if there
    /// are at most 256 nodes, otherwise two.
    /// </summary>
    public static void Table(this ByteWriter writer, OwnerTable table)
    {
        var counts = new uint[Slot.Count];
        for (var slot = 0; slot < counts.Length; slot++)
        {
            counts[slot] = (uint)table.Owners(slot).Length;
        }

        writer.Runs(counts);
        var isNarrow = table.Nodes.Length <= NarrowNodesMax;
        for (var slot = 0; slot < counts.Length; slot++)
        {
            foreach (var owner in table.Owners(slot))
            {
                if (isNarrow)
                {
                    writer.U8((byte)owner);
                }
                else
                {
                    writer.U16(owner);
                }
            }
        }
    }

    /// <summary>Writes the number of non-voters of each slot, in runs.</summary>
    public static void NonVoters(this ByteWriter writer, OwnerTable table) =>
        writer.Runs([.. Enumerable.Range(0, Slot.Count).Select(slot => (uint)table.NonVoters(slot))]);

    /// <summary>Reads the non-voters of a table. Null, and the reader has failed, if they do not fit it.</summary>
    public static OwnerTable? NonVoters(this ref ByteReader reader, OwnerTable table)
    {
        var counts = new int[Slot.Count];
        reader.Runs(counts, Quorums.CopiesMax);
        var read = table.WithNonVoters(Array.ConvertAll(counts, static count => (byte)count));
        reader.Require(read is not null);
        return read;
    }

    /// <summary>Reads a table. Null, and the reader has failed, if the bytes are not a valid table of these nodes.</summary>
    public static OwnerTable? Table(this ref ByteReader reader, NodeId[] nodes, bool isSparse)
    {
        Span<int> counts = new int[Slot.Count];
        reader.Runs(counts, Quorums.CopiesMax);
        var sizes = new byte[Slot.Count];
        var copies = 0;
        for (var slot = 0; slot < sizes.Length; slot++)
        {
            sizes[slot] = (byte)counts[slot];
            copies += counts[slot];
        }

        var isNarrow = nodes.Length <= NarrowNodesMax;
        var bytes = reader.Take(isNarrow ? copies : copies * sizeof(ushort));
        if (reader.HasFailed)
        {
            return null;
        }

        var owners = new ushort[copies];
        for (var i = 0; i < copies; i++)
        {
            owners[i] = isNarrow ? bytes[i] : BinaryPrimitives.ReadUInt16LittleEndian(bytes[(i * sizeof(ushort))..]);
        }

        reader.Require(OwnerTable.TryCreate(nodes, sizes, owners, out var table, isSparse));
        return table;
    }

    private static void OneByOne(this ByteWriter writer, ReadOnlySpan<uint> numbers)
    {
        if (!numbers.IsEmpty)
        {
            writer.Number(((ulong)numbers.Length << 1) | 1);
            foreach (var number in numbers)
            {
                writer.Number(number);
            }
        }
    }
}
