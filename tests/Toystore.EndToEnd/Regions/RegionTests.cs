using Toystore.Client;
using Toystore.EndToEnd.Dev;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Regions;

/// <summary>The promises of regions, on the clusters of <c>toystore dev --regions</c>: n1 to n3 are east, and n4 to n6 west.</summary>
[ManyProcessors]
public sealed class RegionTests : LocalClusterTests
{
    private static readonly string[] TwoRegions = ["--regions", "2", "--delay", "80ms", "--durability", "os"];
    private static readonly string[] EastVotes = [.. TwoRegions, "--voters", "east"];
    private static readonly int[] Numbers = [.. Enumerable.Range(0, 12)];

    [Fact]
    public async Task Carts_take_items_in_both_regions_during_a_cut_and_have_all_afterwards_and_deleted_keys_stay_deleted()
    {
        var dev = await StartWithAsync([.. EastVotes, "--request-timeout", "60s"]);
        using var east = Connect(1);
        using var west = Connect(4);
        await AddAsync(east, "bread");
        List<(string Key, IToystore Deleter)> doomed = [("carts/a", east), ("carts/b", west), ("global", east)];
        foreach (var (key, _) in doomed)
        {
            await east.SetAsync(key, "old", cancellationToken: Cancel);
            await Polling.UntilAsync($"west has {key}", async () => await ReadAsync(west, key) is ReadOutcome.Found, Cancel);
        }

        await DevAsync("cut", "east", "west");
        await Task.WhenAll(AddAsync(east, "eggs"), AddAsync(west, "milk"));
        await Task.WhenAll(UntilAsync(east, "west", "dead"), UntilAsync(west, "east", "dead"));
        await Task.WhenAll(AddAsync(east, "jam"), AddAsync(west, "tea"));
        foreach (var (key, deleter) in doomed)
        {
            var seen = Assert.IsType<ReadOutcome.Found>(await ReadAsync(deleter, key)).Context;
            Expect.Done(await deleter.DeleteAsync(key, new WriteOptions { Context = seen }, Cancel));
        }

        Assert.Equal("bread eggs jam", await ItemsAsync(east, 0));
        Assert.IsType<ReadOutcome.Found>(await ReadAsync(west, "carts/a"));

        await DevAsync("heal");
        await Task.WhenAll(UntilAsync(east, "west", "alive"), UntilAsync(west, "east", "alive"));
        (await ToystoreAsync("hints", "wait", "--node", Members()[0].Http)).Expect(0);
        foreach (var region in (IToystore[])[east, west])
        {
            foreach (var number in Numbers)
            {
                await Polling.UntilAsync(
                    $"cart {number} is whole",
                    async () => await ItemsAsync(region, number) == "bread eggs jam milk tea",
                    Cancel
                );
            }

            foreach (var (key, _) in doomed)
            {
                Assert.IsType<ReadOutcome.NotFound>(await ReadAsync(region, key));
            }
        }

        await StopAsync(dev);
    }

    [Fact]
    public async Task Local_requests_are_answered_while_global_ones_wait_for_a_frozen_home()
    {
        // Neither a timeout nor the failure detector may release a request that waits for east.
        var dev = await StartWithAsync([.. EastVotes, "--request-timeout", "60s"], KeyValuePair.Create("TOYSTORE_PROBE_INTERVAL", "1m"));
        using var west = Connect(4);
        using var local = await RawRedis.ConnectAsync(7104 + Offset, Cancel);
        using var global = await RawRedis.ConnectAsync(7104 + Offset, Cancel);
        await UseLocalKeysAsync("bread");
        Assert.Equal(":1\r\n", global.Ask("INCR", "{slot}counter"));

        await DevAsync("pause", "east");
        global.Send("GET {slot}counter\r\nSET {slot}key value\r\nINCR {slot}counter\r\n");
        var counting = west.UpdateAsync("{slot}other", new Update.Add(1), cancellationToken: Cancel).AsTask();
        await UseLocalKeysAsync("milk");
        Assert.False(counting.IsCompleted, counting.IsCompleted ? $"The global request has ended: {await counting}" : null);

        await DevAsync("start", "east");
        Expect.Done(await counting);
        await StopAsync(dev);

        async Task UseLocalKeysAsync(string item)
        {
            Assert.Equal("+OK\r\n", local.Ask("SET", "carts/{slot}", "1", "EX", "600"));
            Assert.Equal("$1\r\n1\r\n", local.Ask("GET", "carts/{slot}"));
            Assert.Equal("+OK\r\n", local.Ask("MSET", "carts/a", "2", "carts/b", "3"));
            Assert.Equal("*2\r\n$1\r\n2\r\n$1\r\n3\r\n", local.Ask("MGET", "carts/a", "carts/b"));
            Assert.Equal(":2\r\n", local.Ask("DEL", "carts/a", "carts/b"));
            Assert.Contains("local prefix 'carts/'", local.Ask("INCR", "carts/{slot}"), StringComparison.Ordinal);
            await AddAsync(west, item);
        }
    }

    [Fact]
    public async Task With_a_witness_killing_the_home_loses_no_write_grants_no_lock_twice_and_needs_no_operator()
    {
        var dev = await StartWithAsync([.. TwoRegions, "--witness"]);
        using var east = Connect(1);
        using var west = Connect(4);
        await using var load = new GlobalLoad("failing", east, west);
        await load.ProgressAsync();

        await DevAsync("kill", "east");
        await load.ProgressAsync();
        await load.CheckAsync(west);

        await DevAsync("start", "east");
        await load.CheckAsync(east);
        await StopAsync(dev);
    }

    private static ValueTask<ReadOutcome> ReadAsync(IToystore store, string key) => store.GetAsync(key, cancellationToken: Cancel);

    private static async Task AddAsync(IToystore store, string item)
    {
        foreach (var number in Numbers)
        {
            await store.UpdateAsync<Cart>($"carts/{number}", cart => new Cart([.. cart?.Items ?? [], item]), Cart.Merge, Cancel);
        }
    }

    private static async Task<string> ItemsAsync(IToystore store, int number) =>
        string.Join(' ', (await store.GetAsync<Cart>($"carts/{number}", Cart.Merge, cancellationToken: Cancel))!.Items.Order());

    private static Task UntilAsync(ToystoreHttpClient client, string region, string state) =>
        Polling.UntilAsync(
            $"{region} is {state}",
            async () =>
                (await client.StatusAsync(Cancel)).Members.Count(member => member.Region == region && member.Membership?.State == state)
                == 3,
            Cancel
        );

    private static async Task StopAsync(RunningProcess dev)
    {
        dev.Interrupt();
        (await dev.EndAsync(Cancel)).Expect(0);
    }

    private async Task DevAsync(params string[] words) => (await ToystoreAsync(["dev", .. words, "--data", Data])).Expect(0);

    private ToystoreHttpClient Connect(int node) =>
        new(
            new ToystoreHttpOptions
            {
                Nodes = [new Uri($"http://{Members()[node - 1].Http}")],
                RingInterval = null,
                Timeout = Polling.Limit,
            }
        );

    private sealed record Cart(string[] Items)
    {
        public static Cart Merge(Cart one, Cart other) => new([.. one.Items.Union(other.Items)]);
    }
}
