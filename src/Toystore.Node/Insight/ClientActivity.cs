using Toystore.Node.Runtime;

namespace Toystore.Node.Insight;

/// <summary>The slow and the frequent requests of this node's clients, over all protocols.</summary>
internal sealed class ClientActivity
{
    public ClientActivity(TimeProvider time)
    {
        Waits = new RecentWaits(time);
        Slow = new SlowLog(Waits, time);
        Sampler = new RequestSampler(time);
    }

    /// <summary>The waits that explain slow requests.</summary>
    public RecentWaits Waits { get; }

    /// <summary>The slow requests.</summary>
    public SlowLog Slow { get; }

    /// <summary>The frequent keys and commands.</summary>
    public RequestSampler Sampler { get; }
}
