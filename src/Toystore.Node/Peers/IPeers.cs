using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Peers;

/// <summary>
/// The other nodes, as a node calls them: over links on a transport (<see cref="IPeerTransport"/>), or as a test replaces them. Safe to
/// call from any thread.
/// </summary>
internal interface IPeers
{
    /// <summary>
    /// Sends a request and returns the answer. Never throws for network failures. The reply is then <see cref="PeerReply.Unreachable"/> if
    /// the request cannot have arrived, or <see cref="PeerReply.Lost"/> if it may have, and comes at the deadline at the latest. Cancelling
    /// means that nobody needs the answer any more; the reply is then <see cref="PeerReply.Lost"/>.
    /// </summary>
    ValueTask<PeerReply> CallAsync(NodeId to, Epoch epoch, PeerRequest request, Deadline deadline, CancellationToken cancellationToken);

    /// <summary>Returns the state of the link to a node, without asking the node.</summary>
    PeerHealth Health(NodeId node);

    /// <summary>Returns how the calls to a node for requests of clients have ended, since this node started.</summary>
    PeerEvidence Evidence(NodeId node) => default;

    /// <summary>
    /// Reports a sign of life from a node other than an answer, such as gossip. If there is no connection with the node, the next attempt
    /// need not wait.
    /// </summary>
    void HeardFrom(NodeId node) { }
}

/// <summary>Answers the requests of other nodes.</summary>
internal interface IPeerHandler
{
    /// <summary>
    /// Answers a request. Completes synchronously when nothing has to be waited for. Must not throw; if it does, the peer is told
    /// <see cref="PeerReply.Failed"/>.
    /// </summary>
    ValueTask<PeerReply> HandleAsync(PeerCall call, CancellationToken cancellationToken);

    /// <summary>Notes that a node has greeted this one, whether or not it was admitted.</summary>
    void NoteGreeting(PeerGreeting greeting) { }
}

/// <summary>The greeting of a node that has connected.</summary>
/// <param name="Hello">The node's hello.</param>
/// <param name="Remote">The address that the node connected from.</param>
/// <param name="Trust">The evidence for who wrote the hello.</param>
internal sealed record PeerGreeting(Hello Hello, string Remote, CallerTrust Trust);

/// <summary>The evidence for who has called a node.</summary>
internal enum CallerTrust
{
    /// <summary>None: the caller was refused, and anybody may have written its hello.</summary>
    Stranger,

    /// <summary>The caller was refused, but only this machine can reach the node.</summary>
    SameMachine,

    /// <summary>The caller has passed the handshake, or has proved the node's cluster key.</summary>
    Proved,
}

/// <summary>A request as it arrived.</summary>
/// <param name="From">The node that asks.</param>
/// <param name="Epoch">The topology under which the node asks.</param>
/// <param name="Deadline">The time when the node stops waiting.</param>
/// <param name="Request">The request itself.</param>
internal readonly record struct PeerCall(NodeId From, Epoch Epoch, Deadline Deadline, PeerRequest Request);

/// <summary>The state of the link to a peer.</summary>
internal enum PeerState : byte
{
    /// <summary>Not connected yet: never tried, or trying.</summary>
    Unknown,

    /// <summary>Connected, and answering.</summary>
    Up,

    /// <summary>
    /// Doubtful: requests or attempts to connect have timed out lately, or the last connection broke and there is no new one. Such a peer
    /// is asked last. Other nodes may still reach it.
    /// </summary>
    Suspect,

    /// <summary>Refusing connections or the handshake: the peer does not run, or must not be talked to.</summary>
    Refusing,
}

/// <summary>The state of the link to a peer, with the evidence for it.</summary>
/// <param name="State">The state.</param>
/// <param name="Latency">The smoothed time of recent answers; zero if there were none.</param>
/// <param name="InFlight">The number of requests that wait for an answer.</param>
/// <param name="Problem">The reason why the peer is not up, in one sentence; null if there is none.</param>
internal readonly record struct PeerHealth(PeerState State, TimeSpan Latency, int InFlight, string? Problem)
{
    /// <summary>
    /// The time of the last answer to a request for clients (<see cref="TimeProvider.GetTimestamp"/>); 0 if there was none.
    /// </summary>
    public long LastAnswer { get; init; }

    /// <summary>The time when the last bytes arrived on the link, even those of a late answer; 0 if there is no connection.</summary>
    public long LastHeard { get; init; }

    /// <summary>The version of the peer protocol spoken with the peer; 0 if there is no connection.</summary>
    public ushort Version { get; init; }

    /// <summary>True if neither the link nor membership hears from the peer. Such a peer is still asked, but not counted on.</summary>
    public bool IsSilent { get; init; }

    /// <summary>True if the link has pinged the peer for seconds, and nothing has arrived (<see cref="LinkSilence"/>).</summary>
    public bool IgnoresPings { get; init; }

    /// <summary>True if the peer has answered the last request for clients with <see cref="PeerReply.Unreachable.LostDisk"/>.</summary>
    public bool HasLostDisk { get; init; }

    /// <inheritdoc cref="PeerFailure.IsOutdated"/>
    public bool IsOutdated { get; init; }

    /// <summary>True if the link has heard from a peer since it was declared dead or has left. Membership is about to learn that.</summary>
    public bool IsBack { get; init; }

    /// <summary>True if a write may count on the peer. Requests have further meanings of "up" (<c>Quorum/Owners/Reach.cs</c>).</summary>
    public bool IsCountedOn => State != PeerState.Refusing && !IsSilent && !IgnoresPings;
}

/// <summary>
/// Counts of the calls to a peer for requests of clients, by how they ended. Calls that nodes make on their own account, such as probes and
/// exchanges, are not counted.
/// </summary>
/// <param name="Asked">Calls that were sent, or that waited for a connection. Each was answered, timed out, broke, was given up, or is
/// under way.</param>
/// <param name="Answered">The part of <paramref name="Asked"/> that the peer answered.</param>
/// <param name="TimedOut">The part of <paramref name="Asked"/> that was not answered in time. Each of these has cost its whole
/// timeout.</param>
/// <param name="Broken">The part of <paramref name="Asked"/> that was lost when a connection broke.</param>
/// <param name="Unreachable">Calls that were not sent, because there was no connection. These failed at once, and cost no time.</param>
internal readonly record struct PeerEvidence(long Asked, long Answered, long TimedOut, long Broken, long Unreachable)
{
    /// <summary>The number of calls that were not even tried, because the peer was declared dead or has left.</summary>
    public long Withheld { get; init; }
}
