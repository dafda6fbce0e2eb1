using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Workloads;

namespace Toystore.EndToEnd.Changes;

/// <summary>
/// A cluster changes its members while it is used: three become six, then four; one is lost with its disk and replaced, one is removed and
/// comes back with what it had. Another one is laid out again.
/// </summary>
[ManyProcessors]
public sealed class ElasticTests : RealProcessTests
{
    private const int KeysBefore = 3000;
    private const int LongestBefore = 4000;
    private const int ClientsPerNode = 3;
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    private readonly List<string> _times = [];
    private long _since = TimeProvider.System.GetTimestamp();

    [Theory]
    [InlineData(1000)]
    [InlineData(KeysBefore, Traits = ["Category", "FullCheck"])]
    public async Task Membership_changes_under_load_lose_no_write_undo_no_delete_and_fail_no_request_twice(int keys)
    {
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os" });
        var history = new WriteHistory();
        await Copies.WriteAsync(cluster[1], history, keys, LongestBefore);
        using var load = new Load(history) { DeleteEvery = 7, Retries = 1 };
        var clients = new List<Task>();
        Use(cluster[1]);
        Took("until three nodes run and have something");

        var n4 = cluster.NewNode(cluster[1], isNamed: true);
        var n5 = cluster.NewNode(cluster[2], isNamed: true);
        var n6 = cluster.NewNode(cluster[3], isNamed: true);
        foreach (var joining in (RealNode[])[n4, n5, n6])
        {
            joining.Start();
        }

        foreach (var joining in (RealNode[])[n4, n5, n6])
        {
            await joining.ReadyAsync(Cancel);
        }

        await UntilMembersAsync(cluster[1], "n1", "n2", "n3", "n4", "n5", "n6");
        Use(n4);
        await WorkAsync();
        Took("three nodes more");

        (await cluster[1].RunAsync("cluster", "leave", "n2", "n3", "--watch")).Expect(0);
        await UntilMembersAsync(cluster[1], "n1", "n4", "n5", "n6");
        await cluster[2].StopAsync(Cancel);
        await cluster[3].StopAsync(Cancel);
        await WorkAsync();
        Took("two less");

        await n5.KillAsync();
        Directory.Delete(n5.DataDirectory, recursive: true);
        var n7 = cluster.NewNode(n4, isNamed: true);
        (await cluster[1].RunAsync("cluster", "replace", "n5", "n7", n7.PeerAddress, "--http", n7.HttpAddress, "--lost", "--yes")).Expect(
            0
        );
        await n7.StartAsync(Cancel);
        await UntilMembersAsync(cluster[1], "n1", "n4", "n6", "n7");
        await WorkAsync();
        Took("one lost with its disk, and replaced");

        await n6.KillAsync();
        await WorkAsync(); // it misses that
        (await cluster[1].RunAsync("cluster", "remove", "n6", "--yes")).Expect(0);
        await UntilMembersAsync(cluster[1], "n1", "n4", "n7");
        n6.Start();
        await Polling.UntilAsync(
            "n6 has heard that it is no member any more",
            () => n6.Process.Text.Contains("n6 was removed from the cluster", StringComparison.Ordinal),
            Cancel
        );
        await WorkAsync();
        Took("one removed, which then comes back");

        load.End();
        await Task.WhenAll(clients);
        Assert.Empty(load.Failures);
        await Copies.UntilNoHintsAsync(cluster[1]);
        await Copies.UntilEqualAsync(cluster[1]);
        foreach (var node in (RealNode[])[cluster[1], n4, n7])
        {
            await Copies.CheckAsync(node, history);
        }

        Took("until all copies are equal, and right");
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{history.Acknowledged} writes and deletes acknowledged\n{string.Join('\n', _times)}"
        );

        void Use(RealNode node) => clients.AddRange(Enumerable.Range(0, ClientsPerNode).Select(i => load.RunAsync(node, $"{node.Id}.{i}")));

        Task WorkAsync()
        {
            var until = load.Requests + 200;
            return Polling.UntilAsync(
                "more work is done",
                () => load.Requests > until || clients.Exists(client => client.IsCompleted),
                Cancel
            );
        }
    }

    [Fact]
    [FullCheck]
    public async Task A_relayout_under_load_leaves_fewer_owner_sets_and_loses_no_write()
    {
        var cluster = await StartClusterAsync(new ClusterShape(4) { Durability = "os" });
        var history = new WriteHistory();
        await cluster.NewNode(cluster[1], isNamed: true).StartAsync(Cancel);
        await UntilMembersAsync(cluster[1], "n1", "n2", "n3", "n4", "n5");
        await Copies.WriteAsync(cluster[1], history, KeysBefore, LongestBefore);
        (await cluster[1].RunAsync("cluster", "relayout", "--plan")).Expect(0);
        Assert.InRange(await OwnerSetsAsync(cluster[1]), 6, 10);

        using var load = new Load(history) { DeleteEvery = 7, Retries = 1 };
        var client = load.RunAsync(cluster[2], "client");
        (await cluster[1].RunAsync("cluster", "relayout", "--watch")).Expect(0);
        load.End();
        await client;
        Assert.Empty(load.Failures);
        Assert.InRange(await OwnerSetsAsync(cluster[1]), 4, 5);
        await Copies.CheckAsync(cluster[3], history, r: 2);
    }

    // These and no others, each with its share, three copies of everything, and nothing is on its way.
    private static async Task UntilMembersAsync(RealNode node, params string[] members)
    {
        using var client = node.Connect();
        await Polling.UntilAsync(
            $"the members are {string.Join(", ", members)} and nothing moves",
            async () =>
                await client.MovesAsync(Cancel) is { Settled: true } moves
                && moves.Members.Select(member => member.Id).SequenceEqual(members)
                && moves.Members.All(member => member.Copies > 0),
            Cancel,
            Limit
        );
        var ring = await client.RingAsync(Cancel);
        Assert.All(ring.Ranges, range => Assert.Equal(3, range.Owners.Intersect(members).Count()));
    }

    private static async Task<int> OwnerSetsAsync(RealNode node)
    {
        using var client = node.Connect();
        var ring = await client.RingAsync(Cancel);
        return ring.Ranges.DistinctBy(static range => string.Join(' ', range.Owners.Order(StringComparer.Ordinal))).Count();
    }

    private void Took(string what)
    {
        _times.Add(FormattableString.Invariant($"{what}: {TimeProvider.System.GetElapsedTime(_since).TotalSeconds:0.0} s"));
        _since = TimeProvider.System.GetTimestamp();
    }
}
