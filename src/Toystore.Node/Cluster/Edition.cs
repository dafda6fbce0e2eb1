using System.Buffers.Binary;
using System.Text;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;

namespace Toystore.Node.Cluster;

/// <summary>The history entry of one decree, for operators.</summary>
/// <param name="Epoch">The epoch of the decree.</param>
/// <param name="By">The node that proposed the decree.</param>
/// <param name="At">The time of the proposal by that node's clock, in whole milliseconds.</param>
/// <param name="What">The change in words: at most <see cref="WhatBytesMax"/> bytes of UTF-8.</param>
internal sealed record TopologyNote(Epoch Epoch, NodeId By, DateTimeOffset At, string What)
{
    /// <summary>The maximum length of the text, in bytes.</summary>
    public const int WhatBytesMax = 400;

    /// <summary>
    /// True if the decree only carried on an earlier decision: slots moved a step. The history keeps only the last of several such entries
    /// in a row, so that hundreds of them do not push out the decisions of operators.
    /// </summary>
    public bool IsProgress { get; init; }
}

/// <summary>
/// The value of a <em>decree</em>, which is one decision of the acceptors on the next topology. It contains the topology, and the history
/// of the last hundred decrees. A node that learns one decree has the history of all, including those that it never received.
/// </summary>
/// <remarks>
/// Layout, little-endian: u8 version 1; u64 options; u8 number of notes; the notes, oldest first, each u64 lineage, u64 number, u64 node,
/// i64 ms since 1970, u16 length (plus 32768 if it is progress) and UTF-8 text; then the topology (<see cref="TopologyCodec"/>). The
/// topology has the epoch of the decree that contains it.
/// </remarks>
/// <param name="Topology">The topology.</param>
/// <param name="Options">The fingerprint of the members' options when these were last put in force. While the options stay the same they
/// are ignored, and later changes of the topology hold.</param>
/// <param name="Notes">The history, oldest first.</param>
internal sealed record Edition(Topology Topology, ulong Options, IReadOnlyList<TopologyNote> Notes)
{
    /// <summary>The maximum number of notes.</summary>
    public const int NotesMax = 100;

    private const byte Version = 1;
    private const int HeadBytes = 10;
    private const int NoteBytesMin = 34;
    private const ushort ProgressBit = 0x8000;

    /// <summary>Encodes the edition as the value of a decree.</summary>
    public byte[] Encode()
    {
        var texts = Notes.Select(note => Encoding.UTF8.GetBytes(note.What)).ToArray();
        var document = TopologyCodec.Encode(Topology);
        var bytes = new byte[HeadBytes + (NoteBytesMin * Notes.Count) + texts.Sum(text => text.Length) + document.Length];
        bytes[0] = Version;
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(1), Options);
        bytes[HeadBytes - 1] = (byte)Notes.Count;
        var to = bytes.AsSpan(HeadBytes);
        for (var i = 0; i < Notes.Count; i++)
        {
            var (epoch, by, at, _) = Notes[i];
            BinaryPrimitives.WriteUInt64LittleEndian(to, epoch.Lineage);
            BinaryPrimitives.WriteUInt64LittleEndian(to[8..], epoch.Number);
            BinaryPrimitives.WriteUInt64LittleEndian(to[16..], by.Value);
            BinaryPrimitives.WriteInt64LittleEndian(to[24..], at.ToUnixTimeMilliseconds());
            BinaryPrimitives.WriteUInt16LittleEndian(to[32..], (ushort)(texts[i].Length | (Notes[i].IsProgress ? ProgressBit : 0)));
            texts[i].CopyTo(to[NoteBytesMin..]);
            to = to[(NoteBytesMin + texts[i].Length)..];
        }

        document.CopyTo(to);
        return bytes;
    }

    /// <summary>
    /// Decodes the value of a decree. Returns null if it is invalid or its topology has another epoch than the decree. Reuses
    /// <paramref name="known"/> if the encoded topology equals <paramref name="knownDocument"/>, since decoding a topology costs some
    /// milliseconds.
    /// </summary>
    public static Edition? Of(Decree decree, Topology known, ReadOnlySpan<byte> knownDocument)
    {
        var from = decree.Value.Span;
        if (from.Length < HeadBytes || from[0] != Version || from[HeadBytes - 1] > NotesMax)
        {
            return null;
        }

        var options = BinaryPrimitives.ReadUInt64LittleEndian(from[1..]);
        var notes = new TopologyNote[from[HeadBytes - 1]];
        from = from[HeadBytes..];
        for (var i = 0; i < notes.Length; i++)
        {
            var lengthAndBit = from.Length < NoteBytesMin ? ushort.MaxValue : BinaryPrimitives.ReadUInt16LittleEndian(from[32..]);
            var length = lengthAndBit & ~ProgressBit;
            if (length > TopologyNote.WhatBytesMax || from.Length < NoteBytesMin + length)
            {
                return null;
            }

            var at = BinaryPrimitives.ReadInt64LittleEndian(from[24..]);
            if (at < DateTimeOffset.MinValue.ToUnixTimeMilliseconds() || at > DateTimeOffset.MaxValue.ToUnixTimeMilliseconds())
            {
                return null;
            }

            notes[i] = new TopologyNote(
                new Epoch(BinaryPrimitives.ReadUInt64LittleEndian(from), BinaryPrimitives.ReadUInt64LittleEndian(from[8..])),
                new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(from[16..])),
                DateTimeOffset.FromUnixTimeMilliseconds(at),
                Encoding.UTF8.GetString(from.Slice(NoteBytesMin, length))
            )
            {
                IsProgress = (lengthAndBit & ProgressBit) != 0,
            };
            from = from[(NoteBytesMin + length)..];
        }

        var topology =
            from.SequenceEqual(knownDocument) ? known
            : TopologyCodec.TryDecode(from, out var read) ? read
            : null;
        return topology?.Epoch == decree.Epoch ? new Edition(topology, options, notes) : null;
    }

    /// <summary>Creates the first edition of a cluster that is founded at a level.</summary>
    public static Edition First(Topology topology, NodeId by, DateTimeOffset at, string what, int level = ClusterLevel.First) =>
        new(
            level == ClusterLevel.First ? topology : topology.FoundedAt(level),
            topology.Fingerprint,
            [new TopologyNote(topology.Epoch, by, at, Truncate(what))]
        );

    /// <summary>
    /// Creates the edition that follows this one under <paramref name="epoch"/>. <paramref name="isProgress"/>: see
    /// <see cref="TopologyNote.IsProgress"/>.
    /// </summary>
    public Edition Next(Topology topology, Epoch epoch, NodeId by, DateTimeOffset at, string what, bool isProgress = false)
    {
        var before = isProgress && Notes is [.., { IsProgress: true }] ? Notes.Count - 1 : Notes.Count;
        var kept = Notes.Take(before).Skip(Math.Max(0, before + 1 - NotesMax));
        return new Edition(
            VoterChoice.WithoutRemoved(topology.Epoch == epoch ? topology : topology.At(epoch)),
            Options,
            [.. kept, new TopologyNote(epoch, by, at, Truncate(what)) { IsProgress = isProgress }]
        );
    }

    /// <summary>True if the history has an entry of this node with this text.</summary>
    public bool Tells(NodeId by, string what)
    {
        var wanted = Truncate(what);
        return Notes.Any(note => note.By == by && note.What == wanted);
    }

    private static string Truncate(string what)
    {
        while (Encoding.UTF8.GetByteCount(what) > TopologyNote.WhatBytesMax)
        {
            what = what[..^1];
        }

        return what;
    }
}
