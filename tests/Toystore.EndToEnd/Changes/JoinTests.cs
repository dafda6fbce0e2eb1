using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Changes;

/// <summary>Nodes that come to a cluster that runs.</summary>
public sealed class JoinTests : RealProcessTests
{
    [Fact]
    public async Task A_node_that_is_started_with_the_address_of_a_member_gets_in_and_stays_in()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3));
        (await cluster[1].RunAsync("put", "key", "value")).Expect(0);

        var newcomer = cluster.NewNode(by: cluster[2]);
        await newcomer.StartAsync(Cancel);

        Assert.Contains("n4", (await cluster[1].RunAsync("topology", "show")).Expect(0).Output, StringComparison.Ordinal);
        Assert.Contains("n4 joined", (await cluster[3].RunAsync("topology", "history")).Expect(0).Output, StringComparison.Ordinal);
        Assert.Equal("value", (await newcomer.RunAsync("get", "key")).Expect(0).Output);

        // With the same words, while the member that it was told of is away.
        await newcomer.KillAsync();
        await cluster[2].KillAsync();
        await newcomer.StartAsync(Cancel);
        Assert.Equal("value", (await newcomer.RunAsync("get", "key")).Expect(0).Output);

        // And the founders with theirs.
        await cluster[2].StartAsync(Cancel);
        await cluster[1].StopAsync(Cancel);
        await cluster[1].StartAsync(Cancel);
        Assert.Contains("n4", (await cluster[1].RunAsync("topology", "show")).Expect(0).Output, StringComparison.Ordinal);
    }

    [Fact]
    [FullCheck]
    public async Task Nodes_that_join_at_the_same_time_each_get_an_id_of_their_own()
    {
        var cluster = await StartClusterAsync(new ClusterShape(2) { Durability = "os" });
        RealNode[] newcomers = [cluster.NewNode(by: cluster[1]), cluster.NewNode(by: cluster[2]), cluster.NewNode(by: cluster[1])];
        foreach (var newcomer in newcomers)
        {
            // As if each had asked for the free id before any of them joined, which a slow start would not guarantee.
            Directory.CreateDirectory(newcomer.DataDirectory);
            await File.WriteAllTextAsync(IdFileOf(newcomer), "n3\n", Cancel);
            newcomer.Start();
        }

        await Task.WhenAll(newcomers.Select(newcomer => newcomer.ReadyAsync(Cancel)));

        Assert.Equal(["n3", "n4", "n5"], newcomers.Select(newcomer => File.ReadAllText(IdFileOf(newcomer)).Trim()).Order());
        await RealCluster.UntilStatusAsync(
            cluster[1],
            "five members are well",
            status => status is { Healthy: true, Members.Count: 5 },
            Cancel
        );
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [FullCheck]
    public async Task A_second_process_with_the_id_of_a_member_serves_nothing_until_the_member_moves_there(bool hasCopy)
    {
        var cluster = await StartClusterAsync(new ClusterShape(3) { Durability = "os" });
        (await cluster[1].RunAsync("put", "key", "value")).Expect(0);
        var member = cluster[3];
        var second = cluster.NewNode(by: cluster[1]);
        second.Flags = ["--id", member.Id];
        if (hasCopy)
        {
            await member.StopAsync(Cancel);
            (await Keep(RunningProcess.Start("cp", ["-R", member.DataDirectory, second.DataDirectory])).EndAsync(Cancel)).Expect(0);
            await member.StartAsync(Cancel);
        }

        second.Start();
        var refusal = $"Another process runs as n3, at {member.PeerAddress}";
        await Polling.UntilAsync("the second n3 is refused", () => second.Text.Contains(refusal, StringComparison.Ordinal), Cancel);
        (await second.RunAsync("get", "key")).Expect(4);
        Assert.Equal("value", (await member.RunAsync("get", "key")).Expect(0).Output);

        (await cluster[1].RunAsync("cluster", "address", "n3", second.PeerAddress)).Expect(0);
        await Polling.UntilAsync(
            "the first n3 stands down",
            () => member.Text.Contains("no longer serves requests", StringComparison.Ordinal),
            Cancel
        );
        await second.ReadyAsync(Cancel);
        Assert.Equal("value", (await second.RunAsync("get", "key")).Expect(0).Output);
    }

    [Fact]
    [FullCheck]
    public async Task A_removed_member_rejoins_under_a_new_id_and_revives_no_deleted_key()
    {
        var cluster = await StartClusterAsync(new ClusterShape(4));
        (await cluster[1].RunAsync("put", "deleted", "old")).Expect(0);
        (await cluster[1].RunAsync("put", "kept", "value")).Expect(0);
        await cluster[4].KillAsync();
        (await cluster[1].RunAsync("delete", "deleted")).Expect(0);
        (await cluster[1].RunAsync("cluster", "remove", "n4", "--yes", "--watch")).Expect(0);

        var newcomer = cluster.NewNode(by: cluster[1]);
        Directory.Move(cluster[4].DataDirectory, newcomer.DataDirectory);
        await newcomer.StartAsync(Cancel);
        var aside = Assert.Single(Directory.GetDirectories(newcomer.DataDirectory, "was-n4-*"));
        await Polling.UntilAsync("all that n4 had is offered", () => File.Exists(Path.Combine(aside, "OFFERED")), Cancel);

        Assert.Contains("n5 joined", (await cluster[1].RunAsync("topology", "history")).Expect(0).Output, StringComparison.Ordinal);
        (await newcomer.RunAsync("get", "deleted")).Expect(3);
        Assert.Equal("value", (await newcomer.RunAsync("get", "kept")).Expect(0).Output);

        // Started again with the same words it is who it is now.
        await newcomer.StopAsync(Cancel);
        await newcomer.StartAsync(Cancel);
        Assert.Single(Directory.GetDirectories(newcomer.DataDirectory, "was-*"));
        Assert.Equal("n5", (await File.ReadAllTextAsync(IdFileOf(newcomer), Cancel)).Trim());
    }

    [Fact]
    public async Task A_node_that_nobody_answers_says_what_to_do()
    {
        var port = FreePorts.Take(1)[0];
        var result = (
            await ToystoreAsync("serve", "--join", $"127.0.0.1:{port}", "--peer", "127.0.0.1:9", "--data", Path.Combine(Root, "new"))
        ).Expect(4);
        Assert.Contains("Give --join HOST:PORT the HTTP addresses of running members", result.Error, StringComparison.Ordinal);

        result = (
            await ToystoreAsync("serve", "--join", $"127.0.0.1:{port}", "--peer", "0.0.0.0:9", "--data", Path.Combine(Root, "new"))
        ).Expect(2);
        Assert.Contains("an address of this machine that the other nodes can reach", result.Error, StringComparison.Ordinal);
    }

    private static string IdFileOf(RealNode node) => Path.Combine(node.DataDirectory, "node-id");
}
