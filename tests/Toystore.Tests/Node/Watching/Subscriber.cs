using Toystore.Node.Watching;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Watching;

/// <summary>A subscriber of keyspace notifications at the first node, which notes their names.</summary>
internal sealed class Subscriber(TestCluster cluster) : FeedListener(prefix: default)
{
    private readonly List<string> _events = [];

    public override bool WantsEvents => true;

    public static async Task<Subscriber> StartAsync(TestCluster cluster)
    {
        var subscriber = new Subscriber(cluster);
        await cluster.Nodes[0].Engine.Feed.TryFlushAsync();
        await cluster.Nodes[0].Engine.Feed.AddAsync(subscriber);
        return subscriber;
    }

    public async Task<string> TakeAsync(int milliseconds)
    {
        await cluster.PassAsync(milliseconds);
        var events = string.Join(' ', _events);
        _events.Clear();
        return events;
    }

    public override void Take(WatchEvent.OfKey change) { }

    public override void Take(KeyEvent happened) => _events.Add(happened.Name);
}
