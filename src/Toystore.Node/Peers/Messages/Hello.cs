using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Node.Peers.Messages;

/// <summary>The lanes between two nodes, each on a connection of its own.</summary>
internal enum PeerLane : byte
{
    /// <summary>Messages that clients publish, of any size and in their order. They must neither hold up data nor wait for it.</summary>
    Messages = 0,

    /// <summary>Requests, and answers of ordinary size.</summary>
    Data = 1,

    /// <summary>Frames longer than <see cref="FrameFormat.BulkBytesMin"/>, so that smaller ones need not wait behind them.</summary>
    Bulk = 2,

    /// <summary>The messages between the log's voters, of any size and in their order.</summary>
    Log = 3,
}

/// <summary>The first message of each side of a connection, in which it introduces itself.</summary>
/// <param name="VersionMin">The oldest version that the sender speaks.</param>
/// <param name="VersionMax">The newest version that the sender speaks. The lower of the two sides' newest versions is used.</param>
/// <param name="Cluster">The cluster of the sender.</param>
/// <param name="Node">The id of the sender.</param>
/// <param name="Expected">The node that the sender means to reach; none if any node will do.</param>
/// <param name="Epoch">The epoch of the sender's topology.</param>
/// <param name="Fingerprint">A hash of that topology.</param>
/// <param name="Lane">The lane for which the connection is used.</param>
/// <param name="Session">A number chosen by the side that connects. It ties the lanes of one link together.</param>
internal readonly record struct Hello(
    ushort VersionMin,
    ushort VersionMax,
    ClusterId Cluster,
    NodeId Node,
    NodeId Expected,
    Epoch Epoch,
    ulong Fingerprint,
    PeerLane Lane,
    ulong Session
)
{
    /// <summary>The sender's monotonic clock in µs when it sent the hello.</summary>
    public ulong Sent { get; init; }

    /// <summary>Random bits for the <see cref="KeyProof"/>s of this connection; empty if the sender has no cluster key.</summary>
    public Guid Nonce { get; init; }

    /// <summary>True if the sender says that it has a cluster key.</summary>
    public bool HasKey => Nonce != Guid.Empty;

    /// <summary>Returns the version that two sides use. Check <see cref="Problem"/> first.</summary>
    public static ushort CommonVersion(in Hello one, in Hello other) => Math.Min(one.VersionMax, other.VersionMax);

    /// <summary>
    /// Returns the reason why two nodes cannot talk, as the sender of <paramref name="mine"/> sees it; null if they can. The reason says
    /// what is wrong and what would be right. A node that is no member may greet, and is a guest (<see cref="Guests"/>).
    /// </summary>
    public static ConnectionRefusal? Problem(in Hello mine, in Hello theirs)
    {
        if (theirs.VersionMin > theirs.VersionMax || CommonVersion(mine, theirs) < Math.Max(mine.VersionMin, theirs.VersionMin))
        {
            if (theirs.VersionMax < mine.VersionMin)
            {
                return new(
                    $"{theirs.Node} runs an older release of Toystore than {mine.Node} can work with: upgrade {theirs.Node}. (It speaks versions {theirs.VersionMin} to {theirs.VersionMax} of the peer protocol, and {mine.Node} needs {mine.VersionMin} or later.)"
                );
            }

            return new(
                $"{theirs.Node} speaks versions {theirs.VersionMin} to {theirs.VersionMax} of the peer protocol, {mine.Node} speaks {mine.VersionMin} to {mine.VersionMax}: upgrade one release at a time."
            );
        }

        if (theirs.Cluster != mine.Cluster)
        {
            return new(
                $"{theirs.Node} belongs to cluster {theirs.Cluster}, {mine.Node} to {mine.Cluster}: correct the address or the wrong cluster id."
            );
        }

        if (mine.Expected != default && theirs.Node != mine.Expected)
        {
            return new($"{mine.Node} expected {mine.Expected} and found {theirs.Node}: correct the address of {mine.Expected}.");
        }

        if (theirs.Expected != default && theirs.Expected != mine.Node)
        {
            return new($"{theirs.Node} expected {theirs.Expected} and found {mine.Node}: correct the address of {theirs.Expected}.");
        }

        if (theirs.Node == mine.Node)
        {
            return new($"Two nodes call themselves {mine.Node}: give each its own id.", RefusalCode.SameId);
        }

        if (theirs.Epoch == mine.Epoch && theirs.Fingerprint != mine.Fingerprint)
        {
            return new(
                $"{theirs.Node} and {mine.Node} have different topologies under the same epoch {mine.Epoch} (fingerprints {theirs.Fingerprint:x16} and {mine.Fingerprint:x16}). This is a bug: please report it, with the output of `toystore topology history` from both nodes."
            );
        }

        return null;
    }
}

/// <summary>The reason why a node refuses or closes a connection. A farewell carries it.</summary>
/// <param name="Detail">The reason in words.</param>
/// <param name="Code">The number by which the other node recognizes it.</param>
internal sealed record ConnectionRefusal(string Detail, RefusalCode Code = RefusalCode.None)
{
    /// <summary>Returns the refusal for a problem that has no number; null if there is no problem.</summary>
    public static ConnectionRefusal? Of(string? problem) => problem is null ? null : new(problem);
}
