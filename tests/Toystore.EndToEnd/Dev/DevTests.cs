using System.Net;
using System.Text.Json;
using Toystore.Client;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Dev;

/// <summary><c>toystore dev</c>: a cluster to play with.</summary>
public sealed class DevTests : LocalClusterTests
{
    [Fact]
    public async Task A_node_is_killed_and_started_again_and_Ctrl_C_ends_all()
    {
        var dev = await StartAsync();
        var members = Members();
        Assert.Equal(["n1", "n2", "n3", "n4", "n5"], members.Select(member => member.Id));
        Assert.All(members, member => Assert.True(IsRunning(member.Id)));
        (await ToystoreAsync("put", "key", "value", "--node", members[0].Http)).Expect(0);
        Assert.Equal("value", (await ToystoreAsync("get", "key", "--node", members[4].Http)).Expect(0).Output);
        Assert.Contains(
            "All 5 nodes are up",
            (await ToystoreAsync("status", "--node", members[1].Http)).Expect(0).Output,
            StringComparison.Ordinal
        );

        Assert.Contains("n3", (await ToystoreAsync("dev", "kill", "n3", "--data", Data)).Expect(0).Output, StringComparison.Ordinal);
        await Polling.UntilAsync("n3 is gone", () => !IsRunning("n3"), Cancel);
        await Polling.UntilAsync("dev says so", () => dev.Text.Contains("has exited.", StringComparison.Ordinal), Cancel);
        Assert.Contains(
            "1 of 5 nodes cannot be reached (n3)",
            (await ToystoreAsync("status", "--node", members[0].Http)).Expect(1).Output,
            StringComparison.Ordinal
        );
        Assert.Equal("value", (await ToystoreAsync("get", "key", "--node", members[3].Http)).Expect(0).Output);

        (await ToystoreAsync("dev", "start", "n3", "--data", Data)).Expect(0);
        Assert.Equal("value", (await ToystoreAsync("get", "key", "--node", members[2].Http)).Expect(0).Output);
        await Polling.UntilAsync("dev says so", () => dev.Text.Contains("n3 runs again", StringComparison.Ordinal), Cancel);
        var processes = members.Select(member => ProcessOf(member.Id)).ToList();

        dev.Interrupt();

        (await dev.EndAsync(Cancel)).Expect(0);
        Assert.All(processes, process => Assert.False(IsAlive(process)));
        Assert.All(members, member =>
            Assert.Contains("has stopped cleanly", File.ReadAllText(Path.Combine(Data, member.Id, "log")), StringComparison.Ordinal)
        );
        Assert.DoesNotContain("did not stop within", dev.Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_hints_work_if_the_nodes_have_taken_tokens_from_the_shell()
    {
        const string Tokens = "the-token-of-another-cluster;and-the-one-that-it-had-before";
        var dev = Keep(
            RunningProcess.Toystore([], ["dev", "--nodes", "1", "--n", "1", "--data", Data, "--port-offset", $"{Offset}"], Tokens)
        );
        await Polling.UntilAsync(
            "dev has started",
            () => dev.Text.Contains("Ctrl-C stops", StringComparison.Ordinal) || !dev.IsRunning,
            Cancel
        );
        Assert.DoesNotContain("the-token-of", dev.Text, StringComparison.Ordinal);
        var hints = dev
            .Text.Split('\n')
            .SkipWhile(line => !line.StartsWith("Try:", StringComparison.Ordinal))
            .Take(3)
            .Select(line => line[6..]);
        var shell = Keep(RunningProcess.Start("sh", ["-c", string.Join('\n', hints)], environment: [new("TOYSTORE_TOKEN", Tokens)]));
        Assert.Equal("hellohello\n", (await shell.EndAsync(Cancel)).Expect(0).Output);
    }

    [Fact]
    public async Task A_node_is_added_and_the_same_cluster_is_there_again_the_next_time()
    {
        var dev = await StartAsync();
        var members = Members();
        (await ToystoreAsync("put", "key", "value", "--node", members[0].Http)).Expect(0);

        var added = (await ToystoreAsync("dev", "add", "--data", Data)).Expect(0).Output;

        Assert.Contains("n6 has joined", added, StringComparison.Ordinal);
        Assert.Contains(
            "n6 joined",
            (await ToystoreAsync("topology", "history", "--node", members[0].Http)).Expect(0).Output,
            StringComparison.Ordinal
        );
        await Polling.UntilAsync("dev says so", () => dev.Text.Contains("n6 was added", StringComparison.Ordinal), Cancel);
        dev.Interrupt();
        (await dev.EndAsync(Cancel)).Expect(0);
        var again = await StartAsync();
        var process = ProcessOf("n6");
        Assert.True(IsAlive(process));
        Assert.Equal("value", (await ToystoreAsync("get", "key", "--node", members[4].Http)).Expect(0).Output);
        (await ToystoreAsync("dev", "stop", "--data", Data)).Expect(0);
        (await again.EndAsync(Cancel)).Expect(0);
        Assert.False(IsAlive(process));
    }

    [Fact]
    [Smoke]
    public async Task Both_sides_of_a_cut_take_writes_and_both_are_there_when_it_is_healed()
    {
        var dev = await StartAsync();
        var members = Members();
        Assert.Contains(
            "n1, n2 | n3, n4, n5",
            (await ToystoreAsync("dev", "cut", "n1,n2", "--data", Data)).Expect(0).Output,
            StringComparison.Ordinal
        );
        await HoldsAsync(0, "n3", "dead");
        await HoldsAsync(4, "n1", "dead");

        (await ToystoreAsync("put", "key", "left", "--node", members[0].Http)).Expect(0);
        (await ToystoreAsync("put", "key", "right", "--node", members[4].Http)).Expect(0);
        Assert.Equal("left", (await ToystoreAsync("get", "key", "--node", members[1].Http)).Expect(0).Output);
        Assert.Equal("right", (await ToystoreAsync("get", "key", "--node", members[2].Http)).Expect(0).Output);
        await AddToCollectionsAsync(node: 0, "left");
        await AddToCollectionsAsync(node: 4, "right");

        (await ToystoreAsync("dev", "heal", "--data", Data)).Expect(0);
        await HoldsAsync(0, "n3", "alive");
        await HoldsAsync(4, "n1", "alive");
        (await ToystoreAsync("hints", "wait", "--node", members[1].Http)).Expect(0);
        var both = (await ToystoreAsync("get", "key", "--all", "--node", members[1].Http)).Expect(0).Output;
        Assert.Contains("left", both, StringComparison.Ordinal);
        Assert.Contains("right", both, StringComparison.Ordinal);
        for (var node = 0; node < members.Count; node++)
        {
            await ShowsBothSidesAsync(node);
        }

        (await ToystoreAsync("dev", "stop", "--data", Data)).Expect(0);
        (await dev.EndAsync(Cancel)).Expect(0);
    }

    [Fact]
    [FullCheck]
    public async Task A_node_is_slow_or_paused_or_loses_its_disk_and_is_well_again()
    {
        var dev = await StartAsync();
        var members = Members();
        (await ToystoreAsync("put", "key", "value", "--node", members[0].Http)).Expect(0);
        (await ToystoreAsync("dev", "slow", "n2", "300ms", "--data", Data)).Expect(0);
        using (
            var client = new ToystoreHttpClient(
                new ToystoreHttpOptions { Nodes = [new Uri($"http://{members[1].Http}")], RingInterval = null }
            )
        )
        {
            var begun = TimeProvider.System.GetTimestamp();
            await client.StatusAsync(Cancel); // asks all the others
            Assert.True(TimeProvider.System.GetElapsedTime(begun) >= TimeSpan.FromMilliseconds(300));
        }

        (await ToystoreAsync("dev", "pause", "n4", "--data", Data)).Expect(0);
        await HoldsAsync(0, "n4", "dead");
        (await ToystoreAsync("dev", "heal", "--data", Data)).Expect(0);
        await HoldsAsync(0, "n4", "alive");

        (await ToystoreAsync("dev", "wipe", "n3", "--data", Data)).Expect(0);
        Assert.Equal("value", (await ToystoreAsync("get", "key", "--node", members[2].Http)).Expect(0).Output);
        (await ToystoreAsync("dev", "pause", "n5", "--data", Data)).Expect(0);
        dev.Interrupt();
        (await dev.EndAsync(Cancel)).Expect(0);
        Assert.DoesNotContain("did not stop within", dev.Text, StringComparison.Ordinal);
    }

    [Fact]
    [FullCheck]
    public async Task A_second_cluster_is_refused_and_the_nodes_of_the_first_end_soon_when_dev_itself_is_killed()
    {
        var dev = await StartAsync();

        var second = await ToystoreAsync("dev", "--data", Path.Combine(Root, "other"), "--port-offset", $"{Offset}");

        second.Expect(1);
        Assert.Contains("Nothing was started", second.Error, StringComparison.Ordinal);
        Assert.Contains($"{Offset + 8101}", second.Error, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(Root, "other", "n1")));
        var same = await ToystoreAsync("dev", "--data", Data);
        Assert.Contains("is already running", same.Expect(1).Error, StringComparison.Ordinal);

        var processes = Members().Select(member => ProcessOf(member.Id)).ToList();
        Assert.All(processes, process => Assert.True(IsAlive(process)));
        await dev.KillAsync();
        await Polling.UntilAsync("all nodes have ended", () => !processes.Exists(IsAlive), Cancel);
    }

    /// <summary>Waits until a node holds another one alive, or dead.</summary>
    private async Task HoldsAsync(int place, string id, string state)
    {
        using var client = new ToystoreHttpClient(
            new ToystoreHttpOptions { Nodes = [new Uri($"http://{Members()[place].Http}")], RingInterval = null }
        );
        await Polling.UntilAsync(
            $"{id} is held {state}",
            async () => (await client.StatusAsync(Cancel)).Members.Single(member => member.Id == id).Membership?.State == state,
            Cancel
        );
    }

    private int ProcessOf(string id) => int.Parse(File.ReadAllText(Path.Combine(Data, id, "pid")));

    private bool IsRunning(string id) => IsAlive(ProcessOf(id));

    /// <summary>True if the process is there and is one of this test's nodes, not what got its number later.</summary>
    private bool IsAlive(int process)
    {
        try
        {
            return File.ReadAllText($"/proc/{process}/cmdline").Contains(Data, StringComparison.Ordinal);
        }
        catch (IOException)
        {
            return false;
        }
    }

    // Eight slots, whose owners the cut parts in different ways.
    private static IEnumerable<string> Tags => Enumerable.Range(0, 8).Select(tag => $"{{{tag}}}");

    private async Task AddToCollectionsAsync(int node, string side)
    {
        using var redis = await RawRedis.ConnectAsync(RedisPortOf(node), Cancel);
        foreach (var tag in Tags)
        {
            string[] requests =
            [
                $"SADD {tag}set {side}",
                $"HSET {tag}hash {side} 1",
                $"ZADD {tag}sorted 1 {side}",
                $"RPUSH {tag}list {side}",
            ];
            Assert.All(requests, request => Assert.Equal(":1\r\n", redis.Ask(request.Split(' '))));
        }
    }

    private async Task ShowsBothSidesAsync(int node)
    {
        using var redis = await RawRedis.ConnectAsync(RedisPortOf(node), Cancel);
        var reads = Tags.SelectMany(tag =>
            (string[])[$"SMEMBERS {tag}set", $"HKEYS {tag}hash", $"ZRANGE {tag}sorted 0 -1", $"LRANGE {tag}list 0 -1"]
        );
        await Polling.UntilAsync(
            $"n{node + 1} shows what both sides have added",
            () => reads.All(read => RedisComparison.Sorted(redis.Ask(read.Split(' '))) == "*2\r\n$4\r\nleft\r\n$5\r\nright\r\n"),
            Cancel
        );
    }

    private int RedisPortOf(int node)
    {
        using var cluster = JsonDocument.Parse(File.ReadAllText(Path.Combine(Data, "cluster.json")));
        return IPEndPoint.Parse(cluster.RootElement.GetProperty("members")[node].GetProperty("redis").GetString()!).Port;
    }
}
