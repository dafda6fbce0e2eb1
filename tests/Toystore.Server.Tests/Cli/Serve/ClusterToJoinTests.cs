using Toystore.Cli;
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

    [Theory]
    [InlineData(6, ExitCode.Usage)]
    [InlineData(7, ExitCode.Done)]
    public async Task A_node_joins_only_members_that_run_a_release_it_can_talk_to(int supported, int exitCode)
    {
        var status = $$"""
            {"cluster":"c","epoch":"1.1","asked":"n1","healthy":true,"summary":"s","n":3,"copies":1,"r":2,"w":2,"level":6,
             "members":[{"id":"n1","zone":"a","weight":1,"peer":"127.0.0.1:8","reachable":true,"node":{"level":{{supported}} } }]}
            """;
        await using var member = await ScriptedNode.StartAsync(context =>
            ScriptedNode.WriteAsync(context, 200, context.Request.Path == "/v1/cluster/status" ? status : Topology)
        );
        using var terminal = new TestTerminal { StartNode = static (_, _) => Task.FromResult(ExitCode.Done) };
        Assert.Equal(
            exitCode,
            await terminal.RunAsync("serve", "--join", member.HostAndPort, "--peer", "127.0.0.1:9", "--data", _directory)
        );
        Assert.Equal(supported == 6, terminal.Error.Contains("n1 runs a release before 0.7.0", StringComparison.Ordinal));
    }
}
