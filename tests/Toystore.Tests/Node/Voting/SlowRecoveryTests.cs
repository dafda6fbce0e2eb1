using Toystore.Tests.Node.Collections;

namespace Toystore.Tests.Node.Voting;

/// <summary>Elections and recoveries whose round trips together take longer than a request may.</summary>
public sealed class SlowRecoveryTests
{
    [Fact]
    public void A_recovery_ends_although_its_election_has_used_up_the_timeout() =>
        ThreeOwners.Run(
            async (cluster, owners) =>
            {
                await cluster.PassAsync(3000);
                foreach (var link in cluster.Fabric.Links)
                {
                    link.Delay = static () => TimeSpan.FromMilliseconds(320);
                }

                await cluster.AskAsync(owners[0], "incr {t}");
                await cluster.PassAsync(60_000);
                Assert.Equal(
                    (0, 0, 0),
                    (await cluster.OpenVotesAsync(0), await cluster.OpenVotesAsync(1), await cluster.OpenVotesAsync(2))
                );
            }
        );
}
