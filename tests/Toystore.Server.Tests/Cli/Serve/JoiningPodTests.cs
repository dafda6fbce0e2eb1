using System.Text.Json;
using Toystore.Cli;
using Toystore.Cli.Serve;
using Toystore.Tests.Client;

namespace Toystore.Tests.Cli.Serve;

/// <summary>Which member a pod starts as. Its cluster was founded by n1 to n3; n2 has left, and n4 has joined in toystore-3.</summary>
public sealed class JoiningPodTests : IDisposable
{
    private const string Cluster = "8d7c5a52-5b6e-4c59-9a0e-0d6f0f6f3a11";

    private static readonly TopologyReport Topology = new(Cluster, "a.2", "n1", true, "", 3, 2, 2, [Member(1), Member(3), Member(4)], [])
    {
        FreeId = "n5",
        Gone = ["n2"],
    };

    private readonly string _directory = Directory.CreateTempSubdirectory("toystore-pod-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Theory]
    [InlineData("toystore-0", "founds n1 a toystore-0.toystore:9101 toystore-0.toystore.shop.svc:8101 k8s.example:30701")]
    [InlineData("toystore-1", "joins n5 b toystore-1.toystore:9101 toystore-1.toystore.shop.svc:8101 k8s.example:30702")]
    [InlineData("toystore-3", "joins n4 a toystore-3.toystore:9101 toystore-3.toystore.shop.svc:8101 k8s.example:30704")]
    [InlineData("toystore-11", "joins n5 c toystore-11.toystore:9101 toystore-11.toystore.shop.svc:8101 k8s.example:30712")]
    public async Task A_pod_joins_unless_it_is_a_founder_that_is_still_a_member(string pod, string expected)
    {
        await using var member = await StartMemberAsync();
        Assert.Equal(expected, await StartAsync(pod, member));
    }

    [Fact]
    public async Task A_pod_that_gets_no_answer_starts_as_what_it_was_last()
    {
        await using var refusing = await ScriptedNode.StartWithProblemAsync(503, "unavailable");
        Assert.StartsWith("founds n2", await StartAsync("toystore-1", refusing), StringComparison.Ordinal);
        await using var member = await StartMemberAsync();
        await StartAsync("toystore-1", member);
        Assert.StartsWith("joins n5", await StartAsync("toystore-1", refusing), StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_only_founder_joins_under_its_id_if_it_is_empty_and_its_cluster_answers()
    {
        await using var refusing = await ScriptedNode.StartWithProblemAsync(503, "unavailable");
        Assert.StartsWith("founds n1", await StartAsync("toystore-0", refusing, founderCount: 1), StringComparison.Ordinal);
        await using var member = await StartMemberAsync();
        Assert.StartsWith("joins n1", await StartAsync("toystore-0", member, founderCount: 1), StringComparison.Ordinal);
    }

    private async Task<string> StartAsync(string pod, ScriptedNode member, int founderCount = 3)
    {
        ServeSettings? started = null;
        using var terminal = new TestTerminal
        {
            StartNode = (settings, _) =>
            {
                started = settings;
                return Task.FromResult(0);
            },
        };
        var founders =
            from founder in Enumerable.Range(1, founderCount).Select(Member)
            select $"{founder.Id},zone={founder.Zone},peer={founder.Peer},http={founder.Http},redis={founder.Redis}";
        terminal.Environment.Add("TOYSTORE_MEMBERS", string.Join(';', founders));
        terminal.Environment.Add("TOYSTORE_PODS_JOIN", member.HostAndPort);
        var exitCode = await terminal.RunAsync("serve", "--cluster-id", Cluster, "--id", pod, "--data", _directory, "--peer", "[::]:9101");
        Assert.True(exitCode == ExitCode.Done, terminal.Error);
        Assert.Matches(@"^(::|0\.0\.0\.0)$", started!.ListenPeer!.Host); // a pod's name may still have its old address
        var self = started.Self;
        return $"{(started.Joins ? "joins" : "founds")} {self.Id} {self.Zone} {self.Peer} {self.Http} {self.Redis}";
    }

    private static TopologyMember Member(int number)
    {
        var pod = $"toystore-{number - 1}.toystore";
        var zone = $"{"abca"[number - 1]}";
        return new(
            $"n{number}",
            zone,
            1,
            $"{pod}:9101",
            $"{pod}.shop.svc:8101",
            $"k8s.example:{30700 + number}",
            true,
            null,
            null,
            null,
            false
        );
    }

    private static Task<ScriptedNode> StartMemberAsync() =>
        ScriptedNode.StartAsync(context =>
        {
            object answer =
                context.Request.Path == "/v1/cluster/topology"
                    ? Topology
                    : new ClusterStatus(Cluster, "a.2", "n1", true, "", 3, 3, 2, 2, []);
            return ScriptedNode.WriteAsync(context, 200, JsonSerializer.Serialize(answer, JsonSerializerOptions.Web));
        });
}
