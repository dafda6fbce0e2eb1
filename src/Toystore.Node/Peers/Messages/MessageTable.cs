using Toystore.Core.Bytes;
using Toystore.Core.Logs;

namespace Toystore.Node.Peers.Messages;

/// <summary>
/// All messages, by the type of their frames, with how each is read. A message that is missing here is one that no node understands:
/// <c>MessageTableTests</c> finds it.
/// </summary>
internal static class MessageTable
{
    private static readonly Row<PeerRequest>?[] Requests = ByType<PeerRequest>(
        new(FrameType.ReadContainer, PeerRequest.ReadContainer.Parse),
        new(FrameType.ReadDigest, PeerRequest.ReadDigest.Parse),
        new(FrameType.Store, PeerRequest.Store.Parse) { KeepsBytes = true },
        new(FrameType.CoordinateRead, PeerRequest.CoordinateRead.Parse),
        new(FrameType.CoordinateWrite, PeerRequest.CoordinateWrite.Parse) { KeepsBytes = true },
        new(FrameType.ScanKeys, PeerRequest.ScanKeys.Parse),
        new(FrameType.HowAreYou, (ref _) => PeerRequest.HowAreYou.Instance),
        new(FrameType.Probe, (ref _) => PeerRequest.Probe.Instance),
        new(FrameType.ExchangeMembers, Opaque<PeerRequest>(bytes => new PeerRequest.ExchangeMembers(bytes))) { KeepsBytes = true },
        new(FrameType.AskKeys, Opaque<PeerRequest>(bytes => new PeerRequest.KeyLetter(bytes))),
        new(FrameType.ReadKept, PeerRequest.ReadKept.Parse),
        new(FrameType.AskRoom, PeerRequest.AskRoom.Parse),
        new(FrameType.AskRounds, Opaque<PeerRequest>(bytes => new PeerRequest.Rounds(bytes))) { KeepsBytes = true },
        new(FrameType.AskRepair, PeerRequest.Repair.Parse),
        new(FrameType.AskRegister, Opaque<PeerRequest>(bytes => new PeerRequest.Register(bytes))) { KeepsBytes = true },
        new(FrameType.AskTopology, PeerRequest.AskTopology.Parse),
        new(FrameType.AskEntry, PeerRequest.Enter.Parse),
        new(FrameType.AskHistory, PeerRequest.AskHistory.Parse),
        new(FrameType.AskMany, PeerRequest.Many.Parse) { KeepsBytes = true },
        new(FrameType.ScanNames, PeerRequest.ScanNames.Parse),
        new(FrameType.Publish, PeerRequest.Publish.Parse) { KeepsBytes = true },
        new(FrameType.AskChannels, PeerRequest.AskChannels.Parse),
        new(FrameType.AskWatch, Opaque<PeerRequest>(bytes => new PeerRequest.Watch(bytes))) { KeepsBytes = true },
        new(FrameType.AskCaches, Opaque<PeerRequest>(bytes => new PeerRequest.Caches(bytes))) { KeepsBytes = true },
        new(FrameType.AskInsight, Opaque<PeerRequest>(bytes => new PeerRequest.Insight(bytes))) { KeepsBytes = true },
        new(FrameType.ToVoter, (ref from) => new PeerRequest.ToVoter(from.Bytes()) { Log = new LogId(from.U64()) }) { KeepsBytes = true },
        new(FrameType.RunBatch, (ref from) => new PeerRequest.RunBatch(from.Bytes()) { Log = new LogId(from.U64()) }) { KeepsBytes = true },
        new(FrameType.ToOwner, Opaque<PeerRequest>(bytes => new PeerRequest.ToOwner(bytes))) { KeepsBytes = true },
        new(FrameType.AskScripts, PeerRequest.Scripts.Parse),
        new(FrameType.SentinelClient, PeerRequest.SentinelClient.Parse),
        new(FrameType.StoreTogether, PeerRequest.StoreTogether.Parse) { KeepsBytes = true },
        new(FrameType.Merge, PeerRequest.Merge.Parse) { KeepsBytes = true },
        new(FrameType.AskAccess, PeerRequest.AskAccess.Parse),
        new(FrameType.ScanSlots, PeerRequest.ScanSlots.Parse) { KeepsBytes = true },
        new(FrameType.OfCut, PeerRequest.OfCut.Parse) { KeepsBytes = true }
    );

