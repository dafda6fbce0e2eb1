using System.IO.Pipelines;
using System.Net;
using Toystore.Node.Peers;
using Toystore.Node.Sockets;

namespace Toystore.Cli.Dev;

/// <summary>Connects to peers over the network of a local cluster, with a <see cref="DelayLine"/> in each direction.</summary>
internal sealed class DevTransport(IPeerTransport inner, DevNetwork network) : IPeerTransport
{
    /// <inheritdoc/>
    public SynchronizationContext? Home => inner.Home;

    /// <inheritdoc/>
    public async ValueTask<PeerWire> ConnectAsync(EndPoint endpoint, CancellationToken cancellationToken)
    {
        var there = endpoint.ToString()!;
        await network.UntilConnectedAsync(network.Self, there, cancellationToken);
        await Task.Delay(network.DelayOf(network.Self, there), network.Time, cancellationToken);
        return new Wire(await inner.ConnectAsync(endpoint, cancellationToken), there, network);
    }

    /// <inheritdoc/>
    public ValueTask<IPeerListener> ListenAsync(PeerServer server, EndPoint endpoint, CancellationToken cancellationToken) =>
        inner.ListenAsync(server, endpoint, cancellationToken);

    private sealed class Wire : PeerWire
    {
        // Without a delay, the reader runs on the thread that has received the bytes, as it does in any other cluster.
        private static readonly PipeOptions Inline = new(null, PipeScheduler.Inline, PipeScheduler.Inline, minimumSegmentSize: 16 << 10);

        private readonly PeerWire _inner;
        private readonly DelayLine _outgoing;
        private readonly Pipe _arrived = new(Inline);
        private readonly CancellationTokenSource _ended = new(); // cancels the waits on this connection; needs no disposal

        public Wire(PeerWire inner, string there, DevNetwork network)
        {
            _inner = inner;
            _outgoing = new DelayLine(network, network.Self, there, inner.WriteAsync, _ended.Token);
            _ = ReceiveAsync(there, network);
        }

        public override PipeReader Input => _arrived.Reader;

        public override string Remote => _inner.Remote;

        public override CancellationToken Closed => _inner.Closed;

        public override SocketLoop? Loop => _inner.Loop;

        // A caller that can cancel its wait, as during the handshake, closes the connection itself then.
        public override ValueTask WriteAsync(ReadOnlyMemory<byte> frames, CancellationToken cancellationToken) =>
            _outgoing.SendAsync(frames, cancellationToken.CanBeCanceled ? cancellationToken : _ended.Token);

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

        private async Task ReceiveAsync(string there, DevNetwork network)
        {
            var incoming = new DelayLine(network, there, network.Self, DeliverAsync, _ended.Token);
            Exception? problem = null;
            try
            {
                try
                {
                    await CopyAsync(_inner.Input, incoming);
                }
                finally
                {
                    // The end of the connection follows its last bytes, and a cut hides it as well.
                    await incoming.Arrival;
                    await network.UntilConnectedAsync(there, network.Self, _ended.Token);
                }
            }
            catch (Exception e)
            {
                problem = e;
            }

            await _inner.Input.CompleteAsync();
            await _arrived.Writer.CompleteAsync(problem);
        }

        private async Task CopyAsync(PipeReader input, DelayLine line)
        {
            ReadResult read;
            do
            {
                read = await input.ReadAsync(CancellationToken.None); // closing the connection ends it
                foreach (var segment in read.Buffer)
                {
                    await line.SendAsync(segment, _ended.Token);
                }

                input.AdvanceTo(read.Buffer.End);
            } while (!read.IsCompleted);
        }

        private async ValueTask DeliverAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken) =>
            await _arrived.Writer.WriteAsync(bytes, cancellationToken);
    }
}
