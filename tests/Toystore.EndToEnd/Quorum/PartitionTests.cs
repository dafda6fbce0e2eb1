using System.Net;
using Toystore.Client;
using Toystore.EndToEnd.Dev;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;
using Toystore.EndToEnd.Workloads;

namespace Toystore.EndToEnd.Quorum;

/// <summary>The README's promise, with the five nodes of <c>toystore dev</c> and <c>dev cut n1,n2</c>: both sides go on.</summary>
[ManyProcessors]
public sealed class PartitionTests : LocalClusterTests
{
    private static readonly int[] Numbers = [.. Enumerable.Range(0, 30)];
    private static readonly ReadOptions LongRead = new() { Timeout = TimeSpan.FromMinutes(1) };
    private static readonly WriteOptions LongWrite = new() { Timeout = TimeSpan.FromMinutes(1) };
    private static readonly string[][] Sides =
    [
        ["n1", "n2"],
        ["n5", "n4", "n3"],
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true, Traits = ["Category", "FullCheck"])]
    public async Task Every_cart_takes_an_item_on_both_sides_and_the_smaller_side_has_only_stale_reads_of_other_keys(bool hasStaleReads)
    {
        var dev = await StartAsync(hasStaleReads ? [new("TOYSTORE_STALE_READS", "on")] : []);
        using var left = Connect("n1");
        using var right = Connect("n5");
        await FillAsync(left);
        (await ToystoreAsync("dev", "cut", "n1,n2", "--data", Data)).Expect(0);
        await UntilAcrossTheCutAsync("dead");

        foreach (var number in Numbers)
        {
            await Task.WhenAll(AddAsync(left, number, "eggs"), AddAsync(right, number, "milk"));
        }

        await ReadAllAsync(Sides[0], hasLog: false, hasStaleReads);
        await ReadAllAsync(Sides[1], hasLog: true, hasStaleReads);

        (await ToystoreAsync("dev", "heal", "--data", Data)).Expect(0);
        await UntilAcrossTheCutAsync("alive");
        (await ToystoreAsync("hints", "wait", "--node", Members()[0].Http)).Expect(0);
        foreach (var number in Numbers)
        {
            var cart = await right.GetAsync<Cart>($"carts/{number}", Cart.Merge, LongRead, Cancel);
            Assert.Equal(number % 2 == 0 ? ["bread", "eggs", "milk"] : ["eggs", "milk"], cart!.Items.Order());
        }

        dev.Interrupt();
        (await dev.EndAsync(Cancel)).Expect(0);
    }

    // Each update has to succeed at once, so it gets all the time that a slow machine may need.
    private static async Task AddAsync(IToystore store, int number, string item) =>
        await store.UpdateAsync<Cart>(
            $"carts/{number}",
            cart => new Cart([.. cart?.Items ?? [], item]),
            Cart.Merge,
            LongRead,
            LongWrite,
            Cancel
        );

    private static async Task FillAsync(ToystoreHttpClient store)
    {
        foreach (var number in Numbers)
        {
            var (text, hash) = KeysOf(number);
            if (number % 2 == 0)
            {
                await AddAsync(store, number, "bread");
            }

            Assert.IsType<WriteOutcome.Done>(
                await store.PutAsync(text, new Value("value"u8.ToArray()), LongWrite with { W = 3, Sloppy = false }, Cancel)
            );
            await Polling.UntilAsync(
                $"{hash} is written",
                async () =>
                    await store.AddElementsAsync(hash, CollectionType.Hash, [CollectionElement.Field("f", "1")], null, Cancel)
                    is ElementWriteOutcome.Done,
                Cancel
            );
        }

        // A listing has all keys written behind. Then the third owners get them too.
        Assert.IsType<ListOutcome.Page>(await store.ListAsync(cancellationToken: Cancel));
        await Copies.UntilEqualAsync(store);
    }

    private async Task ReadAllAsync(string[] side, bool hasLog, bool hasStaleReads)
    {
        using var store = Connect(side[0]);
        using var redis = await RawRedis.ConnectAsync(7100 + Offset + int.Parse(side[0][1..]), Cancel);
        using var http = new HttpClient { BaseAddress = AddressOf(side[0]) };
        var stale = 0;
        foreach (var number in Numbers)
        {
            var (text, hash) = KeysOf(number);
            var owners = (await store.PlacementAsync(text, Cancel)).Owners.Intersect(side).Count();
            var value = await store.GetAsync(text, LongRead, Cancel);
            if (!hasLog && (owners == 0 || !hasStaleReads))
            {
                Assert.IsType<ReadOutcome.Unavailable>(value);
                continue;
            }

            Assert.Equal(!hasLog, Assert.IsType<ReadOutcome.Found>(value).MayBeStale);
            await Polling.UntilAsync(
                $"{side[0]} shows {text} and {hash} within the usual timeout",
                async () =>
                    await store.GetElementsAsync(hash, null, Cancel) is ElementReadOutcome.Page page
                    && page.MayBeStale == !hasLog
                    && redis.Ask("GET", text) == "$5\r\nvalue\r\n"
                    && redis.Ask("HGET", hash, "f") == "$1\r\n1\r\n"
                    && redis.Ask("TYPE", hash) == "+hash\r\n",
                Cancel
            );
            if (!hasLog && owners == 1 && stale++ == 0)
            {
                using var answer = await http.GetAsync(
                    new Uri($"/v1/keys/{Uri.EscapeDataString(text)}?timeout=60000", UriKind.Relative),
                    Cancel
                );
                Assert.Equal((HttpStatusCode.OK, "true"), (answer.StatusCode, answer.Headers.GetValues("Toystore-Stale").Single()));
                string[] refused =
                [
                    $"GET {text}none",
                    $"TOY.CONSISTENCY 2 0 GET {text}",
                    $"TOY.CONSISTENCY 2 0 HLEN {hash}",
                    $"RENAME {text} moved",
                ];
                Assert.All(refused, request => Assert.StartsWith("-CLUSTERDOWN", redis.Ask(request.Split(' ')), StringComparison.Ordinal));
            }
        }

        Assert.Equal(hasStaleReads && !hasLog, stale > 0);
    }

    private static (string Text, string Hash) KeysOf(int number) => ($"{{{number}}}string", $"{{{number}}}hash");

    private async Task UntilAcrossTheCutAsync(string state)
    {
        foreach (var side in Sides)
        {
            foreach (var node in side)
            {
                using var client = Connect(node);
                await Polling.UntilAsync(
                    $"{node} sees the other side {state}",
                    async () =>
                        (await client.StatusAsync(Cancel)).Members.All(member =>
                            side.Contains(member.Id) || member.Membership?.State == state
                        ),
                    Cancel
                );
            }
        }
    }

    private Uri AddressOf(string node) => new($"http://{Members().Single(member => member.Id == node).Http}");

    // Without the ring, so that the client stays on the side of its node.
    private ToystoreHttpClient Connect(string node) => new(new ToystoreHttpOptions { Nodes = [AddressOf(node)], RingInterval = null });

    private sealed record Cart(string[] Items)
    {
        public static Cart Merge(Cart one, Cart other) => new([.. one.Items.Union(other.Items)]);
    }
}
