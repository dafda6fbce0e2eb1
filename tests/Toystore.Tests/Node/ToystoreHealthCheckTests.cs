using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Toystore.Tests.Node;

public sealed class ToystoreHealthCheckTests
{
    [Fact]
    public async Task A_node_that_cannot_serve_fails_the_check_of_its_application_and_says_why()
    {
        var node = new ScriptedCluster { Problem = "It is still reading its disk." };
        var services = new ServiceCollection().AddLogging().AddSingleton<INodeHealth>(node);
        services.AddHealthChecks().AddToystore();
        await using var provider = services.BuildServiceProvider();
        var checks = provider.GetRequiredService<HealthCheckService>();
        var entry = (await checks.CheckHealthAsync(TestContext.Current.CancellationToken)).Entries["toystore"];
        Assert.Equal((HealthStatus.Unhealthy, "It is still reading its disk."), (entry.Status, entry.Description));
        node.Problem = null;
        Assert.Equal(HealthStatus.Healthy, (await checks.CheckHealthAsync(TestContext.Current.CancellationToken)).Status);
    }
}
