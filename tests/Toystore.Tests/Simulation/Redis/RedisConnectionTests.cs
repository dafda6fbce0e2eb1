using Toystore.Commands;
using Toystore.Simulation.Redis;
using Toystore.Simulation.Workloads;
using Toystore.Simulation.Worlds;

namespace Toystore.Tests.Simulation.Redis;

/// <summary>Simulated clients at the real Redis endpoint.</summary>
public sealed class RedisConnectionTests
{
    private const string K = $"{OrderPlan.Prefix}k"; // the oracles of plain writes leave such keys alone

    [Fact]
    public void A_pipeline_gets_its_replies_in_order() =>
        Run(static async world =>
        {
            using var connection = await world.ConnectAsync(0);
            var replies = await Task.WhenAll(
                connection!.Send([Words.Of("set", K, 1), .. RedisConnection.Transaction(Words.Of("incr", K)), Words.Of("get", "b")])
            );

            Assert.Equal([Reply.Ok, Reply.Ok, new Reply.Simple("QUEUED")], replies[..3]);
            Assert.Equal([Reply.Of(2)], Assert.IsType<Reply.Array>(replies[3]).Items);
            Assert.Equal(Reply.Null.Instance, replies[4]);
        });

    [Fact]
    public void A_request_behind_a_blocking_pop_waits_for_it_on_the_virtual_clock() =>
        Run(static async world =>
        {
            using var connection = await world.ConnectAsync(0);
            var began = world.Loop.Now;
            var replies = await Task.WhenAll(connection!.Send([Words.Of("blpop", "list", 60), Words.Of("incr", K)]));

            Assert.Equal([Reply.NullArray.Instance, Reply.One], replies);
            Assert.InRange(TimeSpan.FromTicks(world.Loop.Now - began).TotalSeconds, 59, 62);
        });

    [Fact]
    public void A_connection_breaks_when_its_node_dies_and_the_next_process_takes_new_ones() =>
        Run(static async world =>
        {
            using var connection = await world.ConnectAsync(0);
            var waiting = connection!.AskAsync(Words.Of("blpop", "list", 0));
            await world.Loop.PassAsync(TimeSpan.FromSeconds(1));
            world.Nodes[0].Kill(powerLoss: false);

            Assert.Null(await waiting);
            Assert.Null(await world.ConnectAsync(0));
            await world.StartAllAsync();
            Assert.Null(await connection.AskAsync(Words.Of("ping")));
            Assert.Equal(new Reply.Simple("PONG"), await world.AskRedisAsync(0, Words.Of("ping")));
        });

    private static void Run(Func<World, Task> test)
    {
        var world = new World(1, new Shape());
        world.Loop.Run(async () =>
        {
            await world.StartAllAsync();
            await world.Loop.PassAsync(TimeSpan.FromSeconds(5));
            await test(world);
        });
        Assert.Null(world.Violations.First);
    }
}
