using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Node.Peers.Messages;

/// <content>The request about access.</content>
internal abstract partial record PeerRequest
{
    /// <summary>
    /// Asks how a node authenticates clients, and for the newest <paramref name="Entries"/> of its audit log. Answered by
    /// <see cref="PeerReply.Access"/>.
    /// </summary>
    /// <param name="Entries">The largest number of entries; 0 for none.</param>
    /// <param name="Last">The age of the oldest wanted entry.</param>
    /// <param name="User">The user whose entries are wanted; empty for all.</param>
    public sealed record AskAccess(int Entries, TimeSpan Last, string User) : PeerRequest
    {
        /// <summary>The request for the access settings alone, without audit entries.</summary>
        public static readonly AskAccess Standing = new(0, default, "");

        internal override FrameType Type => FrameType.AskAccess;

        internal override long PayloadBound => 32 + (3 * User.Length);

        internal override void Write(FrameWriter to)
        {
            to.U16((ushort)Entries);
            to.I64(Last.Ticks);
            to.Detail(User);
        }

        internal static PeerRequest Parse(ref ByteReader from) => new AskAccess(from.U16(), TimeSpan.FromTicks(from.I64()), from.Text());
    }
}

/// <content>The reply about access.</content>
internal abstract partial record PeerReply
{
    /// <summary>The ways in which a node lets clients in, and entries of its audit log.</summary>
    public sealed record Access(AccessStanding Node) : PeerReply
    {
        internal override FrameType Type => FrameType.TellAccess;

        // A character takes six bytes where JSON escapes it.
        internal override long PayloadBound =>
            300L
            + Node.Entries.Sum(static entry =>
                300
                + (6L * $"{entry.User}{entry.Address}{entry.Door}{entry.Command}{entry.Outcome}{entry.Node}".Length)
                + (6L * $"{entry.Key}{entry.Detail}{entry.RequestId}".Length)
            );

        internal override void Write(FrameWriter to) => WriteJson(to, Node, PeerJson.Default.AccessStanding);

        internal static PeerReply? Parse(ref ByteReader from) =>
            ReadJson(ref from, PeerJson.Default.AccessStanding) is { Entries: { } entries } node && !entries.Contains(null!)
                ? new Access(node)
                : null;
    }
}

/// <summary>The ways in which a node lets clients in, and entries of its audit log.</summary>
/// <param name="Lineage">The lineage of the topology whose users it judges by.</param>
/// <param name="Number">The number of that topology.</param>
/// <param name="TakesToken">True if it has a token.</param>
/// <param name="TakesCertificates">True if it has an authority for clients.</param>
/// <param name="RequiresTls">True if it speaks to other nodes over TLS only.</param>
internal sealed record AccessStanding(ulong Lineage, ulong Number, bool TakesToken, bool TakesCertificates, bool RequiresTls)
{
    /// <summary>The entries that were asked for, oldest first.</summary>
    public IReadOnlyList<AuditEntry> Entries { get; init; } = [];

    /// <summary>True if the log could not be read in time, or not at all.</summary>
    public bool IsIncomplete { get; init; }

    /// <summary>True if the node has the topology of an epoch, or a later one.</summary>
    public bool HasReached(Epoch epoch) => Lineage == epoch.Lineage && Number >= epoch.Number;
}
