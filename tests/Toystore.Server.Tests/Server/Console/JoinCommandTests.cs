using Toystore.Server.Console;
using Toystore.Tests.Server.Access;

namespace Toystore.Tests.Server.Console;

/// <summary>The command under "Add a node".</summary>
public sealed class JoinCommandTests
{
    [Theory]
    [InlineData(false, null, "http://a:8101 --data DIR --http HOST:PORT --peer HOST:PORT$")]
    [InlineData(true, null, "https://a:8101 .* --ca ca.pem --certificate ID.pem --certificate-key ID.key$")]
    [InlineData(
        true,
        "require",
        "https://a:8101 .* --certificate .* --id ID --peer-certificate ID.pem --peer-key ID.key --peer-ca ca.pem$"
    )]
    public async Task The_command_has_the_TLS_of_the_cluster(bool usesTls, string? peerTls, string pattern)
    {
        await using var server = await GuardedServer.StartAsync();
        var status = await server.Node.StatusAsync(TestContext.Current.CancellationToken);
        var member = status.Members[0] with { Http = "a:8101", Node = status.Members[0].Node! with { PeerTls = peerTls } };
        Assert.Matches($"^toystore serve --join {pattern}", JoinCommand.For(status with { Members = [member] }, usesTls));
    }
}
