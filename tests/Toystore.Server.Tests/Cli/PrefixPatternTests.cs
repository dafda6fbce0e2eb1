using Toystore.Cli;
using Toystore.Tests.Client;
using Toystore.Tests.Server.Access;

namespace Toystore.Tests.Cli;

/// <summary>Prefixes with a star, which their authors mostly mean as patterns.</summary>
public sealed class PrefixPatternTests : IDisposable
{
    private readonly TestTerminal _terminal = new() { Environment = { ["TOYSTORE_TOKEN"] = GuardedServer.Token } };
    private readonly Storage.TemporaryDirectory _files = new();

    public void Dispose()
    {
        _terminal.Dispose();
        _files.Dispose();
    }

    [Theory]
    [InlineData("list shop:*")]
    [InlineData("list shop:*:cart")]
    [InlineData("watch shop:*")]
    [InlineData("big --prefix shop:*")]
    [InlineData("bench --prefix shop:* --duration 1s")]
    [InlineData("backup DIR --prefix shop:*")]
    [InlineData("restore DIR --prefix shop:*")]
    [InlineData("restore DIR --prefix a: --to shop:*")]
    [InlineData("export DIR --prefix shop:*")]
    [InlineData("import DIR --prefix shop:*")]
    [InlineData("cluster cache set 1MiB --prefix shop:*")]
    [InlineData("region local shop:*")]
    [InlineData("init DIR --local-prefix a: --local-prefix shop:*")]
    public async Task A_prefix_with_a_star_is_refused_before_anything_is_done(string words)
    {
        await using var node = await ScriptedNode.StartAsync(400, "{}");
        Assert.Equal(ExitCode.Usage, await RunAsync(words, node.HostAndPort));
        Assert.Contains("not a pattern", _terminal.Error, StringComparison.Ordinal);
        Assert.Contains("write 'shop:'", _terminal.Error, StringComparison.Ordinal);
        Assert.Empty(node.Asked);
        Assert.Empty(Directory.GetFileSystemEntries(_files.Root));
    }

    [Theory]
    [InlineData("list shop:* --literal")]
    [InlineData("get shop:*")]
    [InlineData("cluster cache remove --prefix shop:*")]
    [InlineData("region local shop:* --remove")]
    public async Task A_star_passes_if_it_is_meant_or_undoes_a_setting(string words)
    {
        await using var node = await ScriptedNode.StartAsync(400, "{}");
        await RunAsync(words, node.HostAndPort);
        Assert.DoesNotContain("not a pattern", _terminal.Error, StringComparison.Ordinal);
        Assert.NotEmpty(node.Asked);
    }

    [Fact]
    public void A_node_that_has_a_star_in_its_policies_still_starts()
    {
        var root = ToystoreCommandLine.Build(_terminal.Open(), null);
        Assert.Empty(root.Parse(["serve", "--policy", "cart:*=siblings", "--local-prefix", "cart:*"]).Errors);
    }

    private Task<int> RunAsync(string words, string node) =>
        _terminal.RunAsync([.. words.Split(' ').Select(word => word == "DIR" ? _files.Root : word), "--node", node]);
}
