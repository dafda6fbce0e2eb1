using Toystore.Storage;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Quorum;

/// <summary>Errors give counts and causes only where these explain the failure.</summary>
public sealed class ErrorTextTests
{
    [Theory]
    [InlineData(2, 1, "1 of 2 owners answered. Cause.")]
    [InlineData(2, 2, "Cause.")]
    [InlineData(2, 3, "Cause.")]
    [InlineData(0, 0, "Cause.")]
    public void A_failed_read_counts_its_answers_only_if_they_were_too_few(int needed, int got, string explanation) =>
        Assert.Equal(explanation, new ReadOutcome.Unavailable(needed, got, "Cause.").Explanation);

    [Fact]
    public void One_full_disk_is_not_reported_as_those_of_all_owners() =>
        TestCluster.Run(async cluster =>
        {
            var key = cluster.KeyOf(0, 1, 2);
            await cluster.AskAsync(0, $"incr {key}");
            cluster.Part(1);
            cluster.Nodes[2].Store.Writable = StoreWrite.Full;
            cluster.Nodes[2].Store.Rule = static batch => batch.MakesRoom ? StoreWrite.Done : StoreWrite.Full;
            Assert.Equal("2", await cluster.AskAsync(0, $"incr {key}"));
            await cluster.PassAsync(1000);
            Assert.Equal("3", await cluster.AskAsync(0, $"incr {key}"));
        });
}
