using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Tests.Node.Peers;

/// <summary>Peers of a release before cluster levels, which speak version 3.</summary>
public sealed class OutdatedPeerTests
{
    private static readonly PeerOptions Answerer = new Neighbours().AnswererOptions;

    [Fact]
    public async Task An_older_release_is_sent_no_request_that_it_cannot_read()
    {
        await using var both = await new Neighbours { AnswererOptions = Older(Answerer) }.ListenAsync();
        Assert.IsType<PeerReply.HeldDigest>(await both.AskAsync(Store(null)));
        Assert.Contains(
            "older release",
            Assert.IsType<PeerReply.Unreachable>(await both.AskAsync(Store("gzip"))).Detail,
            StringComparison.Ordinal
        );
        Assert.IsType<PeerReply.HeldDigest>(await both.AskAsync(Store(null)));
        Assert.Equal(PeerState.Up, both.Peers.Health(Neighbours.Answerer).State);
    }

    [Fact]
    public async Task An_older_release_is_sent_no_reply_that_it_cannot_read()
    {
        await using var both = await new Neighbours { AskerOptions = Older(new Neighbours().AskerOptions) }.ListenAsync();
        both.Handler = (_, _) => new(new PeerReply.Held(Holding("gzip"), Unknowing: false));
        Assert.Contains(
            "upgrade Toystore",
            Assert.IsType<PeerReply.Failed>(await both.AskAsync(Neighbours.Digest('a'))).Detail,
            StringComparison.Ordinal
        );
        both.Handler = (_, _) => new(new PeerReply.Held(Holding(null), Unknowing: false));
        Assert.IsType<PeerReply.Held>(await both.AskAsync(Neighbours.Digest('a')));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Once_the_cluster_is_raised_an_older_release_is_told_to_upgrade(bool isAskerOld)
    {
        var usual = new Neighbours();
        await using var both = await new Neighbours
        {
            AnswererOptions = isAskerOld ? Answerer : Older(Answerer),
            AskerOptions = isAskerOld ? Older(usual.AskerOptions) : usual.AskerOptions,
        }.ListenAsync();
        Assert.IsType<PeerReply.HeldDigest>(await both.AskAsync(Neighbours.Digest('a')));
        both.Raise();
        var advice = isAskerOld ? "upgrade n1" : "upgrade n2";
        await both.AskUntilAsync(Neighbours.Digest('a'), reply =>
            reply is PeerReply.Unreachable { Detail: var detail } && detail.Contains(advice, StringComparison.Ordinal)
        );
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_cluster_that_is_raised_during_a_handshake_with_an_older_release_tells_it_to_upgrade(bool isAskerOld)
    {
        var usual = new Neighbours();
        await using var both = await new Neighbours
        {
            AnswererOptions = isAskerOld ? Answerer : Older(Answerer),
            AskerOptions = isAskerOld ? Older(usual.AskerOptions) : usual.AskerOptions,
        }.ListenAsync();
        both.WhileGreeting = both.Raise;
        var advice = isAskerOld ? "upgrade n1" : "upgrade n2";
        await both.AskUntilAsync(Neighbours.Digest('a'), reply =>
            reply is PeerReply.Unreachable { Detail: var detail } && detail.Contains(advice, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Once_the_cluster_is_raised_connections_of_this_release_stay()
    {
        await using var both = await new Neighbours().ListenAsync();
        Assert.IsType<PeerReply.HeldDigest>(await both.AskAsync(Neighbours.Digest('a')));
        both.Raise();
        Assert.IsType<PeerReply.HeldDigest>(await both.AskAsync(Neighbours.Digest('a')));
        Assert.Equal(0, both.Peers.Evidence(Neighbours.Answerer).Broken);
    }

    [Fact]
    public async Task An_older_release_gets_the_replies_of_slow_jobs_without_their_times()
    {
        await using var both = await new Neighbours { AskerOptions = Older(new Neighbours().AskerOptions) }.ListenAsync();
        both.Handler = (_, _) => new(new PeerReply.Ran(new byte[] { 1 }) { Times = BatchTimes.Zero });
        Assert.Null(Assert.IsType<PeerReply.Ran>(await both.AskAsync(Neighbours.Digest('a'))).Times);
    }

    private static PeerOptions Older(PeerOptions options) =>
        new()
        {
            Cluster = options.Cluster,
            Self = options.Self,
            ConnectTimeout = options.ConnectTimeout,
            BackoffMin = TimeSpan.FromMilliseconds(1),
            BackoffMax = TimeSpan.FromMilliseconds(5),
            VersionMax = 3,
        };

    private static PeerRequest.Store Store(string? encoding) =>
        new("key", Holding(encoding), Durability.Os, TellHigher: false, Completes: false);

    private static Container Holding(string? encoding)
    {
        var dot = new Dot(new ActorId(new NodeId(1), 1), new HybridTime(1 << 20));
        return Container.Empty.Put(new Sibling(dot, new byte[] { 1 }) { ContentEncoding = encoding }, default);
    }
}
