using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Simulation.Scheduling;

namespace Toystore.Tests.Node.Worlds;

/// <summary>What becomes of a request between two nodes.</summary>
public enum Passage
{
    /// <summary>It arrives, and so does the answer.</summary>
    Deliver,

    /// <summary>The connection is refused.</summary>
    Refuse,

    /// <summary>The other side has too much to do.</summary>
    Overload,

    /// <summary>It gets lost, which is noticed at the deadline.</summary>
    LoseRequest,

    /// <summary>It arrives, the answer gets lost, and that is noticed at the deadline.</summary>
    LoseReply,

    /// <summary>The connection breaks before it has arrived.</summary>
    BreakBefore,

    /// <summary>The connection breaks when it has arrived and been done.</summary>
    BreakAfter,
}

/// <summary>The way from one node to another.</summary>
internal sealed class Link
{
    private TaskCompletionSource? _gate;

    /// <summary>What becomes of each request; delivered by default.</summary>
    public Func<PeerRequest, Passage> Rule
    {
        get;
        set
        {
            field = value;
            HasRefused = false;
        }
    } = static _ => Passage.Deliver;

    /// <summary>True if the rule has refused the last request of a client. That is evidence that the other node is out of reach.</summary>
    public bool HasRefused { get; set; }

    /// <summary>The delay between the regions of its ends, for a request and again for its reply. Healing leaves it.</summary>
    public TimeSpan Distance { get; set; }

    /// <summary>How long a request is under way; no time by default.</summary>
    public Func<TimeSpan>? Delay { get; set; }

    /// <summary>The time for which each request is held back before it travels; none by default.</summary>
    public Func<PeerRequest, TimeSpan>? DelayOf { get; set; }

    /// <summary>What the sender believes of the way; null: that it is up unless the other node is not.</summary>
    public PeerState? Believed { get; set; }

    /// <summary>Whether the sender hears nothing from the other node, neither here nor through membership.</summary>
    public bool IsSilent { get; set; }

    /// <summary>The version of the peer protocol that the sender believes to speak here.</summary>
    public ushort Version { get; set; } = FrameFormat.VersionMax;

    /// <summary>All that is asked from now on waits.</summary>
    public void Hold() => _gate ??= new TaskCompletionSource();

    /// <summary>What waits goes on.</summary>
    public void Release()
    {
        if (_gate is { } gate)
        {
            _gate = null;
            EventLoop.Outside(gate.SetResult);
        }
    }

    internal Task Gate => _gate?.Task ?? Task.CompletedTask;
}
