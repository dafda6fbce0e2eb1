using System.Text;
using Toystore.Commands;
using Toystore.Core.Bytes;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Publishing;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Publishing;

public sealed class PublisherTests
{
    [Fact]
    public void A_message_reaches_whoever_listens_anywhere_and_counts_them_all() =>
        TestCluster.Run(async cluster =>
        {
            var listeners = Enumerable.Range(0, 3).Select(_ => new Listener()).ToList();
            cluster.Nodes[0].Listeners.Add(ChannelKind.Channel, Bytes("news"), listeners[0]);
            cluster.Nodes[1].Listeners.Add(ChannelKind.Channel, Bytes("news"), listeners[1]);
            cluster.Nodes[2].Listeners.Add(ChannelKind.Pattern, Bytes("n*"), listeners[2]);
            cluster.Nodes[2].Listeners.Add(ChannelKind.Shard, Bytes("news"), listeners[2]);
            Assert.Equal(3, await PublishAsync(cluster, 1, "news", "hello"));
            Assert.Equal(0, await PublishAsync(cluster, 1, "other", "hello"));
            Assert.Equal(["news hello"], listeners[0].Taken);
            Assert.Equal(["news hello"], listeners[1].Taken);
            Assert.Equal(["n*: news hello"], listeners[2].Taken);
            cluster.Nodes[1].Listeners.Remove(ChannelKind.Channel, Bytes("news"), listeners[1]);
            Assert.Equal(2, await PublishAsync(cluster, 0, "news", "again"));
            Assert.Equal(["news hello"], listeners[1].Taken);
        });

    [Fact]
    public void A_member_that_is_away_misses_messages_and_holds_up_nobody_for_long() =>
        TestCluster.Run(async cluster =>
        {
            var there = new Listener();
            var away = new Listener();
            cluster.Nodes[1].Listeners.Add(ChannelKind.Channel, Bytes("news"), there);
            cluster.Nodes[2].Listeners.Add(ChannelKind.Channel, Bytes("news"), away);
            cluster.Link(0, 2).Rule = static _ => Passage.LoseRequest;
            var began = cluster.Time.GetTimestamp();
            Assert.Equal(1, await PublishAsync(cluster, 0, "news", "hello"));
            Assert.InRange(cluster.Time.GetElapsedTime(began), TimeSpan.Zero, TimeSpan.FromSeconds(2.1));
            Assert.Equal(["news hello"], there.Taken);
            Assert.Empty(away.Taken);
        });

    [Fact]
    public void Any_member_knows_who_listens_in_the_whole_cluster() =>
        TestCluster.Run(async cluster =>
        {
            var listener = new Listener();
            foreach (var node in cluster.Nodes)
            {
                node.Listeners.Add(ChannelKind.Channel, Bytes("all"), listener);
            }

            cluster.Nodes[0].Listeners.Add(ChannelKind.Channel, Bytes("all"), new Listener());
            cluster.Nodes[2].Listeners.Add(ChannelKind.Channel, Bytes("one"), listener);
            Assert.Equal(["all 4", "one 1"], await CountAsync("*"));
            Assert.Equal(["one 1"], await CountAsync("o?e"));
            Assert.Equal(["none 0", "one 1"], await CountAsync("", "one", "none"));

            async Task<IEnumerable<string>> CountAsync(string pattern, params string[] names) =>
                (await cluster.Nodes[1].Engine.Publisher.CountAsync(ChannelKind.Channel, Bytes(pattern), [.. names.Select(Bytes)]))
                    .Select(channel => $"{Encoding.UTF8.GetString(channel.Name.Span)} {channel.Listeners}")
                    .Order();
        });

    [Fact]
    public void Patterns_count_by_their_cost_once_and_until_their_last_listener_has_left()
    {
        var listeners = new Listeners();
        var one = new Listener();
        var other = new Listener();
        var costly = Enumerable.Range(0, 5).Select(static at => Bytes($"{at}*{new string('a', 4000)}")).ToList();
        Assert.False(listeners.HasCapacityFor(costly));
        Assert.True(listeners.HasCapacityFor([.. costly[..4], .. costly[..4]]));
        costly[..4].ForEach(pattern => listeners.Add(ChannelKind.Pattern, pattern, one));
        listeners.Add(ChannelKind.Pattern, costly[0], other);

        Assert.True(listeners.HasCapacityFor(costly[..4]));
        Assert.True(listeners.HasCapacityFor(Enumerable.Range(0, 10_000).Select(static at => Bytes($"user:{at}:*"))));
        listeners.Remove(ChannelKind.Pattern, costly[0], one);
        Assert.False(listeners.HasCapacityFor([costly[4]]));
        listeners.Remove(ChannelKind.Pattern, costly[0], other);
        Assert.True(listeners.HasCapacityFor([costly[4]]));
    }

