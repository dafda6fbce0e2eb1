using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Workloads;

namespace Toystore.EndToEnd.Regions;

/// <summary>An operator follows docs/operations/regions.md. The commands are read from that page.</summary>
[ManyProcessors]
[FullCheck]
public sealed class RegionRunbookTests : RealProcessTests
{
    private static readonly string[] OnABusyMachine = ["--request-timeout", "10s"];

    [Fact]
    public async Task A_cluster_gains_a_region_loses_its_home_and_rebuilds_it_without_losing_a_write_or_granting_a_lock_twice()
    {
        var cluster = NewCluster(new ClusterShape(3) { Durability = "os" });
        cluster.Nodes.ToList().ForEach(static node => node.Flags = OnABusyMachine);
        await cluster.StartAsync(Cancel);
        var history = new WriteHistory();
        await Copies.WriteAsync(cluster[1], history, keys: 300, longest: 100);
        using var east = cluster[1].Connect();
        await using var growing = new GlobalLoad("growing", east);
        await growing.ProgressAsync();

        await FollowAsync("Add a region", cluster, cluster[1]);
        using var west = cluster[4].Connect();
        await growing.ProgressAsync();
        await growing.CheckAsync(west);
        Assert.Equal(["east", "west"], (await west.StatusAsync(Cancel)).Layout!.Voting);

        await using var failing = new GlobalLoad("failing", east, west);
        await failing.ProgressAsync();
        await Task.WhenAll(cluster.Nodes.Take(3).Select(static node => node.KillAsync()));
        Assert.IsNotType<WriteOutcome.Done>(await west.UpdateAsync("refused", new Update.Add(1), Expect.ForRefusal, Cancel));
        await FollowAsync("A region is lost", cluster, cluster[4]);
        await failing.ProgressAsync();
        await CheckAsync(cluster[4]);

        await FollowAsync("Rebuild a region", cluster, cluster[4]);
        Assert.Equal(["east", "west"], (await west.StatusAsync(Cancel)).Layout!.Voting);
        await CheckAsync(cluster[7]);

        async Task CheckAsync(RealNode node)
        {
            using var client = node.Connect();
            await failing.CheckAsync(client);
            await growing.CheckAsync(client);
            await Copies.CheckAsync(node, history, r: null);
        }
    }

    // Runs the commands of a section against a node. A `serve` stands for three machines, whose addresses are the test's.
    private async Task FollowAsync(string heading, RealCluster cluster, RealNode through)
    {
        var commands = File.ReadLines(Path.Combine(Dotnet.Repository, "docs/operations/regions.md"))
            .SkipWhile(line => line != $"## {heading}")
            .Skip(1)
            .TakeWhile(static line => !line.StartsWith("## ", StringComparison.Ordinal))
            .Select(static line => line.Split('#')[0].Split(' ', StringSplitOptions.RemoveEmptyEntries))
            .Where(static words => words is ["toystore", ..])
            .ToList();
        Assert.NotEmpty(commands);
        foreach (var words in commands)
        {
            TestContext.Current.TestOutputHelper?.WriteLine($"{TimeProvider.System.GetUtcNow():T} {string.Join(' ', words)}");
            if (words[1] != "serve")
            {
                (await ToystoreAsync([.. words[1..], "--node", through.HttpAddress])).Expect(0);
                continue;
            }

            var nodes = Enumerable.Range(0, 3).Select(_ => cluster.NewNode(through, isNamed: true)).ToList();
            nodes.ForEach(node => node.Flags = [.. words.SkipWhile(static word => word != "--region").Take(2), .. OnABusyMachine]);
            await Task.WhenAll(nodes.Select(static node => node.StartAsync(Cancel)));
        }
    }
}
