using System.Text;
using Toystore.Commands;
using Toystore.Core;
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

    private const int Database = 1; // keeps the keys out of the listings that other clients check
    private const int KeysMax = 30; // during the faults

    private static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan Lifetime = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan Calm = TimeSpan.FromSeconds(10);

    private readonly Chance _chance = world.For("expiries");
    private Subscriber? _subscriber;
    private bool _isOver;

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

    private static Key KeyOf(string name) => (Key)$"{Prefix}{name}";

    private async Task ListenAsync()
    {
        while (!_isOver)
        {
            await SubscribeAsync(_chance.Pick(world.Nodes));
            _subscriber = null;
            await world.Loop.PassAsync(Step);
        }
    }

    // The connection is not given back, since it takes no other commands.
    private async Task SubscribeAsync(SimulatedNode node)
    {
        if (await node.ConnectAsync() is not { } connection)
        {
            return;
        }

        var subscriber = new Subscriber(world, node);
        connection.Pushed = subscriber.Take;
        if (await connection.AskAsync(Words.Of("psubscribe", $"__keyevent@{Database}__:*expired")) is not Reply.Array)
        {
            return;
        }

        _subscriber = subscriber;
        while (!_isOver && !connection.IsBroken && node.IsUp)
        {
            await world.Loop.PassAsync(Step);
        }

        connection.Pushed = static _ => { };
        await connection.AskAsync(Words.Of("quit"));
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
        Expect(hasField, hash);

        void Expect(bool isWritten, Key expired)
        {
            if (isWritten && subscriber == _subscriber && !subscriber.Announced.Contains(expired))
            {
                world.Violations.Add(FailureKind.Convergence, nameof(ExpiryClient), $"The expiry in {expired} was not announced.");
            }
        }
    }

    private Task<bool> PutAsync(SimulatedNode node, Key name, DateTimeOffset? end)
    {
        var key = Key.From(Databases.Join(Database, name.Memory));
        var value = new Value("1"u8.ToArray(), null, end);
        return world.AskAsync(node.Index, async store => await store.PutAsync(key, value) is WriteOutcome.Done, whenGone: false);
    }

    private static async Task<bool> AskAsync(SimulatedNode node, Words request)
    {
        using var connection = await node.ConnectAsync();
        return connection is not null
            && await Task.WhenAll(connection.Send([Words.Of("select", Database), request, Words.Of("select", 0)])) is [_, Reply.Integer, _];
    }

    private sealed class Subscriber(World world, SimulatedNode node)
    {
        public SimulatedNode Node => node;

        public HashSet<Key> Announced { get; } = [];

        public void Take(Reply message)
        {
            if (message is not Reply.Array([_, _, Reply.Bulk(var channel), Reply.Bulk(var name)]))
            {
                throw new InvalidOperationException($"{message} is no message.");
            }

            var key = Key.From(name.ToArray());
            world.Trace.Note("subscriber", $"{Encoding.ASCII.GetString(channel.Span).Split(':')[1]} {key}");
            if (!Announced.Add(key))
            {
                world.Violations.Add(FailureKind.Outcome, nameof(ExpiryClient), $"{node.Id} announced the expiry in {key} twice.");
            }
        }
    }
}
