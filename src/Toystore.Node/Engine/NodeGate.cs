using Toystore.Core.Membership;
using Toystore.Node.Access;
using Toystore.Node.Changes;
using Toystore.Node.Operators;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node;

/// <summary>
/// Lets a node listen before it has an engine: the engine needs a topology, and agreeing on a topology needs the network. Calls about the
/// topology's register (the value that the acceptors agree on) go to <see cref="TopologyAgreement"/>, and all others to the engine once it
/// has started.
/// </summary>
/// <param name="network">The network that listens.</param>
/// <param name="agreement">The part of this node that answers for the register.</param>
/// <param name="waiting">Returns the status of a node that has no engine yet.</param>
/// <param name="memory">The events that the node has reported; null if nobody will ask for them.</param>
internal sealed class NodeGate(IPeerNetwork network, TopologyAgreement agreement, Func<NodeStatus> waiting, NodeMemory? memory = null)
    : IPeerNetwork,
        IPeerHandler
{
    private volatile IPeerHandler? _engine;

    /// <summary>The part that answers questions about access; null if there is none.</summary>
    public AccessCalls? Access { get; init; }

    /// <inheritdoc/>
    public IPeers Peers => network.Peers;

    /// <inheritdoc/>
    public void Follow(PeerDirectory directory) => network.Follow(directory);

    /// <inheritdoc/>
    public void Use(KeyRing keys) => network.Use(keys);

    /// <inheritdoc/>
    public void NoteGreeting(PeerGreeting greeting) => agreement.NoteGreeting(greeting);

    /// <summary>Starts to listen.</summary>
    public ValueTask OpenAsync(CancellationToken cancellationToken) => network.StartAsync(this, cancellationToken);

    /// <inheritdoc/>
    public ValueTask StartAsync(IPeerHandler handler, CancellationToken cancellationToken)
    {
        _engine = handler;
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc/>
    public ValueTask<PeerReply> HandleAsync(PeerCall call, CancellationToken cancellationToken) =>
        agreement.TryAnswer(call, out var reply) ? reply
        : call.Request is PeerRequest.AskAccess question && Access is { } access ? access.AnswerAsync(question)
        : _engine is { } engine ? engine.HandleAsync(call, cancellationToken)
        : new ValueTask<PeerReply>(
            call.Request switch
            {
                PeerRequest.HowAreYou => new PeerReply.Status(waiting()),
                PeerRequest.AskHistory(var last) when memory is not null => new PeerReply.History(memory.Of(last)),
                { SpanName: not null } when agreement.HasLostDisk => PeerReply.Unreachable.LostDisk, // a request made for a client
                _ => PeerReply.Overloaded.Instance, // nothing was done, and a retry may succeed soon
            }
        );

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => network.DisposeAsync();
}
