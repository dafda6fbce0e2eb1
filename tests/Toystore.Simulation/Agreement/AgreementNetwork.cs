using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Simulation.Chances;

namespace Toystore.Simulation.Agreement;

/// <summary>
/// The network of a <see cref="TopologyWorld"/>. Each message has a random delay, and shares its sender's bandwidth. Lost packets are
/// retransmitted as in TCP: after a round trip in the middle of a message, and at its end after 200 ms, doubling each time. A member that
/// is down drops messages silently.
/// </summary>
/// <param name="chance">Decides delays and losses.</param>
/// <param name="time">The clock of the world.</param>
internal sealed class AgreementWires(Chance chance, TimeProvider time)
{
    private const int HeadBytes = 48;
    private const int PacketBytes = 1448;
    private static readonly TimeSpan FirstTimeout = TimeSpan.FromMilliseconds(200);

    private readonly Dictionary<NodeId, AgreementNetwork> _ends = [];

    /// <summary>The longest time that a message is under way, besides its bytes; the shortest is a fifth of it.</summary>
    public TimeSpan Latency { get; set; } = TimeSpan.FromMilliseconds(2);

    /// <summary>Each member's bandwidth.</summary>
    public double BytesPerSecond { get; set; } = 125e6;

    /// <summary>How often a packet is lost: 0 to less than 1.</summary>
    public double Loss { get; set; }

    public TimeProvider Time => time;

    public void Connect(NodeId node, AgreementNetwork end) => _ends[node] = end;

    public AgreementNetwork? To(NodeId node) => _ends.GetValueOrDefault(node);

    /// <summary>Completes when a message has arrived.</summary>
    public Task CarryAsync(AgreementNetwork from, int bytes)
    {
        var whole = bytes + HeadBytes;
        from.Count(whole);
        var now = time.GetTimestamp();
        from.BusyUntil = Math.Max(now, from.BusyUntil) + (long)(whole / BytesPerSecond * time.TimestampFrequency);
        var delay = (Latency * (0.2 + (0.8 * chance.NextDouble()))) + (Latency * (2 * Loss * (whole / PacketBytes)));
        for (var timeout = FirstTimeout; chance.Hits(Loss); timeout *= 2)
        {
            delay += timeout;
        }

        return Task.Delay(delay + time.GetElapsedTime(now, from.BusyUntil), time, CancellationToken.None);
    }
}

/// <summary>One member's end of the wires.</summary>
internal sealed class AgreementNetwork(AgreementWires wires, NodeId self) : IPeerNetwork, IPeers
{
    private IPeerHandler? _handler;

    public IPeers Peers => this;

    /// <summary>The machine is gone.</summary>
    public bool IsDown { get; set; }

    /// <summary>Messages that it has sent, questions and answers.</summary>
    public long Messages { get; private set; }

    /// <summary>Bytes that it has sent.</summary>
    public long Bytes { get; private set; }

    /// <summary>When all that it has sent has left, by the clock's timestamps.</summary>
    public long BusyUntil { get; set; }

    public void Count(int bytes)
    {
        Messages++;
        Bytes += bytes;
    }

    public ValueTask StartAsync(IPeerHandler handler, CancellationToken cancellationToken)
    {
        _handler = handler;
        wires.Connect(self, this);
        return ValueTask.CompletedTask;
    }

    public ValueTask DisposeAsync()
    {
        IsDown = true;
        return ValueTask.CompletedTask;
    }

    public PeerHealth Health(NodeId node) => default;

    public async ValueTask<PeerReply> CallAsync(
        NodeId to,
        Epoch epoch,
        PeerRequest request,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        try
        {
            return await PassAsync(to, new PeerCall(self, epoch, deadline, request))
                .WaitAsync(deadline.Remaining(wires.Time), wires.Time, cancellationToken);
        }
        catch (TimeoutException)
        {
            return new PeerReply.Lost("no answer in time");
        }
        catch (OperationCanceledException)
        {
            return new PeerReply.Lost("nobody waits any more");
        }
    }

    private async Task<PeerReply> PassAsync(NodeId to, PeerCall call)
    {
        await wires.CarryAsync(this, call.Request is PeerRequest.Register(var question) ? question.Length : 0);
        if (!IsDown && wires.To(to) is { IsDown: false } there)
        {
            var reply = await there._handler!.HandleAsync(call, CancellationToken.None);
            await wires.CarryAsync(there, reply is PeerReply.Register(var answer) ? answer.Length : 0);
            return reply;
        }

        return await new TaskCompletionSource<PeerReply>().Task;
    }
}
