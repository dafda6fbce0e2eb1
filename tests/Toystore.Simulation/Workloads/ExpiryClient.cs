using Toystore.Commands;
using Toystore.Core;
using Toystore.Node;
using Toystore.Node.Watching;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// Writes keys that expire once each, and subscribes to keyspace notifications. Through all faults, no expiry may be announced twice. Once
/// the faults have ended, none may be missing either, even if its key is written again at once.
/// </summary>
internal sealed class ExpiryClient(World world)
{
    /// <summary>The beginning of its keys.</summary>
    public const string Prefix = "timer:";

    private const int KeysMax = 30; // during the faults

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(10);

    private readonly Chance _chance = world.For("expiries");
    private Subscriber? _subscriber;
    private bool _isOver;

    private long Recoveries => world.Nodes.Sum(static node => node.Engine?.Recoveries ?? 0);

    /// <summary>Writes until a tick of the loop, and listens until <see cref="EndAsync"/> has ended.</summary>
    public Task RunAsync(long until) => Task.WhenAll(ListenAsync(), WriteAsync(until));

    /// <summary>Checks that a healthy cluster misses no expiry.</summary>
    public async Task EndAsync()
    {
        await world.Loop.PassAsync(Calm);
        var clocks = world.Nodes.ConvertAll(static node => node.Clock.GetUtcNow());
        if (_subscriber is { } subscriber && clocks.Max() - clocks.Min() < Expiries.ClockSkewMax / 2)
        {
            await Task.WhenAll(
                ExpectAsync(subscriber, "left", isRewritten: false),
                ExpectAsync(subscriber, "rewritten", isRewritten: true)
            );
        }

        _isOver = true;
    }

    // Another database keeps the keys out of the listings that other clients check.
    private static Key KeyOf(string name) => Key.From(Databases.Join(1, ((Key)$"{Prefix}{name}").Memory));

    private async Task ListenAsync()
    {
        while (!_isOver)
        {
            var node = _chance.Pick(world.Nodes);
            await world.AskNodeAsync(node.Index, engine => SubscribeAsync(engine, node), whenGone: false);
            _subscriber = null;
            await world.Loop.PassAsync(Step);
        }
    }

    private async ValueTask<bool> SubscribeAsync(NodeEngine engine, SimulatedNode node)
    {
        if (engine.Feed.IsStopped)
        {
            return false;
        }

        var subscriber = new Subscriber(world, node);
        await engine.Feed.AddAsync(subscriber);
        _subscriber = subscriber;
        while (!_isOver && !engine.Feed.IsStopped)
        {
            await Task.Delay(Step, node.Clock);
        }

        engine.Feed.Remove(subscriber);
        return true;
    }

    private async Task WriteAsync(long until)
    {
        for (var number = 0; world.Loop.Now < until; number++)
        {
            var node = _chance.Pick(world.Nodes);
            await PutAsync(node, KeyOf($"{number}"), node.Clock.GetUtcNow() + _chance.Between(Step, Lifetime));
            await world.Loop.PassAsync(world.Shape.Duration / KeysMax);
        }
    }

    private async Task ExpectAsync(Subscriber subscriber, string name, bool isRewritten)
    {
        var node = subscriber.Node;
        var key = KeyOf(name);
        var hash = KeyOf($"hash:{name}");
        var end = node.Clock.GetUtcNow() + Lifetime;
        var hasKey = await PutAsync(node, key, end);
        var hasField =
            await AskAsync(node, Words.Of("hset", hash, "lasting", 1))
            && await AskAsync(node, Words.Of("hsetex", hash, "pxat", end.ToUnixTimeMilliseconds(), "fields", 1, "brief", 1));
        if (node.Clock.GetUtcNow() + Step >= end)
        {
            return;
        }

        var recoveries = Recoveries;
        while (world.Nodes.Exists(each => each.Clock.GetUtcNow() <= end))
        {
            await world.Loop.PassAsync(Step / 10);
        }

        if (isRewritten)
        {
            var writes = await Task.WhenAll(PutAsync(node, key, null), AskAsync(node, Words.Of("hset", hash, "brief", 2)));
            hasKey &= writes[0];
            hasField &= writes[1];
        }

        await world.Loop.PassAsync(Calm);
        Expect(hasKey, key);

        // Even without a fault, a short timeout may interrupt the round that removes the field. Its events are not recovered with it.
        Expect(hasField && Recoveries == recoveries, hash);

        void Expect(bool isWritten, Key expired)
        {
            if (isWritten && subscriber == _subscriber && !subscriber.Announced.Contains(expired))
            {
                world.Violations.Add(FailureKind.Convergence, nameof(ExpiryClient), $"The expiry in {expired} was not announced.");
            }
        }
    }

    private Task<bool> PutAsync(SimulatedNode node, Key key, DateTimeOffset? end) =>
        world.AskNodeAsync(
            node.Index,
            async engine => await engine.Store.PutAsync(key, new Value("1"u8.ToArray(), null, end)) is WriteOutcome.Done,
            whenGone: false
        );

    private Task<bool> AskAsync(SimulatedNode node, Words request) =>
        world.AskNodeAsync(node.Index, async engine => await engine.Commands.RunAsync(request) is not Reply.Error, whenGone: false);

    private sealed class Subscriber(World world, SimulatedNode node) : FeedListener(prefix: default)
    {
        public SimulatedNode Node => node;

        public HashSet<Key> Announced { get; } = [];

        public override bool WantsEvents => true;

        public override void Take(WatchEvent.OfKey change) { }

        public override void Take(KeyEvent happened)
        {
            var name = happened.Key.ToString();
            if (happened.Name is not ("expired" or "hexpired") || !name.Contains(ExpiryClient.Prefix, StringComparison.Ordinal))
            {
                return;
            }

            world.Trace.Note("subscriber", $"{happened.Name} {name}");
            if (!Announced.Add(Key.From(happened.Key.Span.ToArray())))
            {
                world.Violations.Add(FailureKind.Outcome, nameof(ExpiryClient), $"{node.Id} announced the expiry in {name} twice.");
            }
        }
    }
}
