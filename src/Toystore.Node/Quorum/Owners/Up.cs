using Toystore.Node.Peers;

namespace Toystore.Node.Quorum;

/// <summary>The meanings of "a peer is up", from the strictest to the most lenient.</summary>
internal enum Up : byte
{
    /// <summary>The peer has a connection, and answers.</summary>
    Connected,

    /// <summary>Nothing speaks against the peer, although it may not have been asked yet.</summary>
    Likely,

    /// <summary>The peer is neither suspect nor refusing.</summary>
    Unsuspected,

    /// <summary>The peer is worth a request's timeout. A suspect is, unless both its link and membership find it silent.</summary>
    CountedOn,

    /// <summary>
    /// The peer may only be slow. Otherwise it is <em>out of reach</em>: it refuses calls, was declared dead, has left, ignores pings, or
    /// has lost its disk.
    /// </summary>
    Possible,
}

/// <summary>The test of a link for each meaning of <see cref="Up"/>.</summary>
internal static class UpLinks
{
    /// <summary>True if a peer has left calls unanswered.</summary>
    public static bool IsSuspect(this in PeerHealth peer) => peer.State == PeerState.Suspect;

    /// <summary>True if a peer is up, judging by its link.</summary>
    public static bool Is(this in PeerHealth peer, Up meaning) =>
        meaning switch
        {
            Up.Connected => peer.State == PeerState.Up,
            Up.Likely => peer is { IsCountedOn: true, State: not PeerState.Suspect },
            Up.Unsuspected => peer.State is not (PeerState.Suspect or PeerState.Refusing),
            Up.CountedOn => peer.IsCountedOn,
            Up.Possible => (peer.State != PeerState.Refusing || peer.IsBack) && !peer.IgnoresPings && !peer.HasLostDisk,
            _ => throw new ArgumentOutOfRangeException(nameof(meaning), meaning, "unknown meaning"),
        };
}
