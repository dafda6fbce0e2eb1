using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Peers;

/// <summary>The identity of this node towards its peers, and the bounds of its connections with them.</summary>
internal sealed record PeerOptions
{
    /// <summary>The id of the cluster.</summary>
    public required ClusterId Cluster { get; init; }

    /// <summary>The id of this node.</summary>
    public required NodeId Self { get; init; }

    /// <summary>The use of TLS; null (the default) for plain connections only.</summary>
    public PeerTls? Tls { get; init; }

    /// <summary>The keys that this node proves and demands. None by default, as in a cluster on loopback.</summary>
    public PeerKeys Keys { get; init; } = new(KeyRing.Empty);

    /// <summary>The oldest version spoken; <see cref="FrameFormat.VersionMin"/> except in tests.</summary>
    public ushort VersionMin { get; init; } = FrameFormat.VersionMin;

    /// <summary>The newest version spoken; <see cref="FrameFormat.VersionMax"/> except in tests.</summary>
    public ushort VersionMax { get; init; } = FrameFormat.VersionMax;

    /// <summary>
    /// The longest frame sent or accepted, in bytes: 64 KiB..1 GiB, 128 MiB by default. Must have room for the largest value with its
    /// siblings.
    /// </summary>
    public int FrameBytesMax { get; init; } = 128 << 20;

    /// <summary>
    /// The number of requests that may wait for answers of one peer; others get <see cref="PeerReply.Overloaded"/>. 4096 by default.
    /// </summary>
    public int CallsMax { get; init; } = 4096;

    /// <summary>
    /// The number of bytes that may wait to be sent on one connection, unless they are a single frame; other requests get
    /// <see cref="PeerReply.Overloaded"/>. 64 MiB by default.
    /// </summary>
    public int QueuedBytesMax { get; init; } = 64 << 20;

    /// <summary>
    /// The number of requests from one connection that may be worked on at the same time; others are answered with
    /// <see cref="PeerReply.Overloaded"/>. 4096 by default.
    /// </summary>
    public int ServedMax { get; init; } = 4096;

    /// <summary>
    /// The number of bytes in the requests from one connection that may be worked on at the same time, unless it is a single request. 128
    /// MiB by default.
    /// </summary>
    public int ServedBytesMax { get; init; } = 128 << 20;

    /// <summary>
    /// The timeout for connecting and shaking hands together; on the accepting side, for the handshake alone. 1 s by default.
    /// </summary>
    public TimeSpan ConnectTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The timeout for the handshake of TLS and the hellos together, which begins anew once there is a connection. 3 s by default, since
    /// the first handshake of a process loads a library. The accepting side waits as long for a <see cref="KeyProof"/>.
    /// </summary>
    public TimeSpan TlsTimeout { get; init; } = TimeSpan.FromSeconds(3);

    /// <summary>The first pause between attempts to connect; doubles with each failure. 50 ms by default.</summary>
    public TimeSpan BackoffMin { get; init; } = TimeSpan.FromMilliseconds(50);

    /// <summary>The longest pause between attempts to connect. 1 s by default.</summary>
    public TimeSpan BackoffMax { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// True for a node that has joined its cluster, whose first member may therefore have founded it alone. If that member restarts on an
    /// empty disk, only a call tells it that it is not new, so its closed port is tried again after <see cref="BackoffMin"/>.
    /// </summary>
    public bool WatchesFirstMember { get; init; }

    /// <summary>The number of timeouts in a row that make a peer suspect. 3 by default.</summary>
    public int SuspectAfter { get; init; } = 3;

    /// <summary>The time for which a peer must ignore pings, after a timeout, to count as out of reach.</summary>
    public TimeSpan OutOfReachAfter { get; init; } = TimeSpan.FromSeconds(2.5);

    /// <summary>
    /// The longest silence of a suspect peer. After that it gets a new connection, because the old one may lead nowhere. 10 s by default.
    /// </summary>
    public TimeSpan SilenceMax { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>Returns this node's hello under a topology.</summary>
    public Hello HelloIn(PeerDirectory directory, NodeId expected, PeerLane lane, ulong session) =>
        new(
            Math.Max(VersionMin, directory.VersionMin),
            VersionMax,
            Cluster,
            Self,
            expected,
            directory.Epoch,
            directory.Fingerprint,
            lane,
            session
        );
}
