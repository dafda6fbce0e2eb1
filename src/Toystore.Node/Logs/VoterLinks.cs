using System.Buffers;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Logs;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Logs;

/// <summary>Sends a voter's messages to the other voters. Only for the log's loop.</summary>
internal sealed class VoterLinks : IDisposable
{
    private const int HeartbeatBytesMax = 256;

    private static readonly TimeSpan MessageTimeout = TimeSpan.FromSeconds(5);

    private readonly Dictionary<NodeId, Deadline> _askAt = [];
    private readonly LogId _log;
    private readonly CurrentCluster _cluster;
    private readonly IPeers _peers;
    private readonly VoterDisks _disks;
    private readonly Action<NodeId> _noteUnreached;
    private readonly TimeSpan _heartbeat;
    private readonly TimeProvider _time;
    private readonly KeepAlive _keepAlive;

    public VoterLinks(
        LogId log,
        CurrentCluster cluster,
        IPeers peers,
        VoterDisks disks,
        Action<NodeId> noteUnreached,
        TimeSpan heartbeat,
        TimeProvider time
    )
    {
        _log = log;
        _cluster = cluster;
        _peers = peers;
        _disks = disks;
        _noteUnreached = noteUnreached;
        _heartbeat = heartbeat;
        _time = time;
        _keepAlive = new KeepAlive((to, bytes) => _ = CallAsync(to, new PeerRequest.ToVoter(bytes) { Log = log }), heartbeat, time);
    }

    /// <summary>Sends a message, which may be lost.</summary>
    public void Send(NodeId to, LogMessage message)
    {
        var piece = (message as LogMessage.Append)?.Piece ?? (message as LogMessage.Fetched)?.Piece;
        var bytes = new ArrayBufferWriter<byte>(LogCodec.SizeBound(piece));
        new ByteWriter(bytes).Message(message);
        if (message is LogMessage.Append && bytes.WrittenCount <= HeartbeatBytesMax)
        {
            _keepAlive.Note(to, bytes.WrittenMemory);
        }

        // Only an answer that stays away shows that a connection is dead, so some messages ask for one.
        var isOneWay = _askAt.TryGetValue(to, out var askAt) && !askAt.HasPassed(_time);
        if (!isOneWay)
        {
            _askAt[to] = Deadline.After(_heartbeat / 2, _time);
        }

        _ = CallAsync(to, new PeerRequest.ToVoter(bytes.WrittenMemory) { Log = _log, IsOneWay = isOneWay });
    }

    /// <summary>Stops repeating heartbeats, since this node no longer leads, or the log rests.</summary>
    public void EndHeartbeats() => _keepAlive.Clear();

    public void Dispose() => _keepAlive.Dispose();

    private async Unawaited CallAsync(NodeId to, PeerRequest.ToVoter request)
    {
        var reply = await _peers.CallAsync(to, _cluster.Now.Epoch, request, Deadline.After(MessageTimeout, _time), CancellationToken.None);
        if (reply is PeerReply.Unreachable)
        {
            _noteUnreached(to);
        }
        else if (!request.IsOneWay)
        {
            _disks.Note(to, reply);
        }
    }
}
