using Toystore.Core.Placement;
using Toystore.Core.Voting;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Voting;

/// <summary>Verdicts stay with their slots (docs/protocols/rounds.md, blocks, rule 2).</summary>
public sealed class BlockVerdictTests
{
    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public void A_vote_in_one_slot_of_a_block_does_not_count_in_another(string outvoted) =>
        TestCluster.Run(async cluster =>
        {
            Assert.Equal("[1 1]", await cluster.ExecAsync(0, "incr a", "incr b"));
            await cluster.PassAsync(200);
            foreach (var owner in cluster.Nodes.Skip(1))
            {
                var higher = new SlotBallot(Since: 1, owner.Engine.Votes.Highest + 10, 1);
                Assert.True(await owner.Engine.Votes.StorePromiseAsync(Slot.Of(outvoted), higher));
            }

            cluster.Fabric.Sent.Clear();
            Assert.Equal("[2 2]", await cluster.ExecAsync(0, "incr a", "incr b"));

            // No store may be asked for before the outvoted slot has a new ballot.
            var kinds = cluster.Fabric.Sent.Select(static sent => (sent.Request as PeerRequest.Votes)?.Kind);
            Assert.Equal(VoteKind.Promise, kinds.First(static kind => kind is VoteKind.Promise or VoteKind.Store));
            cluster.Crash(0);
            Assert.Equal(["2", "2"], [await cluster.ReadAsync(1, "a"), await cluster.ReadAsync(1, "b")]);
        });
}
