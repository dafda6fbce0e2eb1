using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Node;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Operators;

public sealed class HistoryTests
{
    [Fact]
    public void The_history_covers_every_member_and_names_silent_ones() =>
        TestCluster.Run(async cluster =>
        {
            await cluster.PutAsync(1, "k", "value");
            cluster.Nodes[1].Events.Add(LogLevel.Warning, 1203, "something");
            await cluster.PassAsync(10_500);
            cluster.Cut(0, 2, Passage.LoseRequest);
            var report = await cluster.Nodes[0].Engine.Inspection.HistoryAsync(TimeSpan.FromMinutes(1));
            Assert.Equal(["n1", "n2"], report.Members.Select(member => member.Id));
            Assert.Equal(["n3"], report.Unknown);
            Assert.Equal(0.1, Assert.Single(report.Members[1].Samples).Writes, 0.001);
            Assert.Equal("something", Assert.Single(report.Members[1].Events).Text);
            Assert.Empty((await cluster.Nodes[0].Engine.Inspection.HistoryAsync(TimeSpan.Zero)).Members[1].Events);
        });

    [Fact]
    public async Task A_node_that_waits_for_the_others_tells_what_it_has_reported_though_nobody_reads_its_log()
    {
        var options = new ToystoreOptions
        {
            ClusterId = "8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a01",
            NodeId = "n1",
            Store = StoreKind.Memory,
        };
        options.Members.Add(new MemberOptions { Id = "n1", Peer = BrokenNode.Nobody().Authority });
        options.Members.Add(new MemberOptions { Id = "n2", Peer = BrokenNode.Nobody().Authority });
        await using var node = new ToystoreNode(Options.Create(options), TimeProvider.System, NullLoggerFactory.Instance);
        await node.StartAsync(TestContext.Current.CancellationToken);
        var report = await node.HistoryAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken);
        Assert.Equal("n2", Assert.Single(report.Unknown));
        Assert.Contains(Assert.Single(report.Members).Events, said => said.Area == "network");
        Assert.False((await node.CopiesAsync("k", TestContext.Current.CancellationToken)).Agree);
    }
}
