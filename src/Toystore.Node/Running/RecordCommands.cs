using System.Buffers;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;

namespace Toystore.Node.Running;

/// <summary>The operations in which Dynamo meets the log. They work on a key's container, which Redis commands never see.</summary>
internal static class RecordCommands
{
    /// <summary>
    /// Returns <see cref="NodeCommands.Read"/>. <paramref name="seen"/>: a container that was read under the stamp, if any.
    /// </summary>
    public static Operation Read(Key key, long stamp, Container? seen) =>
        OperationOf(seen is null ? Words.Of(NodeCommands.Read, key, stamp) : Words.Of(NodeCommands.Read, key, stamp, BytesOf(seen)));

    /// <summary>Returns <see cref="NodeCommands.Read"/> for a container that its caller brings to the owners.</summary>
    public static Operation ReadToCopy(Key key) => OperationOf(Words.Of(NodeCommands.Read, key, "copy"));

    /// <summary>True for the request of <see cref="ReadToCopy"/>.</summary>
    public static bool IsToCopy(WordList read) => read[2].Span.SequenceEqual("copy"u8);

    /// <summary>
    /// Returns <see cref="NodeCommands.Read"/> for a caller that has a copy. For a large container that the owners should have, the reply
    /// is an array with only its digest.
    /// </summary>
    public static Operation ReadAsOwner(Key key) => OperationOf(Words.Of(NodeCommands.Read, key, "owner"));

    /// <summary>True for the request of <see cref="ReadAsOwner"/>.</summary>
    public static bool IsOfOwner(WordList read) => read[2].Span.SequenceEqual("owner"u8);

    /// <summary>Returns <see cref="NodeCommands.Values"/>.</summary>
    public static Operation Values(ReadOnlyMemory<byte> keys) => OperationOf(Words.Of(NodeCommands.Values, keys));

    /// <summary>True for <see cref="NodeCommands.Read"/> and <see cref="NodeCommands.Values"/>.</summary>
    public static bool IsRead(Operation operation) =>
        !operation.IsTransaction && Operation.CommandOf(operation.Commands[0]).Name is NodeCommands.Read or NodeCommands.Values;

    /// <summary>Returns <see cref="NodeCommands.Write"/>.</summary>
    public static Operation Write(PeerRequest.CoordinateWrite write) =>
        new([Words.Of(NodeCommands.Write, write.Key, Encode(write.Write)).Kept()]) { Try = write.Options.Try };

    /// <summary>Returns <see cref="NodeCommands.Sync"/> for records that were read under a stamp.</summary>
    public static Operation Sync(long stamp, IEnumerable<(Key Key, Container Container)> records)
    {
        var bytes = new ArrayBufferWriter<byte>();
        Slot? first = null;
        foreach (var (key, container) in records)
        {
            first ??= Slot.Of(key);
            RecordPart.WriteRecord(new ByteWriter(bytes), key, container);
        }

        return OperationOf(Words.Of(NodeCommands.Sync, stamp, bytes.WrittenMemory)) with
        {
            RoutedBy = first,
        };
    }

    /// <summary>True for <see cref="NodeCommands.Sync"/>.</summary>
    public static bool IsSync(Operation operation) =>
        !operation.IsTransaction && Operation.CommandOf(operation.Commands[0]).Name == NodeCommands.Sync;

    /// <summary>Returns <see cref="NodeCommands.Flush"/>.</summary>
    public static Operation Flush(FlushScope scope) => OperationOf(Words.Of(NodeCommands.Flush, (int)scope));

    /// <summary>Returns <see cref="NodeCommands.Barrier"/>.</summary>
    public static Operation Barrier() => OperationOf(Words.Of(NodeCommands.Barrier));

    /// <summary>Returns <see cref="NodeCommands.Pause"/>.</summary>
    public static Operation Pause(long id) => OperationOf(Words.Of(NodeCommands.Pause, id));

    /// <summary>Returns <see cref="NodeCommands.Resume"/>.</summary>
    public static Operation Resume(long id) => OperationOf(Words.Of(NodeCommands.Resume, id));

    /// <summary>Returns <see cref="NodeCommands.Trade"/>.</summary>
    public static Operation Trade(Transfer offer) => OperationOf(Words.Of(NodeCommands.Trade, offer.Encode()));

    /// <summary>True for the operations that wait long, or that writes wait for, and so share no batch.</summary>
    public static bool GoesAlone(Operation operation) =>
        operation is { Client: null, IsTransaction: false }
        && Operation.CommandOf(operation.Commands[0]).Name is NodeCommands.Barrier or NodeCommands.Pause or NodeCommands.Resume;

    /// <summary>True for one of these operations.</summary>
    public static bool Has(Operation operation) =>
        !operation.IsTransaction
        && Operation.CommandOf(operation.Commands[0])
            is {
                Users: CommandUsers.Nodes,
                Name: NodeCommands.Read
                    or NodeCommands.Values
                    or NodeCommands.Write
                    or NodeCommands.Sync
                    or NodeCommands.Flush
                    or NodeCommands.Barrier
                    or NodeCommands.Pause
                    or NodeCommands.Resume
                    or NodeCommands.Trade
            };

    /// <summary>True for the operations that write no key of their own, but change the log.</summary>
    public static bool ChangesLog(Operation operation) =>
        Has(operation)
        && Operation.CommandOf(operation.Commands[0]).Name is NodeCommands.Sync or NodeCommands.Barrier or NodeCommands.Trade;

    /// <summary>Encodes a container as a word or a reply.</summary>
    public static byte[] BytesOf(Container container)
    {
        var bytes = new byte[ContainerCodec.SizeOf(container)];
        ContainerCodec.Write(container, bytes);
        return bytes;
    }

    /// <summary>Decodes a container; null if the bytes are malformed.</summary>
    public static Container? ContainerOf(ReadOnlyMemory<byte> bytes) =>
        ContainerCodec.TryRead(bytes, out var container, out var length) && length == bytes.Length ? container : null;

    /// <summary>Returns the reply to a write.</summary>
    public static Reply ReplyOf(WriteOutcome outcome) => new Reply.Bulk(Encode(to => OutcomeCodec.Write(to, outcome)));

    /// <summary>Returns the outcome in the reply to a write; null if the reply is an error.</summary>
    public static WriteOutcome? OutcomeOf(Reply reply)
    {
        var from = new ByteReader((reply as Reply.Bulk)?.Bytes ?? default);
        var outcome = OutcomeCodec.WriteOutcome(ref from);
        return from.IsWhole ? outcome : null;
    }

    private static Operation OperationOf(Words request) => new([request.Kept()]);

    private static byte[] Encode(Action<FrameWriter> write)
    {
        var to = new FrameWriter();
        write(to);
        var bytes = to.Written.ToArray();
        to.Release();
        return bytes;
    }
}
