using Toystore.Simulation.Scheduling;

namespace Toystore.Tests.Client.Simulated;

/// <summary>A TCP connection from the client to a node, which delays, holds back or loses what is sent on it.</summary>
internal sealed class FakeConnection(FakeNetwork network, string address, FakeNode node)
{
    /// <summary>Raised when the node's end is closed.</summary>
    public event Action? Broke;

    /// <summary>The host that the client has asked for.</summary>
    public string Address => address;

    public FakeNode Node => node;

    public bool IsClosed { get; private set; }

    /// <summary>True once a NAT on the way drops all of its packets.</summary>
    public bool IsForgotten { get; set; }

    /// <summary>The time at which a fault last cut it, or held its bytes back.</summary>
    public TimeSpan? FaultedAt { get; private set; }

    /// <summary>The number of calls that the node has yet to answer.</summary>
    public int Running { get; set; }

    /// <summary>Asks the client to close a connection that is shared; null for any other.</summary>
    public Action? AskToClose { get; set; }

    private EventLoop Loop => network.Cluster.Loop;

    public void Close() => IsClosed = true;

    /// <summary>Notes a fault that the calls which are running have met, though their answers are not due yet.</summary>
    public void NoteFault()
    {
        if (Running > 0)
        {
            FaultedAt = network.Cluster.Now;
        }
    }

    /// <summary>Closes the node's end, which the client notices unless the connection is forgotten.</summary>
    public void Break()
    {
        FaultedAt = network.Cluster.Now;
        if (!IsForgotten && !IsClosed)
        {
            IsClosed = true;
            Broke?.Invoke();
        }
    }

    /// <summary>Sends something to the node. <paramref name="arrive"/> runs when the node gets to it, if it ever does.</summary>
    public void ToNode(string? call, bool isRepeat, Action arrive)
    {
        network.NoteSent(this, call, isRepeat);
        Carry(arrive);
    }

    /// <summary>Sends something to the client.</summary>
    public void ToClient(Action arrive) =>
        Carry(() =>
        {
            network.NoteHeard(this);
            arrive();
        });

    private void Carry(Action arrive)
    {
        Loop.After(network.Latency, Loop.World, Deliver);

        void Deliver()
        {
            if (IsClosed)
            {
                return;
            }

            if (!IsForgotten && node.Phase is not (NodePhase.Hung or NodePhase.Vanished))
            {
                arrive();
                return;
            }

            FaultedAt = network.Cluster.Now;
            if (!IsForgotten && node.Phase == NodePhase.Hung)
            {
                network.WhenAwake(Deliver);
            }
        }
    }
}
