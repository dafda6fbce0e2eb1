using System.Buffers;
using System.Net.Sockets;
using Toystore.Core.Membership;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;

namespace Toystore.Tests.Node.Peers;

/// <summary>Nodes prove their cluster keys to each other, over real sockets. A ring is written as a letter for each key.</summary>
public sealed class KeyProofTests
{
    private static readonly Hello OfAsker = RawPeer.Hello with
    {
        Node = Neighbours.Asker,
        Expected = Neighbours.Answerer,
        Nonce = Guid.AllBitsSet,
    };

    [Theory]
    [InlineData("", "")]
    [InlineData("a", "a")]
    [InlineData("ab", "ba")]
    [InlineData("a", "bcda")]
    [InlineData("bcda", "a")]
    public async Task Nodes_talk_if_they_share_a_key_or_neither_has_one(string asker, string answerer)
    {
        await using var both = await With(Keys(asker), Keys(answerer)).ListenAsync();
        Assert.Equal(Neighbours.DigestOf('a'), await both.AskAsync(Neighbours.Digest('a')));
    }

    [Theory]
    [InlineData("", "a", "n2 demands the cluster key, and n1 has none")]
    [InlineData("a", "", "n1 demands the cluster key, and n2 has none")]
    [InlineData("ab", "cd", "no cluster key in common")]
    public async Task No_request_is_sent_unless_both_sides_have_the_key(string asker, string answerer, string problem)
    {
        await using var both = await With(Keys(asker), Keys(answerer)).ListenAsync();
        var refusal = Assert.IsType<PeerReply.Unreachable>(await both.AskAsync(new PeerRequest.AskTopology(default)));
        Assert.Contains(problem, refusal.Detail, StringComparison.Ordinal);
        Assert.Contains("TOYSTORE_CLUSTER_KEYS", refusal.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task An_exposed_node_admits_nobody_before_it_has_a_key_in_use(bool hasAddedOne)
    {
        var ring = hasAddedOne ? Ring("a") with { AcceptsOpen = true } : KeyRing.Empty;
        await using var both = await With(Keys(""), new PeerKeys(ring) { IsExposed = true }).ListenAsync();
        var refusal = Assert.IsType<PeerReply.Unreachable>(await both.AskAsync(Neighbours.Digest('a')));
        Assert.Contains("admits no other node", refusal.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_proof_counts_only_on_the_connection_that_it_was_made_for()
    {
        await using var both = await With(Keys("a"), Keys("a")).ListenAsync();
        await using var first = await both.ConnectAsync();
        var (hellos, _) = await GreetAsync(first);
        var proof = ProofFrame(KeyProof.Tags(ConnectionSide.Caller, hellos, Ring("a")));
        Assert.Equal(FrameType.HeldDigest, await AskAfterAsync(first, proof));

        await using var second = await both.ConnectAsync();
        await GreetAsync(second);
        Assert.Equal(FrameType.Farewell, await AskAfterAsync(second, proof));
    }

    [Theory]
    [InlineData("its own")]
    [InlineData("another key")]
    [InlineData("no tags")]
    [InlineData("no proof")]
    public async Task A_caller_with_a_wrong_proof_gets_no_answer(string kind)
    {
        await using var both = await With(Keys("a"), Keys("a")).ListenAsync();
        var handled = 0;
        both.Handler = (call, _) =>
        {
            Interlocked.Increment(ref handled);
            return new(Neighbours.Echo(call.Request));
        };
        await using var stream = await both.ConnectAsync();
        var (hellos, theirs) = await GreetAsync(stream);
        var proof = kind switch
        {
            "its own" => theirs,
            "another key" => ProofFrame(KeyProof.Tags(ConnectionSide.Caller, hellos, Ring("b"))),
            "no tags" => ProofFrame([]),
            _ => [],
        };
        Assert.Equal(FrameType.Farewell, await AskAfterAsync(stream, proof));
        Assert.Equal(0, Volatile.Read(ref handled));
    }

    [Fact]
    public async Task A_caller_does_not_accept_the_proof_of_an_earlier_connection()
    {
        using var raw = new RawPeer();
        await using var both = With(Keys("a"), Keys("a"));
        both.Address = raw.Endpoint;
        var asking = both.AskAsync(Neighbours.Digest('a'));
        var answerer = RawPeer.Hello with { Nonce = Guid.AllBitsSet };
        byte[] answer;
        await using (var first = new NetworkStream(await raw.AcceptAsync(), ownsSocket: true))
        {
            var hellos = new HelloPair(HelloIn(await RawPeer.ReadFrameAsync(first)), answerer);
            answer = [.. Frames.Of(answerer), .. ProofFrame(KeyProof.Tags(ConnectionSide.Answerer, hellos, Ring("a")))];
            await RawPeer.SendAsync(first, answer);
            Assert.Equal(FrameType.Proof, TypeOf(await RawPeer.ReadFrameAsync(first)));
        }

        await asking;
        await using var second = new NetworkStream(await raw.AcceptAsync(), ownsSocket: true);
        await RawPeer.ReadFrameAsync(second);
        await RawPeer.SendAsync(second, answer);
        Assert.Equal(FrameType.Farewell, TypeOf(await RawPeer.ReadFrameAsync(second)));
    }

    [Fact]
    public void A_proof_covers_the_ids_of_both_nodes()
    {
        var hellos = new HelloPair(OfAsker, RawPeer.Hello with { Nonce = Guid.AllBitsSet });
        var tags = KeyProof.Tags(ConnectionSide.Caller, hellos, Ring("a"));
        HelloPair[] others =
        [
            hellos with
            {
                Caller = OfAsker with { Node = new(3) },
            },
            hellos with
            {
                Answerer = hellos.Answerer with { Node = new(3) },
            },
        ];
        Assert.True(new KeyProof(ConnectionSide.Caller, hellos, tags).ProvesKeyOf(Ring("a")));
        Assert.All(others, other => Assert.False(new KeyProof(ConnectionSide.Caller, other, tags).ProvesKeyOf(Ring("a"))));
    }

    [Fact]
    public async Task A_rotation_breaks_no_connection()
    {
        var asker = Keys("a");
        var answerer = Keys("a");
        await using var both = await With(asker, answerer).ListenAsync();
        Assert.Equal(Neighbours.DigestOf('a'), await both.AskAsync(Neighbours.Digest('a')));
        foreach (var (step, ring) in ((string[])["ab", "ba", "b"]).Index())
        {
            answerer.Use(Ring(ring));
            asker.Use(Ring(ring));
            await both.AskUntilAsync(Neighbours.Digest('a'), reply =>
            {
                Assert.Equal(Neighbours.DigestOf('a'), reply);
                return both.Log.Collector.GetSnapshot().Count(static record => record.Id == 1012) > step; // the old connection has ended
            });
        }

        Assert.Equal(0, both.Peers.Evidence(Neighbours.Answerer).Broken);
    }

    [Theory]
    [InlineData("a", true)]
    [InlineData("a", false)]
    [InlineData("", true)]
    [InlineData("", false)]
    public async Task An_open_connection_ends_once_one_side_demands_a_key_that_the_other_has_not_proved(string before, bool isAnswerer)
    {
        var asker = Keys(before);
        var answerer = Keys(before);
        await using var both = await With(asker, answerer).ListenAsync();
        Assert.Equal(Neighbours.DigestOf('a'), await both.AskAsync(Neighbours.Digest('a')));
        (isAnswerer ? answerer : asker).Use(Ring("b"));
        await both.AskUntilAsync(Neighbours.Digest('a'), reply =>
        {
            Assert.False(isAnswerer && reply is PeerReply.HeldDigest);
            return reply is PeerReply.Unreachable { Detail: var detail }
                && detail.Contains("TOYSTORE_CLUSTER_KEYS", StringComparison.Ordinal);
        });
    }

    private static KeyRing Ring(string letters)
    {
        var ring = KeyRing.Empty;
        foreach (var letter in letters)
        {
            Assert.True(ClusterKey.TryCreate([.. Enumerable.Repeat((byte)letter, 16)], out var key) && ring.Add(key!, out ring));
        }

        return ring;
    }

    private static PeerKeys Keys(string letters) => new(Ring(letters));

    private static Neighbours With(PeerKeys asker, PeerKeys answerer)
    {
        var usual = new Neighbours();
        return new Neighbours
        {
            AskerOptions = usual.AskerOptions with { Keys = asker },
            AnswererOptions = usual.AnswererOptions with { Keys = answerer, TlsTimeout = usual.AnswererOptions.ConnectTimeout },
        };
    }

    // Sends n1's hello, and returns both hellos and the frame with n2's proof.
    private static async Task<(HelloPair Hellos, byte[] Proof)> GreetAsync(Stream stream)
    {
        await RawPeer.SendAsync(stream, Frames.Of(OfAsker));
        var hellos = new HelloPair(OfAsker, HelloIn(await RawPeer.ReadFrameAsync(stream)));
        return (hellos, await RawPeer.ReadFrameAsync(stream));
    }

    // Sends a proof and a request, and returns the type of the frame that comes back.
    private static async Task<FrameType> AskAfterAsync(Stream stream, byte[] proof)
    {
        var writer = new FrameWriter();
        writer.Request(1, Neighbours.Epoch, microsecondsLeft: uint.MaxValue, Neighbours.Digest('a'));
        await RawPeer.SendAsync(stream, [.. proof, .. writer.Written.Span]);
        return TypeOf(await RawPeer.ReadFrameAsync(stream));
    }

    private static byte[] ProofFrame(byte[][] tags)
    {
        var writer = new FrameWriter();
        writer.Proof(tags);
        return writer.Written.ToArray();
    }

    private static FrameType TypeOf(byte[] frame) => (FrameType)frame[FrameFormat.LengthBytes];

    private static Hello HelloIn(byte[] frame)
    {
        var buffer = new ReadOnlySequence<byte>(frame);
        Assert.True(FrameDecoder.TryTake(ref buffer, frame.Length, out var header, out var payload, out _));
        Assert.True(FrameDecoder.TryHello(header, payload, out var hello));
        return hello;
    }
}
