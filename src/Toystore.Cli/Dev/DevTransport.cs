using System.IO.Pipelines;
using System.Net;
using Toystore.Node.Peers;
using Toystore.Node.Sockets;

namespace Toystore.Cli.Dev;

/// <summary>
/// Connects to peers over the network of a local cluster. Bytes pass one batch after another, so a slow member that sends much is delayed a
/// little more than it was told to be.
/// </summary>
internal sealed class DevTransport(IPeerTransport inner, DevNetwork network) : IPeerTransport
{
    /// <inheritdoc/>
    public SynchronizationContext? Home => inner.Home;

    /// <inheritdoc/>
    public async ValueTask<PeerWire> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken)
    {
        var there = endpoint.ToString()!;
        await network.PassAsync(network.Self, there, cancellationToken);
        return new Wire(await inner.ConnectAsync(endpoint, cancellationToken), there, network);
    }

    /// <inheritdoc/>
    public ValueTask<IPeerListener> ListenAsync(PeerServer server, EndPoint endpoint, CancellationToken cancellationToken) =>
        inner.ListenAsync(server, endpoint, cancellationToken);

    private sealed class Wire : PeerWire
    {
        private readonly PeerWire _inner;
        private readonly string _there;
        private readonly DevNetwork _network;
        private readonly CancellationTokenSource _ended = new(); // cancels the waits on this connection; needs no disposal

        public Wire(PeerWire inner, string there, DevNetwork network)
        {
            (_inner, _there, _network) = (inner, there, network);
            Input = new Reader(inner.Input, cancellationToken => network.PassAsync(there, network.Self, Until(cancellationToken)));
        }

        public override PipeReader Input { get; }

        public override string Remote => _inner.Remote;

        public override CancellationToken Closed => _inner.Closed;

        public override SocketLoop? Loop => _inner.Loop;

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> frames, CancellationToken cancellationToken)
        {
            await _network.PassAsync(_network.Self, _there, Until(cancellationToken));
            await _inner.WriteAsync(frames, cancellationToken);
        }

        public override void Abort()
        {
            _ended.Cancel();
            _inner.Abort();
        }

        public override void Dispose()
        {
            _ended.Cancel();
            _inner.Dispose();
        }

        // A caller that can cancel its wait, as during the handshake, closes the connection itself then.
        private CancellationToken Until(CancellationToken cancellationToken) =>
            cancellationToken.CanBeCanceled ? cancellationToken : _ended.Token;
    }

    private sealed class Reader(PipeReader inner, Func<CancellationToken, ValueTask> arrival) : PipeReader
    {
        public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
        {
            try
            {
                return await inner.ReadAsync(cancellationToken);
            }
            finally
            {
                await arrival(cancellationToken); // even if the other side has closed the connection: a cut hides that as well
            }
        }

        public override bool TryRead(out ReadResult result)
        {
            result = default;
            return false; // bytes are returned by ReadAsync alone, once their delay is over
        }

        public override void AdvanceTo(SequencePosition consumed) => inner.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) => inner.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => inner.CancelPendingRead();

        public override void Complete(Exception? exception = null) => inner.Complete(exception);
    }
}
