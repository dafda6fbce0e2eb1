using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Clients;

/// <summary>What the clients of a node see when it is back with the log, and the owners have yet to deliver what it has merged.</summary>
public sealed class MergedSlotsTests
{
    private const int Asked = 4;

    private static readonly ClusterShape Seven = LogWorld.Three with { Members = 7 };
    private static readonly int[] Owners = [5, 6];

    [Theory]
    [InlineData("set KEY 1", "get KEY", "1")]
    [InlineData("set KEY 1", "incr KEY", "2")]
    [InlineData("sadd KEY a", "smembers KEY", "[a]")]
    [InlineData("sadd KEY a", "exists other KEY", "1")]
    public void A_command_sees_what_its_node_has_merged(string write, string command, string expected) =>
        LogWorld.Run(Seven, async cluster =>
        {
            var key = await MergeAsync(cluster, key => cluster.AskAsync(Asked, write.Replace("KEY", $"{key}", StringComparison.Ordinal)));
            var asking = cluster.AskAsync(Asked, command.Replace("KEY", $"{key}", StringComparison.Ordinal));
            await cluster.PassAsync(200);
            Assert.False(asking.IsCompleted);
            LetDeliver(cluster, true);
            Assert.Equal(expected, await asking);
        });

    [Theory]
    [InlineData(null)]
    [InlineData(2)]
    public void A_read_of_the_log_sees_a_put_that_has_ended_without_it(int? w) => LogWorld.Run(Seven, async cluster =>
        {
            var key = await MergeAsync(cluster, key => cluster.PutAsync(Asked, key, "v", w: w));
            var reading = cluster.ReadAsync(Asked, key);
            await cluster.PassAsync(200);
            Assert.False(reading.IsCompleted);
            LetDeliver(cluster, true);
            Assert.Equal("v", await reading);
        });

    [Fact]
    public void Owners_that_have_died_stop_no_key() => LogWorld.Run(Seven, async cluster =>
        {
            var key = await MergeAsync(cluster, key => cluster.CallAsync(Asked, $"sadd {key} a"));
            Array.ForEach(Owners, cluster.Crash);
            Assert.Equal("0", await cluster.CallAsync(Asked, $"scard {key}"));
        });

    [Fact]
    public void Owners_that_cannot_deliver_stop_a_key_for_ten_seconds() => LogWorld.Run(Seven, async cluster =>
        {
            var key = await MergeAsync(cluster, key => cluster.CallAsync(Asked, $"sadd {key} a"));
            Assert.Equal("TRYAGAIN", await cluster.CallAsync(Asked, $"scard {key}"));
            await cluster.PassAsync(10_000);
            Assert.Equal("0", await cluster.CallAsync(Asked, $"scard {key}"));
        });

    [Fact]
    public void Gathered_gets_wait_only_for_their_own_slots() => LogWorld.Run(Seven, async cluster =>
        {
            var key = await MergeAsync(cluster, key => cluster.CallAsync(Asked, $"set {key} v"));
            var elsewhere = GetAsync("elsewhere");
            var merged = GetAsync(key);
            await cluster.PassAsync(200);
            Assert.Equal((true, false), (elsewhere.IsCompleted, merged.IsCompleted));
            LetDeliver(cluster, true);
            Assert.True(await merged);

            async Task<bool> GetAsync(Key wanted)
            {
                var gets = cluster.Nodes[Asked].Engine.OpenGets()!;
                gets.Add(wanted);
                await gets.RunAsync();
                return gets.TryValueOf(0, out var value) && value is not null;
            }
        });

    [Fact]
    public void Writes_go_on_while_the_log_is_too_full_for_a_slot_without_enough_owners() => LogWorld.Run(LogWorld.Five, async cluster =>
        {
            var key = cluster.KeyOf(2, 3, 4);
            cluster.Crash(3);
            cluster.Crash(4);
            for (var number = 0; number < 9; number++)
            {
                await cluster.AskAsync(1, $"setrange {{{key}}}{number} {8 << 20} x");
            }

            await cluster.PassAsync(LogWorld.Settling);
            Assert.Equal("CLUSTERDOWN", await cluster.CallAsync(1, $"incr {{{key}}}n"));

            Assert.Equal("1", await cluster.CallAsync(1, $"sadd {key} a"));
            Assert.Equal("1", await cluster.CallAsync(1, $"sadd {key} b"));
        });

    // Writes a key on the smaller side of a partition, and heals that. Ends when the node is back with the log, which serves its other
    // keys.
    private static async Task<Key> MergeAsync(TestCluster cluster, Func<Key, Task> writeAsync)
    {
        var key = cluster.KeyWhere(static owners => owners.Contains(0) && Owners.All(owners.Contains), prefix: "lww:key");
        cluster.Part([Asked, .. Owners]);
        await cluster.PassAsync(3000);
        await writeAsync(key);
        cluster.Heal();
        LetDeliver(cluster, false);
        await cluster.PassAsync(3000);
        Assert.Equal("1", await cluster.CallAsync(Asked, "incr elsewhere"));
        return key;
    }

    // The leader owns the key too, so it must not get the write by a hint or a repair either.
    private static void LetDeliver(TestCluster cluster, bool may)
    {
        var nodes = Enumerable.Range(0, cluster.Nodes.Count).ToList();
        foreach (var (from, to) in nodes.SelectMany(from => nodes.Except([from]).Select(to => (from, to))))
        {
            cluster.Link(from, to).Rule = request =>
                may || request is PeerRequest.ToOwner or PeerRequest.ToVoter || (request is PeerRequest.RunBatch && !Owners.Contains(from))
                    ? Passage.Deliver
                    : Passage.Overload;
        }
    }
}
