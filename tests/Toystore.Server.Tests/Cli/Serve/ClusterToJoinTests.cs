using Toystore.Cli;
using Toystore.Cli.Serve;
using Toystore.Tests.Client;

namespace Toystore.Tests.Cli.Serve;

public sealed class ClusterToJoinTests : IDisposable
{
    private const string Topology = """
        {"clusterId":"5b1d0c5e-0000-4000-8000-000000000001","epoch":"1.1","self":"n1","decides":true,"summary":"s","n":3,"r":2,"w":2,
         "members":[{"id":"n1","zone":"a","weight":1,"peer":"127.0.0.1:8"}],"policies":[],"freeId":"n2","gone":[]}
        """;

    private readonly string _directory = Directory.CreateTempSubdirectory("toystore-join-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public void A_new_node_inherits_which_master_Redis_clients_see()
    {
        var node = new NodeStatus("v", 1, 1, 1, 1, 1, 0, 0, 0, 0, 0, 0, 0, 0, "os", null)
        {
            Settings = new Dictionary<string, string> { ["redis-master"] = "hub" },
        };
        InheritedSettings.Write(
            _directory,
            [new MemberStatus("n1", "a", 1, "127.0.0.1:1", null, null, 100, true, null, node)],
            redis: null
        );
        Assert.Equal("hub", Assert.Single(InheritedSettings.Read(_directory).Find("redis-master")).Text);
    }

    [Theory]
    [InlineData(200, ExitCode.Done, "")]
    [InlineData(403, ExitCode.Usage, "TOYSTORE_USER and TOYSTORE_SECRET of an admin")]
    [InlineData(404, ExitCode.Usage, "did not say whether the cluster has a key")]
    public async Task A_new_node_joins_only_if_a_member_gives_it_the_keys(int status, int exitCode, string advice)
    {
        const string Status = """
            {"cluster":"c","epoch":"1.1","asked":"n1","healthy":true,"summary":"s","n":3,"copies":1,"r":2,"w":2,"members":[]}
            """;
        await using var member = await ScriptedNode.StartAsync(context =>
            context.Request.Path.Value switch
            {
                "/v1/cluster/secret" => ScriptedNode.WriteAsync(context, status, """["key"]"""),
                "/v1/cluster/status" => ScriptedNode.WriteAsync(context, 200, Status),
                _ => ScriptedNode.WriteAsync(context, 200, Topology),
            }
        );
        using var terminal = new TestTerminal
        {
            StartNode = static async (settings, cancellationToken) =>
                await settings.FetchKeys!(cancellationToken) is ["key"] ? ExitCode.Done : ExitCode.Failed,
        };
        Assert.Equal(
            exitCode,
            await terminal.RunAsync("serve", "--join", member.HostAndPort, "--peer", "127.0.0.1:9", "--data", _directory)
        );
        Assert.Contains(advice, terminal.Error, StringComparison.Ordinal);
    }
}
