using System.Buffers;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tests.Core.Placement;

namespace Toystore.Tests.Node.Changes;

public sealed class StandingCallsTests
{
    private static readonly Topology Three = Clusters.Topology(Clusters.Of(3));

    [Fact]
    public async Task Others_are_asked_and_this_node_answers_itself()
    {
        var calls = new StandingCalls(
            () => new ClusterSnapshot(new NodeId(1), Three, new Ring(Three)),
            new Answering(),
            () => Standing(1),
            TimeSpan.FromSeconds(1),
            new FakeTimeProvider()
        );
        Assert.Equal(1, (await calls.AskAsync(new NodeId(1), CancellationToken.None))!.Moves.BytesPerSlot);
        Assert.Equal(2, (await calls.AskAsync(new NodeId(2), CancellationToken.None))!.Moves.BytesPerSlot);
        Assert.Null(await calls.AskAsync(new NodeId(3), CancellationToken.None));
    }

    private static RoundsAnswer.Standing Standing(ulong by) =>
        new(new MoveStanding(Three.Epoch, new SlotSet(), new SlotSet(), false, true) { BytesPerSlot = (long)by }, []);

    private sealed class Answering : IPeers
    {
        public ValueTask<PeerReply> CallAsync(
            NodeId to,
            Epoch epoch,
            PeerRequest request,
            Deadline deadline,
            CancellationToken cancellationToken
        )
        {
            Assert.Equal(Three.Epoch, epoch);
            Assert.IsType<RoundsRequest.AskStanding>(RoundsCodec.ReadRequest(Assert.IsType<PeerRequest.Rounds>(request).Message));
            var answer = new ArrayBufferWriter<byte>();
            RoundsCodec.Write(Standing(to.Value), answer);
            return new(to.Value == 3 ? new PeerReply.Unreachable("It is away.") : new PeerReply.Rounds(answer.WrittenMemory));
        }

        public PeerHealth Health(NodeId node) => default;
    }
}
