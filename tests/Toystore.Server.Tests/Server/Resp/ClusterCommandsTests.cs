using System.Globalization;

namespace Toystore.Tests.Server.Resp;

/// <summary>What clients of Redis Cluster are told of the cluster.</summary>
public sealed class ClusterCommandsTests
{
    private static readonly string[] Addresses = [.. Enumerable.Range(1, 100).Select(i => $"10.0.0.{i}")];

    [Fact]
    public async Task All_slots_are_one_range_of_one_master_whose_replicas_are_the_others()
    {
        await using var client = Node("n2", "n1", "n2", "n3").Connect();
        var slots = await client.AskAsync("CLUSTER SLOTS");
        Assert.StartsWith("[[:0 :16383 [127.0.0.1 :710", slots, StringComparison.Ordinal);
        Assert.Equal(["7101", "7102", "7103"], Ports(slots).Order(StringComparer.Ordinal));

        var shards = await client.AskAsync("CLUSTER SHARDS");
        Assert.StartsWith("[[slots [:0 :16383] nodes [[id ", shards, StringComparison.Ordinal);
        Assert.Equal((1, 2), (shards.Split("role master").Length - 1, shards.Split("role replica").Length - 1));
        Assert.Equal(Ports(slots), Ports(shards));
    }

    [Fact]
    public async Task Every_node_names_the_same_master_to_a_client_and_clients_are_shared_out_among_all_nodes()
    {
        var nodes = new[] { "n1", "n2", "n3" }.Select(self => Node(self, "n1", "n2", "n3")).ToList();
        var masters = new List<string>();
        foreach (var address in Addresses)
        {
            var named = new HashSet<string>();
            foreach (var from in (string[])[address, $"::ffff:{address}"]) // as a node sees it that listens for IPv6, too
            {
                foreach (var node in nodes)
                {
                    named.Add(await MasterAsync(node, from));
                }
            }

            masters.Add(Assert.Single(named));
        }

        Assert.All(masters.GroupBy(master => master), each => Assert.InRange(each.Count(), 20, 50));
        Assert.Equal(3, masters.Distinct().Count());
    }

    [Theory]
    [InlineData("n3 is away")]
    [InlineData("n3 is suspect")]
    public async Task When_a_member_does_not_answer_only_its_clients_get_another_master(string member)
    {
        var before = Node("n1", "n1", "n2", "n3");
        var after = Node("n1", "n1", "n2", member);
        foreach (var address in Addresses)
        {
            var was = await MasterAsync(before, address);
            var now = await MasterAsync(after, address);
            Assert.True(was == "7103" ? now is "7101" or "7102" : now == was);
        }
    }

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [InlineData(7)]
    public async Task For_tools_every_member_is_master_of_an_equal_part_of_the_slots(int members)
    {
        await using var client = Node("n1", [.. Enumerable.Range(1, members).Select(i => $"n{i}")]).Connect();
        var lines = (await client.AskAsync("CLUSTER NODES")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        Assert.Equal(members, lines.Length);
        Assert.Single(lines, line => line.Contains(" myself,master - ", StringComparison.Ordinal));
        var next = 0;
        foreach (var line in lines)
        {
            var part = line.Split(' ')[^1].Split('-').Select(number => int.Parse(number, CultureInfo.InvariantCulture)).ToArray();
            Assert.Equal(next, part[0]);
            Assert.InRange(part[1] - part[0] + 1, 16384 / members, (16384 / members) + 1);
            next = part[1] + 1;
        }

        Assert.Equal(16384, next);
    }

    [Fact]
    public async Task Lettuce_is_shown_one_master_among_the_nodes_too()
    {
        await using var client = Node("n1", "n1", "n2", "n3").Connect();
        await client.AskAsync("CLIENT SETINFO lib-name Lettuce(spring-data-redis_v4.0.0)");
        var lines = (await client.AskAsync("CLUSTER NODES")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        var master = Ports(await client.AskAsync("CLUSTER SLOTS"))[0];

        Assert.Equal(3, lines.Length);
        Assert.Matches($"@{master} (myself,)?master - 0 0 1 connected 0-16383$", lines[0]);
        Assert.All(lines[1..], line => Assert.EndsWith($"slave {lines[0][..40]} 0 0 1 connected", line, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("ok", "n1", "n2", "n3 is away")]
    [InlineData("fail", "n1", "n2 is away", "n3 is away")]
    public async Task The_cluster_state_reflects_whether_commands_have_a_quorum(string state, params string[] members)
    {
        await using var client = Node("n1", members).Connect();
        Assert.Contains($"cluster_state:{state}\r\n", await client.AskAsync("CLUSTER INFO"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_knows_no_members_answers_TRYAGAIN()
    {
        await using var client = Node("n1").Connect();
        Assert.StartsWith("-TRYAGAIN", await client.AskAsync("CLUSTER SLOTS"), StringComparison.Ordinal);
    }

    private static async Task<string> MasterAsync(RespServer node, string from)
    {
        await using var client = node.Connect(from);
        return Ports(await client.AskAsync("CLUSTER SLOTS"))[0];
    }

    private static List<string> Ports(string reply) =>
        [.. reply.Split(' ').Where(word => word.StartsWith(":71", StringComparison.Ordinal)).Select(word => word[1..])];

    // The door of one node, and the members that it knows of.
    private static RespServer Node(string self, params string[] members)
    {
        var server = new RespServer(self: self);
        server.Cluster.Ring = server.Cluster.Ring with
        {
            Members =
            [
                .. members.Select(member => new RingMember(
                    member[..2],
                    null,
                    $"127.0.0.1:710{member[1]}",
                    !member.EndsWith("away", StringComparison.Ordinal)
                )
                {
                    Suspect = member.EndsWith("suspect", StringComparison.Ordinal),
                }),
            ],
        };
        return server;
    }
}
