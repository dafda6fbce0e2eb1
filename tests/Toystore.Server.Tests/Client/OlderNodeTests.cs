using Toystore.Client;

namespace Toystore.Tests.Client;

/// <summary>Transactions and scripts at nodes of earlier releases, whose answers are replayed here.</summary>
public sealed class OlderNodeTests
{
    [Theory]
    [InlineData(404, "no-such-path", "There is no such path.")]
    [InlineData(400, "invalid", "The JSON cannot be read. 'key' is missing. Send, for example, ...")]
    [InlineData(400, "invalid", "A command takes no query parameters.")]
    public async Task The_client_says_that_the_node_needs_an_upgrade(int status, string type, string detail)
    {
        var problem = $$"""{"type":"urn:toystore:problem:{{type}}","title":"T","status":{{status}},"detail":"{{detail}}"}""";
        await using var node = await ScriptedNode.StartAsync(status, problem, ("Content-Type", "application/problem+json"));
        using var client = new ToystoreHttpClient(ToystoreHttpOptions.Parse($"{node.HostAndPort},ringInterval=,timeout=00:01:00"));
        var error = await Assert.ThrowsAsync<ToystoreException>(() =>
            client.EvaluateAsync("return 1", [], cancellationToken: TestContext.Current.CancellationToken).AsTask()
        );
        Assert.EndsWith("upgrade it.", error.Message, StringComparison.Ordinal);
        Assert.False(error.MayBeDone);
    }
}
