using System.Runtime.CompilerServices;
using CsCheck;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Peers;

/// <summary>No message is forgotten where all of them are listed.</summary>
public sealed class MessageTableTests
{
    // Made at the sender, and sent as a failure.
    private static readonly Type[] NeverSent = [typeof(PeerReply.Unreachable), typeof(PeerReply.Lost)];

    [Fact]
    public void Every_request_can_be_read_and_is_drawn_by_the_tests_of_frames() =>
        Compare(MessagesOf<PeerRequest>(), request => MessageTable.Request(request.Type) is not null, PeerGen.Requests);

    [Fact]
    public void Every_reply_can_be_read_and_is_drawn_by_the_tests_of_frames() =>
        Compare(MessagesOf<PeerReply>(), reply => MessageTable.Reply(reply.Type) is not null, PeerGen.Replies);

    [Fact]
    public void A_node_knows_what_to_do_with_every_request() =>
        LogWorld.Run(async cluster =>
        {
            // These have no content, so most fail, but only after they were recognized. Those about the topology and access
            // never reach the engine.
            foreach (
                var request in MessagesOf<PeerRequest>()
                    .Where(request =>
                        request is not (PeerRequest.Register or PeerRequest.AskTopology or PeerRequest.Enter or PeerRequest.AskAccess)
                    )
            )
            {
                var reply = await cluster
                    .Nodes[0]
                    .Network.CallAsync(
                        cluster.Nodes[1].Id,
                        cluster.Nodes[0].Engine.Snapshot.Epoch,
                        request,
                        Deadline.After(TimeSpan.FromSeconds(1), cluster.Time),
                        CancellationToken.None
                    );
                Assert.DoesNotContain("unknown request", $"{reply as PeerReply.Failed}", StringComparison.Ordinal);
            }

            cluster.Fabric.Failures.Clear();
        });

    // The rights among nodes are those of a member and of a guest. A message is for members alone unless it is named here.
    [Fact]
    public void A_node_that_is_no_member_may_only_ask_for_the_topology_and_to_be_let_in() =>
        Assert.Equal(
            [nameof(PeerRequest.AskTopology), nameof(PeerRequest.Enter)],
            MessagesOf<PeerRequest>()
                .Where(request =>
                    Guests.MayAsk(PeerDirectory.Of(Changes.AgreementWorld.Read(Changes.AgreementWorld.Options(1)).Topology), request)
                )
                .Select(request => request.GetType().Name)
                .Order()
        );

    [Fact]
    public void No_two_messages_have_the_same_type()
    {
        var types = MessagesOf<PeerRequest>()
            .Select(request => request.Type)
            .Concat(MessagesOf<PeerReply>().Select(reply => reply.Type))
            .ToList();
        Assert.Equal(types.Distinct(), types);
    }

    private static void Compare<T>(List<T> messages, Func<T, bool> isListed, Gen<T> drawn)
        where T : class
    {
        Assert.Empty(messages.Where(message => !isListed(message)).Select(message => message.GetType().Name));
        var kinds = new HashSet<Type>(drawn.Array[2000].Single().Select(message => message.GetType()));
        Assert.Empty(messages.Select(message => message.GetType()).Where(type => !kinds.Contains(type)).Select(type => type.Name));
    }

    // Without their content: the type of a message does not depend on it.
    private static List<T> MessagesOf<T>() =>
        [
            .. typeof(T)
                .GetNestedTypes()
                .Where(type => !type.IsAbstract && type.IsAssignableTo(typeof(T)) && !NeverSent.Contains(type))
                .Select(type => (T)RuntimeHelpers.GetUninitializedObject(type)),
        ];
}
