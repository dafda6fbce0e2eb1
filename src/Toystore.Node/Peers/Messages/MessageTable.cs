using Toystore.Core.Bytes;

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
        new(FrameType.ExchangeMembers, PeerRequest.ExchangeMembers.Parse) { KeepsBytes = true },
        new(FrameType.AskKeys, PeerRequest.KeyLetter.Parse),
        new(FrameType.ReadKept, PeerRequest.ReadKept.Parse),
        new(FrameType.AskRoom, PeerRequest.AskRoom.Parse),
        new(FrameType.AskRounds, PeerRequest.Rounds.Parse) { KeepsBytes = true },
        new(FrameType.AskRepair, PeerRequest.Repair.Parse),
        new(FrameType.AskRegister, PeerRequest.Register.Parse) { KeepsBytes = true },
        new(FrameType.AskTopology, PeerRequest.AskTopology.Parse),
        new(FrameType.AskEntry, PeerRequest.Enter.Parse),
        new(FrameType.AskHistory, PeerRequest.AskHistory.Parse),
        new(FrameType.ReadLast, PeerRequest.ReadLast.Parse),
        new(FrameType.AskMany, PeerRequest.Many.Parse) { KeepsBytes = true },
        new(FrameType.ScanNames, PeerRequest.ScanNames.Parse),
        new(FrameType.ReadValue, PeerRequest.ReadValue.Parse),
        new(FrameType.Publish, PeerRequest.Publish.Parse) { KeepsBytes = true },
        new(FrameType.AskChannels, PeerRequest.AskChannels.Parse),
        new(FrameType.AskWatch, PeerRequest.Watch.Parse) { KeepsBytes = true },
        new(FrameType.AskCaches, PeerRequest.Caches.Parse) { KeepsBytes = true },
        new(FrameType.AskInsight, PeerRequest.Insight.Parse) { KeepsBytes = true },
        new(FrameType.AskScripts, PeerRequest.Scripts.Parse),
        new(FrameType.SentinelClient, PeerRequest.SentinelClient.Parse),
        new(FrameType.StorePlain, PeerRequest.StorePlain.Parse) { KeepsBytes = true },
        new(FrameType.ReadLastInOrder, PeerRequest.ReadLast.ParseInOrder),
        new(FrameType.StoreInOrder, PeerRequest.Store.ParseInOrder) { KeepsBytes = true },
        new(FrameType.StorePlainInOrder, PeerRequest.StorePlain.ParseInOrder) { KeepsBytes = true },
        new(FrameType.Withdraw, PeerRequest.Withdraw.Parse),
        new(FrameType.StoreTogether, PeerRequest.StoreTogether.Parse) { KeepsBytes = true },
        new(FrameType.ScanElements, PeerRequest.ScanElements.Parse),
        new(FrameType.RunJobs, PeerRequest.RunJobs.Parse) { KeepsBytes = true },
        new(FrameType.AskAccess, PeerRequest.AskAccess.Parse),
        new(FrameType.ScanSlots, PeerRequest.ScanSlots.Parse) { KeepsBytes = true },
        new(FrameType.HoldKey, PeerRequest.HoldKey.Parse),
        new(FrameType.AskVotes, PeerRequest.Votes.Parse) { KeepsBytes = true },
        new(FrameType.ToLeader, PeerRequest.ToLeader.Parse) { KeepsBytes = true }
    );

    private static readonly Row<PeerReply>?[] Replies = ByType<PeerReply>(
        new(FrameType.Held, PeerReply.Held.Parse) { KeepsBytes = true },
        new(FrameType.HeldDigest, PeerReply.HeldDigest.Parse),
        new(FrameType.Stored, PeerReply.Stored.Parse),
        new(FrameType.StoredInDoubt, PeerReply.Stored.ParseInDoubt),
        new(FrameType.Refused, PeerReply.Refused.Parse),
        new(FrameType.Read, PeerReply.Read.Parse) { KeepsBytes = true },
        new(FrameType.Written, PeerReply.Written.Parse),
        new(FrameType.Keys, PeerReply.Keys.Parse) { KeepsBytes = true },
        new(FrameType.Status, PeerReply.Status.Parse),
        new(FrameType.StaleEpoch, PeerReply.StaleEpoch.Parse),
        new(FrameType.Overloaded, (ref _) => PeerReply.Overloaded.Instance),
        new(FrameType.Failed, PeerReply.Failed.Parse),
        new(FrameType.Here, (ref _) => PeerReply.Here.Instance),
        new(FrameType.Members, PeerReply.Members.Parse) { KeepsBytes = true },
        new(FrameType.TellKeys, PeerReply.KeyLetter.Parse),
        new(FrameType.Room, PeerReply.Room.Parse),
        new(FrameType.TellRounds, PeerReply.Rounds.Parse) { KeepsBytes = true },
        new(FrameType.TooLow, PeerReply.TooLow.Parse),
        new(FrameType.Stale, PeerReply.Stale.Parse),
        new(FrameType.TellRepair, PeerReply.Repair.Parse),
        new(FrameType.TellRegister, PeerReply.Register.Parse) { KeepsBytes = true },
        new(FrameType.TellTopology, PeerReply.Topology.Parse),
        new(FrameType.TellEntry, PeerReply.Entered.Parse),
        new(FrameType.TellHistory, PeerReply.History.Parse),
        new(FrameType.LastWrite, PeerReply.LastWrite.Parse),
        new(FrameType.LastWriteInOrder, PeerReply.LastWrite.ParseInOrder),
        new(FrameType.TellMany, PeerReply.Many.Parse) { KeepsBytes = true },
        new(FrameType.HeldValue, PeerReply.HeldValue.Parse) { KeepsBytes = true },
        new(FrameType.Published, PeerReply.Published.Parse),
        new(FrameType.Channels, PeerReply.Channels.Parse),
        new(FrameType.TellWatch, PeerReply.Watch.Parse) { KeepsBytes = true },
        new(FrameType.TellCaches, PeerReply.Caches.Parse) { KeepsBytes = true },
        new(FrameType.TellInsight, PeerReply.Insight.Parse) { KeepsBytes = true },
        new(FrameType.TellScripts, PeerReply.Scripts.Parse),
        new(FrameType.Ran, PeerReply.Ran.Parse) { KeepsBytes = true },
        new(FrameType.TellAccess, PeerReply.Access.Parse),
        new(FrameType.Slots, PeerReply.Slots.Parse) { KeepsBytes = true },
        new(FrameType.TellVotes, PeerReply.Votes.Parse) { KeepsBytes = true },
        new(FrameType.Redirected, PeerReply.Redirected.Parse)
    );

    /// <summary>Returns how requests of this type are read; null for a type that this release does not know.</summary>
    public static Row<PeerRequest>? Request(FrameType type) => Requests[(byte)type];

    /// <summary>Returns how replies of this type are read; null for a type that this release does not know.</summary>
    public static Row<PeerReply>? Reply(FrameType type) => Replies[(byte)type];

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
        /// <summary>True if the message keeps slices of its payload, so that this has to stay.</summary>
        public bool KeepsBytes { get; init; }
    }
}
