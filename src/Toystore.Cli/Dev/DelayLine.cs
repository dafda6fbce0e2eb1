namespace Toystore.Cli.Dev;

/// <summary>
/// One direction of a connection in a local cluster. Bytes arrive in order, each a delay after it was sent. The sender does not wait for
/// their arrival, so the delay adds latency without limiting throughput. One caller at a time may send.
/// </summary>
/// <param name="network">The network, which knows the delay and the cuts.</param>
/// <param name="from">The peer address of the sender.</param>
/// <param name="to">The peer address of the receiver.</param>
/// <param name="deliver">Hands bytes to the receiver.</param>
/// <param name="ended">Cancelled when the connection is over. Bytes in flight are then lost.</param>
internal sealed class DelayLine(
    DevNetwork network,
    string from,
    string to,
    Func<ReadOnlyMemory<byte>, CancellationToken, ValueTask> deliver,
    CancellationToken ended
)
{
    /// <summary>The bytes in flight at which a sender waits, as for a full TCP window.</summary>
    public const int WindowBytes = 16 << 20;

    private const int OverheadBytes = 512; // the tasks and the timer of each piece

    private readonly Queue<(Task<bool> Arrival, int Bytes)> _inFlight = new();
    private long _bytes;

    /// <summary>Completes with true when all that was sent so far has arrived, or with false if the connection broke first.</summary>
    public Task<bool> Arrival { get; private set; } = Task.FromResult(true);

    /// <summary>Sends bytes, whose memory the caller may reuse afterwards. Waits during a cut, and while the window is full.</summary>
    /// <exception cref="IOException">The connection is over.</exception>
    public async ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancellationToken)
    {
        await network.UntilConnectedAsync(from, to, cancellationToken);
        while (_inFlight.TryPeek(out var oldest) && (oldest.Arrival.IsCompleted || _bytes >= WindowBytes))
        {
            if (!await oldest.Arrival.WaitAsync(cancellationToken))
            {
                throw new IOException($"Bytes from {from} could not be delivered to {to}.");
            }

            _bytes -= _inFlight.Dequeue().Bytes;
        }

        var delay = network.DelayOf(from, to);
        if (delay == TimeSpan.Zero && _inFlight.Count == 0)
        {
            await deliver(bytes, cancellationToken);
            return;
        }

        Arrival = DeliverLateAsync(bytes.ToArray(), delay, Arrival);
        _inFlight.Enqueue((Arrival, bytes.Length + OverheadBytes));
        _bytes += bytes.Length + OverheadBytes;
    }

    private async Task<bool> DeliverLateAsync(byte[] bytes, TimeSpan delay, Task<bool> previous)
    {
        try
        {
            await Task.Delay(delay, network.Time, ended);
            if (!await previous)
            {
                return false;
            }

            await network.UntilConnectedAsync(from, to, ended);
            await deliver(bytes, ended);
            return true;
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or InvalidOperationException)
        {
            return false;
        }
    }
}