    private static readonly Row<PeerReply>?[] Replies = ByType<PeerReply>(
        new(FrameType.Held, PeerReply.Held.Parse) { KeepsBytes = true },
        new(FrameType.HeldDigest, PeerReply.HeldDigest.Parse),
        new(FrameType.Stored, PeerReply.Stored.Parse),
        new(FrameType.Refused, PeerReply.Refused.Parse),
        new(FrameType.Read, PeerReply.Read.Parse) { KeepsBytes = true },
        new(FrameType.Written, PeerReply.Written.Parse),
        new(FrameType.Keys, PeerReply.Keys.Parse) { KeepsBytes = true },
        new(FrameType.Status, PeerReply.Status.Parse),
        new(FrameType.StaleEpoch, PeerReply.StaleEpoch.Parse),
        new(FrameType.Overloaded, (ref _) => PeerReply.Overloaded.Instance),
        new(FrameType.Failed, PeerReply.Failed.Parse),
        new(FrameType.Here, (ref _) => PeerReply.Here.Instance),
        new(FrameType.Members, Opaque<PeerReply>(bytes => new PeerReply.Members(bytes))) { KeepsBytes = true },
        new(FrameType.TellKeys, Opaque<PeerReply>(bytes => new PeerReply.KeyLetter(bytes))),
        new(FrameType.Room, PeerReply.Room.Parse),
        new(FrameType.TellRounds, Opaque<PeerReply>(bytes => new PeerReply.Rounds(bytes))) { KeepsBytes = true },
        new(FrameType.TooLow, PeerReply.TooLow.Parse),
        new(FrameType.Stale, PeerReply.Stale.Parse),
        new(FrameType.TellRepair, PeerReply.Repair.Parse),
        new(FrameType.TellRegister, Opaque<PeerReply>(bytes => new PeerReply.Register(bytes))) { KeepsBytes = true },
        new(FrameType.TellTopology, PeerReply.Topology.Parse),
        new(FrameType.TellEntry, PeerReply.Entered.Parse),
        new(FrameType.TellHistory, PeerReply.History.Parse),
        new(FrameType.TellMany, PeerReply.Many.Parse) { KeepsBytes = true },
        new(FrameType.Published, PeerReply.Published.Parse),
        new(FrameType.Channels, PeerReply.Channels.Parse),
        new(FrameType.TellWatch, Opaque<PeerReply>(bytes => new PeerReply.Watch(bytes))) { KeepsBytes = true },
        new(FrameType.TellCaches, Opaque<PeerReply>(bytes => new PeerReply.Caches(bytes))) { KeepsBytes = true },
        new(FrameType.TellInsight, Opaque<PeerReply>(bytes => new PeerReply.Insight(bytes))) { KeepsBytes = true },
        new(FrameType.OfLog, Opaque<PeerReply>(bytes => new PeerReply.OfLog(bytes))) { KeepsBytes = true },
        new(FrameType.TellScripts, PeerReply.Scripts.Parse),
        new(FrameType.Merged, Opaque<PeerReply>(bytes => new PeerReply.Merged(bytes))) { KeepsBytes = true },
        new(FrameType.TellAccess, PeerReply.Access.Parse),
        new(FrameType.Slots, PeerReply.Slots.Parse) { KeepsBytes = true }
    );

    /// <summary>Returns how requests of this type are read; null for a type that this release does not know.</summary>
    public static Row<PeerRequest>? Request(FrameType type) => Requests[(byte)type];

    /// <summary>Returns how replies of this type are read; null for a type that this release does not know.</summary>
    public static Row<PeerReply>? Reply(FrameType type) => Replies[(byte)type];

    // An opaque message is nothing but its bytes, so it needs no Parse of its own.
    private static Reading<T> Opaque<T>(Func<ReadOnlyMemory<byte>, T> create)
        where T : class => (ref ByteReader reader) => create(reader.Bytes());

    private static Row<T>?[] ByType<T>(params ReadOnlySpan<Row<T>> rows)
        where T : class
    {
        var byType = new Row<T>?[byte.MaxValue + 1];
        foreach (var row in rows)
        {
            byType[(byte)row.Type] = row;
        }

        return byType;
    }

    /// <summary>Reads a payload. Null for one that makes no sense; the reader may have failed as well.</summary>
    public delegate T? Reading<T>(ref ByteReader from)
        where T : class;

    /// <summary>A type of message, and the function that reads it.</summary>
    public sealed record Row<T>(FrameType Type, Reading<T> Read)
        where T : class
    {
        /// <summary>
        /// True if the message keeps slices of its payload, so that the payload must be copied out of the receive buffer.
        /// </summary>
        public bool KeepsBytes { get; init; }
    }
}
