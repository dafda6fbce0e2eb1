using Toystore.Commands;
using Toystore.Node.Jobs;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Routing;

public sealed class LateJobTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_job_that_is_retried_until_its_deadline_names_its_slow_owners(bool isAtOwner) =>
        TestCluster.Run(new ClusterShape(Members: 5), async cluster =>
        {
            await cluster.AskAsync(0, "sadd set x");
            await cluster.PassAsync(10);
            var owners = cluster.OwnersOf("set");
            foreach (var link in owners[1..].SelectMany(slow => Enumerable.Range(0, 5).Select(from => cluster.Link(from, slow))))
            {
                link.Rule = static _ => Passage.LoseRequest;
                link.Believed = PeerState.Suspect;
            }

            var node = cluster.Nodes[isAtOwner ? owners[0] : Enumerable.Range(0, 5).Except(owners).First()];
            var reply = await node.Engine.Commands.RunAsync(new Job([Asking.WordsOf("smembers set")]));
            Assert.Equal(Errors.Of(ErrorCause.Busy, Refusals.SlowOwners.Detail), reply);
        });
}
