using Toystore.Core.Bytes;

namespace Toystore.Node.Peers.Messages;

/// <content>The requests for a node's status and history.</content>
internal abstract partial record PeerRequest
{
    /// <summary>Asks how a node is. Answered by <see cref="PeerReply.Status"/>.</summary>
    public sealed record HowAreYou : PeerRequest
    {
        /// <summary>The only instance.</summary>
        public static readonly HowAreYou Instance = new();

        internal override FrameType Type => FrameType.HowAreYou;
    }

    /// <summary>
    /// Asks for a node's samples and events that are no older than <paramref name="Last"/>. Answered by <see cref="PeerReply.History"/>.
    /// </summary>
    public sealed record AskHistory(TimeSpan Last) : PeerRequest
    {
        internal override FrameType Type => FrameType.AskHistory;

        internal override void Write(FrameWriter to) => to.I64(Last.Ticks);

        internal static PeerRequest Parse(ref ByteReader from) => new AskHistory(TimeSpan.FromTicks(from.I64()));
    }
}

/// <content>The replies with a node's status and history.</content>
internal abstract partial record PeerReply
{
    /// <summary>The state of a node, by its own account.</summary>
    public sealed record Status(NodeStatus Node) : PeerReply
    {
        internal override FrameType Type => FrameType.Status;

        internal override long PayloadBound => 8 * FrameFormat.DetailCharsMax;

        internal override void Write(FrameWriter to) => WriteJson(to, Node, PeerJson.Default.NodeStatus);

        internal static PeerReply? Parse(ref ByteReader from) =>
            ReadJson(ref from, PeerJson.Default.NodeStatus) is { Version: not null, Durability: not null } node ? new Status(node) : null;
    }

    /// <summary>The last hour of a node: its samples and events.</summary>
    public sealed record History(NodeHistory Node) : PeerReply
    {
        internal override FrameType Type => FrameType.TellHistory;

        // A character takes six bytes where JSON escapes it, a number 25 at most.
        internal override long PayloadBound =>
            200L
            + (6 * Node.Id.Length)
            + (512L * Node.Samples.Count)
            + Node.Events.Sum(static said => 200 + (6L * (said.Text.Length + said.Level.Length + said.Area.Length)));

        internal override void Write(FrameWriter to) => WriteJson(to, Node, PeerJson.Default.NodeHistory);

        internal static PeerReply? Parse(ref ByteReader from) =>
            ReadJson(ref from, PeerJson.Default.NodeHistory) is { Id: not null, Samples: { } samples, Events: { } events } node
            && !samples.Contains(null!)
            && events.All(said => said is { Level: not null, Area: not null, Text: not null })
                ? new History(node)
                : null;
    }
}