    [Theory]
    [InlineData("aaaa")]
    [InlineData("a*")]
    [InlineData("*b")]
    [InlineData("*aaaaaaab")]
    [InlineData("a*a?[a-c]*aab*")]
    [InlineData("*[bcdefghijk]")]
    public void Matching_takes_no_more_steps_than_a_pattern_is_charged(string pattern)
    {
        var stepsLeft = GlobPattern.StepsBound(Bytes(pattern).Span, 100) + 1;
        Assert.NotNull(GlobPattern.Matches(Bytes(pattern).Span, Bytes(new string('a', 100)).Span, ref stepsLeft));
    }

    [Fact]
    public void A_search_for_channels_that_is_too_slow_at_any_member_is_refused() =>
        TestCluster.Run(async cluster =>
        {
            var publisher = cluster.Nodes[1].Engine.Publisher;
            for (var index = 0; index < 40; index++)
            {
                cluster.Nodes[2].Listeners.Add(ChannelKind.Channel, Bytes($"{new string('a', 4000)}{index}"), new Listener());
            }

            Assert.Equal(4, (await publisher.CountAsync(ChannelKind.Channel, Bytes("*a*7"), [])).Count);
            var slow = Bytes($"*[{new string('b', 2000)}]");
            await Assert.ThrowsAsync<CommandException>(async () => await publisher.CountAsync(ChannelKind.Channel, slow, []));
        });

    [Fact]
    public void A_message_reaches_all_regions_and_waits_for_others_only_without_a_listener_in_its_own() =>
        TestCluster.Run(ClusterShape.Of(new RegionPlan()), async cluster =>
        {
            var far = new Listener();
            cluster.Nodes[3].Listeners.Add(ChannelKind.Channel, Bytes("news"), far);
            Assert.Equal(1, await PublishAsync(cluster, 0, "news", "first"));

            cluster.Nodes[1].Listeners.Add(ChannelKind.Channel, Bytes("news"), new Listener());
            Assert.Equal(1, await PublishAsync(cluster, 0, "news", "second"));
            Assert.Equal(["news first"], far.Taken);
            await cluster.PassAsync(50);
            Assert.Equal(["news first", "news second"], far.Taken);
        });

    [Fact]
    public void Scripts_are_sent_to_a_lost_region_without_waiting_for_it() =>
        TestCluster.Run(ClusterShape.Of(new RegionPlan()), async cluster =>
        {
            cluster.LinksBetween("east", "west").ForEach(static link => link.Rule = static _ => Passage.LoseRequest);
            var began = cluster.Time.GetTimestamp();
            await cluster.Nodes[0].Engine.Scripts.LoadAsync(Bytes("return 1"));
            await cluster.Nodes[0].Engine.Scripts.FlushAsync();
            Assert.InRange(cluster.Time.GetElapsedTime(began).TotalMilliseconds, 0, 10);
            Assert.Equal(5, cluster.Fabric.Sent.Count(static sent => sent.Request is PeerRequest.Scripts { Action: ScriptAction.Load }));
        });

    [Theory]
    [InlineData("return redis.call('publish', 'news', 'x')", "3")]
    [InlineData("return {redis.call('spublish', 'news', 'x'), redis.pcall('publish', 'other', 'x')}", "[1 0]")]
    [InlineData("local function send() return redis.call('publish', 'news', 'x') end send() return send()", "3")]
    [InlineData("local n = 0 for i = 1, 2500 do n = n + redis.call('publish', 'n' .. i, 'x') end return n", "2500")]
    public void PUBLISH_in_a_script_counts_the_listeners_of_all_members(string script, string reply) =>
        RunWithListeners(async (cluster, _) => Assert.Equal(reply, await EvalAsync(cluster, script)));

