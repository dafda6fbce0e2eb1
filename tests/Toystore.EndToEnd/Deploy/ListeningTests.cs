using System.Net;
using System.Net.NetworkInformation;

namespace Toystore.EndToEnd.Deploy;

/// <summary>The address <c>[::]</c>, at which the image and the pods listen.</summary>
public sealed class ListeningTests : DeploymentTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_node_answers_over_each_version_of_IP_that_its_machine_has(bool hasIPv6)
    {
        Assert.SkipWhen(hasIPv6 && !HasIPv6Loopback(), "This machine has no IPv6.");
        var ports = FreePorts.Take(3);
        Start(
            0,
            ["serve", "--member", $"n1,peer=127.0.0.1:{ports[0]}", "--http", $"[::]:{ports[1]}", "--redis", $"[::]:{ports[2]}"],
            [$"TOYSTORE_TOKEN={Guid.NewGuid()}", $"DOTNET_SYSTEM_NET_DISABLEIPV6={!hasIPv6}"]
        );
        await ProbeAsync($"127.0.0.1:{ports[1]}", "/health/ready?settled=true");
        if (hasIPv6)
        {
            await ProbeAsync($"[::1]:{ports[1]}", "/health/ready?settled=true");
        }
    }

    private static bool HasIPv6Loopback() =>
        NetworkInterface
            .GetAllNetworkInterfaces()
            .SelectMany(card => card.GetIPProperties().UnicastAddresses)
            .Any(unicast => unicast.Address.Equals(IPAddress.IPv6Loopback));
}
