using Toystore.Core.Placement;
using Toystore.Node.Membership;

namespace Toystore.Cli.Dev;

/// <summary>
/// Sends membership packets over the network of a local cluster. Each node drops or delays the packets that it sends, so receivers need
/// not.
/// </summary>
internal sealed class DevGossip(IGossipTransport inner, DevNetwork network) : IGossipTransport
{
    private const int UnderWayMax = 1000;

    private int _underWay;

    /// <inheritdoc/>
    public SynchronizationContext? Home => inner.Home;

    /// <inheritdoc/>
    public ValueTask StartAsync(GossipReceiver receiver, CancellationToken cancellationToken) =>
        inner.StartAsync(receiver, cancellationToken);

    /// <inheritdoc/>
    public void Send(Endpoint to, ReadOnlySpan<byte> packet)
    {
        var there = to.ToString();
        if (network.IsCut(network.Self, there))
        {
            return;
        }

        var delay = network.DelayOf(network.Self, there);
        if (delay == TimeSpan.Zero)
        {
            inner.Send(to, packet);
        }
        else if (Volatile.Read(ref _underWay) < UnderWayMax)
        {
            _ = SendLateAsync(to, packet.ToArray(), delay);
        }
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => inner.DisposeAsync();

    private async Task SendLateAsync(Endpoint to, byte[] packet, TimeSpan delay)
    {
        Interlocked.Increment(ref _underWay);
        await Task.Delay(delay, network.Time, CancellationToken.None);
        Interlocked.Decrement(ref _underWay);
        inner.Send(to, packet);
    }
}