    [Fact]
    public void PUBLISH_in_a_transaction_waits_for_no_member() =>
        RunWithListeners(
            async (cluster, listener) =>
            {
                Assert.Equal("[1 0]", await cluster.ExecAsync(0, "incr k", "publish news x"));
                await cluster.PassAsync(50);
                Assert.Equal(["news x"], listener.Taken);
                Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.AskChannels);
            }
        );

    [Fact]
    public void A_script_that_publishes_while_somebody_listens_writes_and_sends_everything_once() =>
        RunWithListeners(
            async (cluster, listener) =>
            {
                const string Script =
                    "for i = 1, 50 do if redis.call('publish', 'news', i) == 0 then break end end return redis.call('incr', KEYS[1])";
                Assert.Equal("1", await EvalAsync(cluster, Script));
                await cluster.PassAsync(50);
                Assert.Equal(Enumerable.Range(1, 50).Select(static number => $"news {number}"), listener.Taken);
            }
        );

    [Fact]
    public void A_script_that_ignores_the_count_asks_nobody_for_it() =>
        RunWithListeners(
            async (cluster, listener) =>
            {
                await EvalAsync(cluster, "local call = redis.call call('publish', 'news', call('incr', KEYS[1]))");
                await cluster.PassAsync(50);
                Assert.Equal(["news 1"], listener.Taken);
                Assert.DoesNotContain(cluster.Fabric.Sent, static sent => sent.Request is PeerRequest.AskChannels);
            }
        );

    [Fact]
    public void A_silent_member_does_not_fail_a_script_that_counts_listeners_and_is_not_waited_for_again() =>
        RunWithListeners(
            async (cluster, _) =>
            {
                await cluster.PassAsync(3000);
                var silent = cluster.Link(cluster.Leader(), cluster.OwnersOf("k").Skip(1).Max());
                silent.Rule = static _ => Passage.LoseRequest;
                var began = cluster.Time.GetTimestamp();
                Assert.Equal("2", await EvalAsync(cluster, "return redis.call('publish', 'news', 'x')"));
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalSeconds, 0, 1);

                silent.IsSilent = true;
                began = cluster.Time.GetTimestamp();
                Assert.Equal("2", await EvalAsync(cluster, "return redis.call('publish', 'news', 'x')"));
                Assert.InRange(cluster.Time.GetElapsedTime(began).TotalSeconds, 0, 0.2);
            }
        );

    // Each member has one listener that gets "news". The scenario is given that of the first member.
    private static void RunWithListeners(Func<TestCluster, Listener, Task> scenario) =>
        TestCluster.Run(cluster =>
        {
            var listener = new Listener();
            cluster.Nodes[0].Listeners.Add(ChannelKind.Channel, Bytes("news"), listener);
            cluster.Nodes[1].Listeners.Add(ChannelKind.Channel, Bytes("news"), new Listener());
            cluster.Nodes[2].Listeners.Add(ChannelKind.Pattern, Bytes("n*"), new Listener());
            cluster.Nodes[2].Listeners.Add(ChannelKind.Shard, Bytes("news"), new Listener());
            return scenario(cluster, listener);
        });

    private static async Task<string> EvalAsync(TestCluster cluster, string script) =>
        Asking.Text(await cluster.Nodes[cluster.OwnersOf("k")[0]].Engine.Commands.RunAsync(Words.Of("eval", script, 1, "k")));

    private static ReadOnlyMemory<byte> Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static ValueTask<long> PublishAsync(TestCluster cluster, int node, string channel, string message) =>
        cluster.Nodes[node].Engine.Publisher.PublishAsync(ChannelKind.Channel, Bytes(channel), Bytes(message));

    private sealed class Listener : IListener
    {
        public List<string> Taken { get; } = [];

        public void Take(
            ChannelKind kind,
            ReadOnlyMemory<byte> pattern,
            ReadOnlyMemory<byte> channel,
            ReadOnlyMemory<byte> message,
            int sharers
        ) =>
            Taken.Add(
                (pattern.IsEmpty ? "" : Encoding.UTF8.GetString(pattern.Span) + ": ")
                    + $"{Encoding.UTF8.GetString(channel.Span)} {Encoding.UTF8.GetString(message.Span)}"
            );
    }
}
