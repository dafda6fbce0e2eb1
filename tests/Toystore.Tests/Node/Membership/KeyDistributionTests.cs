using System.Security.Cryptography;
using Microsoft.Extensions.Logging.Abstractions;
using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node.Membership;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;
using Toystore.Tests.Node.Worlds;
using static Toystore.Tests.Core.Membership.TestKeys;

namespace Toystore.Tests.Node.Membership;

/// <summary>The keys of one node, and a test that writes it letters.</summary>
public sealed class KeyDistributionTests : IAsyncDisposable
{
    private static readonly Topology Three = Clusters.Topology(Clusters.Of(3));
    private static readonly NodeId Self = new(1);
    private static readonly NodeId Other = new(2);
    private static readonly ClusterKey One = Key(1);
    private static readonly ClusterKey Two = Key(2);

    private readonly FakeLogger _log = new();
    private readonly MemoryStore _store = new();

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Fact]
    public async Task A_change_that_was_recorded_and_is_played_again_does_nothing()
    {
        var distribution = await BeginAsync(Ring(One));
        var seal = Seal(Ring(One));
        var add = Order(KeyStep.Add, expected: 0) with { Key = Two };
        var letters = new[]
        {
            add.Seal(seal, 0),
            (Order(KeyStep.Use, 1) with { Fingerprint = Two.Fingerprint }).Seal(seal, 0),
            (Order(KeyStep.Use, 2) with { Fingerprint = One.Fingerprint }).Seal(seal, 0),
            (Order(KeyStep.Remove, 3) with { Fingerprint = Two.Fingerprint }).Seal(seal, 0),
        };
        foreach (var letter in letters)
        {
            await distribution.AnswerAsync(Other, letter, CancellationToken.None);
        }

        Assert.Equal((Ring(One), 4UL), (distribution.Ring, distribution.Ring.Revision));
        foreach (var letter in letters)
        {
            await distribution.AnswerAsync(Other, letter, CancellationToken.None);
            Assert.Equal((Ring(One), 4UL), (distribution.Ring, distribution.Ring.Revision));
        }
    }

    [Fact]
    public async Task A_step_asked_for_twice_is_taken_once()
    {
        var distribution = await BeginAsync(Ring(One));
        var add = Order(KeyStep.Add, 0) with { Key = Two };
        Assert.Equal(KeyEnd.Done, (await distribution.DoAsync(add, CancellationToken.None)).End);
        Assert.Equal(KeyEnd.Done, (await distribution.DoAsync(add, CancellationToken.None)).End);
        Assert.Equal((Ring(One, Two), 1UL), (distribution.Ring, distribution.Ring.Revision));
    }

    [Fact]
    public async Task A_letter_without_a_key_of_the_node_changes_nothing_and_tells_fingerprints_only()
    {
        var distribution = await BeginAsync(Ring(One));
        var forger = Seal(Ring(Two));
        foreach (
            var letter in new[]
            {
                (Order(KeyStep.Add, 0) with { Key = Two }).Seal(forger, 0),
                Order(KeyStep.Give, 0).Seal(forger, 0),
                Order(KeyStep.Give, 0).Seal(Seal(KeyRing.Empty), -1),
                (Order(KeyStep.Add, 0) with { Key = Two }).Seal(Seal(KeyRing.Empty), -1),
                [1, 2, 3],
                [],
            }
        )
        {
            var reply = Assert.IsType<PeerReply.KeyLetter>(await distribution.AnswerAsync(Other, letter, CancellationToken.None));
            var answer = KeyAnswer.Open(forger, reply.Message.Span, default, 0)!;
            Assert.Equal((KeyEnd.NotOpened, null), (answer.End, answer.Given));
            Assert.Equal([One.Fingerprint], answer.Keys);
            Assert.True(
                reply.Message.Span.IndexOf(
                    new byte[8]
                        .Select(_ => (byte)1)
                        .ToArray()
                ) < 0
            );
        }

        Assert.Equal((Ring(One), 0UL), (distribution.Ring, distribution.Ring.Revision));
    }

    [Fact]
    public async Task A_letter_for_another_member_or_in_the_name_of_another_is_refused()
    {
        var distribution = await BeginAsync(Ring(One));
        var order = Order(KeyStep.Add, 0) with { Key = Two };
        Assert.IsType<PeerReply.Failed>(
            await distribution.AnswerAsync(new NodeId(3), order.Seal(Seal(Ring(One)), 0), CancellationToken.None)
        );
        Assert.IsType<PeerReply.Failed>(
            await distribution.AnswerAsync(Other, (order with { To = new NodeId(3) }).Seal(Seal(Ring(One)), 0), CancellationToken.None)
        );
        Assert.Equal(Ring(One), distribution.Ring);
    }

    [Fact]
    public async Task Keys_are_given_to_a_member_that_has_one_of_them_and_fewer_changes()
    {
        var distribution = await BeginAsync(Ring(One));
        await distribution.DoAsync(Order(KeyStep.Add, 0) with { Key = Two }, CancellationToken.None);
        var seal = Seal(Ring(One));
        var order = Order(KeyStep.Give, expected: 0);
        var given = KeyAnswer.Open(seal, await LetterAsync(distribution, order.Seal(seal, 0)), order.Question, 0)!.Given!;
        Assert.Equal((Ring(One, Two), 1UL), (given, given.Revision));
        var same = order with { Expected = 1 };
        Assert.Null(KeyAnswer.Open(seal, await LetterAsync(distribution, same.Seal(seal, 0)), order.Question, 0)!.Given);
    }

    [Fact]
    public async Task A_node_without_keys_accepts_an_unsealed_add_but_gives_out_no_keys()
    {
        var distribution = await BeginAsync(KeyRing.Empty);
        var open = Seal(KeyRing.Empty);
        var add = Order(KeyStep.Add, 0) with { Key = One };
        Assert.Equal(KeyEnd.Done, KeyAnswer.Open(open, await LetterAsync(distribution, add.Seal(open, -1)), add.Question, -1)!.End);
        var give = Order(KeyStep.Give, 0);
        var answer = KeyAnswer.Open(open, await LetterAsync(distribution, give.Seal(open, -1)), give.Question, -1)!;
        Assert.Equal((KeyEnd.Refused, null), (answer.End, answer.Given));
    }

    [Fact]
    public async Task Changed_keys_survive_a_restart_until_the_configured_list_changes()
    {
        var distribution = await BeginAsync(Ring(One));
        await distribution.DoAsync(Order(KeyStep.Add, 0) with { Key = Two }, CancellationToken.None);
        Assert.Equal(Ring(One, Two), (await BeginAsync(Ring(One))).Ring);
        Assert.Equal(Ring(One, Two), (await BeginAsync(KeyRing.Empty)).Ring);
        Assert.DoesNotContain(_log.Records, line => line.Id == 1123);
        var anew = await BeginAsync(Ring(Key(3)));
        Assert.Equal((Ring(Key(3)), 1UL), (anew.Ring, anew.Ring.Revision));
        Assert.Single(_log.Records, line => line.Id == 1123);
    }

    [Fact]
    public async Task A_disk_that_does_not_take_the_keys_leaves_them_as_they_were()
    {
        var store = new FaultyStore(new MemoryStore()) { Rule = static _ => StoreWrite.Full };
        var distribution = Distribution(Ring(One), store);
        await distribution.BeginAsync(CancellationToken.None);
        var answer = await distribution.DoAsync(Order(KeyStep.Add, 0) with { Key = Two }, CancellationToken.None);
        Assert.Equal(KeyEnd.Refused, answer.End);
        Assert.Contains("its disk did not take the keys", answer.Problem);
        Assert.Equal(Ring(One), distribution.Ring);
    }

    [Fact]
    public async Task A_node_that_has_not_read_its_disk_says_so() =>
        Assert.IsType<PeerReply.Failed>(
            await Distribution(Ring(One), _store)
                .AnswerAsync(Other, Order(KeyStep.Tell, 0).Seal(Seal(Ring(One)), 0), CancellationToken.None)
        );

    private static async Task<byte[]> LetterAsync(KeyDistribution distribution, byte[] letter) =>
        Assert.IsType<PeerReply.KeyLetter>(await distribution.AnswerAsync(Other, letter, CancellationToken.None)).Message.ToArray();

    private static KeyOrder Order(KeyStep step, ulong expected) =>
        new(step, Other, Self, Guid.Parse("00000001-0002-0003-0004-000000000005")) { Expected = expected, Revision = expected + 1 };

    private static PacketSeal Seal(KeyRing keys) => new(Three.ClusterId, keys, RandomNumberGenerator.Fill);

    private async Task<KeyDistribution> BeginAsync(KeyRing configured)
    {
        var distribution = Distribution(configured, _store);
        await distribution.BeginAsync(CancellationToken.None);
        return distribution;
    }

    private KeyDistribution Distribution(KeyRing configured, IStore store) =>
        new(
            new MembershipSetup(Self, Three, SwimOptions.Lan, configured, "1.0", TimeSpan.FromSeconds(10)),
            new MembershipRecords(store, Three.ClusterId, NullLogger.Instance),
            new Nobody(),
            TimeProvider.System,
            _log
        );

    private sealed class Nobody : IPeers
    {
        public ValueTask<PeerReply> CallAsync(
            NodeId to,
            Epoch epoch,
            PeerRequest request,
            Deadline deadline,
            CancellationToken cancellationToken
        ) => new(new PeerReply.Unreachable("nobody"));

        public PeerHealth Health(NodeId node) => default;
    }
}
