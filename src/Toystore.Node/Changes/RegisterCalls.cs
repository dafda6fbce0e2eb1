using System.Buffers;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Changes;

/// <summary>A node's brief report (its <em>word</em>) on its part of the register, which stores the topology.</summary>
/// <param name="Newest">The epoch of the newest decree that the node has; 0 of lineage 0 for none.</param>
/// <param name="Disk">The id of the node's disk; 0 if the node does not know it yet.</param>
/// <param name="Options">The fingerprint of the topology that the node's options would found.</param>
internal readonly record struct RegisterWord(Epoch Newest, DiskId Disk, ulong Options);

/// <summary>Calls the acceptors of other nodes, and this node's own acceptor in the same way.</summary>
internal sealed class RegisterCalls(NodeId self, HostedAcceptor acceptor, IPeers peers, Func<Epoch> epoch, TimeProvider time)
{
    // A decree of 100 KB takes a while over a line that is nearly full.
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan WordTimeout = TimeSpan.FromMilliseconds(500);

    /// <summary>Sends a request to one acceptor; null if there was no answer.</summary>
    public async Task<RegisterReply?> AskAsync(NodeId to, RegisterRequest request, CancellationToken cancellationToken)
    {
        if (to == self)
        {
            return await acceptor.AnswerAsync(request);
        }

        var message = new ArrayBufferWriter<byte>(request is RegisterRequest.Ask ? 1 : 256);
        RegisterCodec.Write(request, message);
        var reply = await peers.CallAsync(
            to,
            epoch(),
            new PeerRequest.Register(message.WrittenMemory),
            Deadline.After(WaitTimeout, time),
            cancellationToken
        );
        return reply is PeerReply.Register(var answer) && RegisterCodec.ReadReply(answer.Span) is { } read && read.Name.Node == to
            ? read
            : null;
    }

    /// <summary>
    /// Asks one node for its brief report; null if there was no answer. <paramref name="tells"/>: true to name this node's newest decree,
    /// which the other node then asks for if it is behind. A caller that asks all nodes must not do so, or it sends the topology to all of
    /// them.
    /// </summary>
    public async Task<RegisterWord?> WordAsync(NodeId to, bool tells, CancellationToken cancellationToken) =>
        await peers.CallAsync(
            to,
            epoch(),
            new PeerRequest.AskTopology(tells ? epoch() : default),
            Deadline.After(WordTimeout, time),
            cancellationToken
        )
            is PeerReply.Topology(var newest, var disk, var options)
            ? new RegisterWord(newest, disk, options)
            : null;

    /// <summary>Asks many nodes at once, as <see cref="WordAsync"/> does; nodes that did not answer are missing from the result.</summary>
    public async Task<Dictionary<NodeId, RegisterWord>> WordsAsync(
        IEnumerable<NodeId> nodes,
        bool tells,
        CancellationToken cancellationToken
    )
    {
        var asked = nodes
            .Where(node => node != self)
            .Select(node => (Node: node, Word: WordAsync(node, tells, cancellationToken)))
            .ToList();
        var words = new Dictionary<NodeId, RegisterWord>();
        foreach (var (node, word) in asked)
        {
            if (await word is { } said)
            {
                words.Add(node, said);
            }
        }

        return words;
    }
}
