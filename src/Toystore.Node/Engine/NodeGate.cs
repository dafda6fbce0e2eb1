using Toystore.Node.Access;
using Toystore.Node.Changes;
using Toystore.Node.Operators;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node;

/// <summary>
/// The network of a node, which listens before there is an engine. Calls about the topology's register go to <see
/// cref="TopologyAgreement"/>, and all others to the engine, as soon as it takes them.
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
                { SpanName: not null } when agreement.HasLostDisk => PeerReply.Unreachable.LostDisk, // to a request for a client
                _ => PeerReply.Overloaded.Instance, // not done, but soon it may be possible
            }
        );

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => network.DisposeAsync();
}
