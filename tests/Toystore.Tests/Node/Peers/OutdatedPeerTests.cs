using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;

namespace Toystore.Tests.Node.Peers;

/// <summary>Peers whose release is too old for this node, or becomes too old when the cluster is raised.</summary>
public sealed class OutdatedPeerTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(11)]
    [InlineData(13)]
    public async Task A_release_before_protocol_14_is_refused_and_known_to_be_outdated(int version)
    {
        await using var both = await Speaking(asker: FrameFormat.VersionMax, answerer: version).ListenAsync();
        var refusal = Assert.IsType<PeerReply.Unreachable>(await both.AskAsync(Neighbours.Digest('a')));
        Assert.Contains("upgrade n2", refusal.Detail, StringComparison.Ordinal);
        Assert.True(both.Peers.Health(Neighbours.Answerer).IsOutdated);
    }

    [Fact]
    public async Task A_caller_of_a_release_before_protocol_14_is_told_to_upgrade()
    {
        await using var both = await Speaking(asker: 13, answerer: FrameFormat.VersionMax).ListenAsync();
        var refusal = Assert.IsType<PeerReply.Unreachable>(await both.AskAsync(Neighbours.Digest('a')));
        Assert.Contains("upgrade n1", refusal.Detail, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Once_the_cluster_is_raised_an_older_release_is_told_to_upgrade(bool isAskerOld)
    {
        await using var both = await BeforeRaise(isAskerOld).ListenAsync();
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
        await using var both = await BeforeRaise(isAskerOld).ListenAsync();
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

    // Only one side has the next release, for which a later level would raise the oldest version.
    private static Neighbours BeforeRaise(bool isAskerOld) =>
        Speaking(FrameFormat.VersionMax + (isAskerOld ? 0 : 1), FrameFormat.VersionMax + (isAskerOld ? 1 : 0));

    private static Neighbours Speaking(int asker, int answerer)
    {
        var usual = new Neighbours();
        return new Neighbours { AskerOptions = UpTo(asker, usual.AskerOptions), AnswererOptions = UpTo(answerer, usual.AnswererOptions) };
    }

    private static PeerOptions UpTo(int version, PeerOptions options) =>
        new()
        {
            Cluster = options.Cluster,
            Self = options.Self,
            ConnectTimeout = options.ConnectTimeout,
            BackoffMin = TimeSpan.FromMilliseconds(1),
            BackoffMax = TimeSpan.FromMilliseconds(5),
            VersionMin = (ushort)Math.Min(version, FrameFormat.VersionMin),
            VersionMax = (ushort)version,
        };
}
