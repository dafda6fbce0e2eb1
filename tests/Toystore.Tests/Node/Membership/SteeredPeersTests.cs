using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node.Membership;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Tests.Node.Membership;

public sealed class SteeredPeersTests
{
    private static readonly NodeId Other = new(2);
    private static readonly PeerRequest Request = new PeerRequest.ReadDigest("k");

    private readonly Links _links = new();
    private MemberVerdict? _verdict;

    private SteeredPeers Peers => new(_links, node => node == Other ? _verdict : null);

    [Theory]
    [InlineData(MemberState.Alive, (byte)PeerState.Up)]
    [InlineData(MemberState.Suspect, (byte)PeerState.Suspect)]
    [InlineData(MemberState.Dead, (byte)PeerState.Refusing)]
    [InlineData(MemberState.Left, (byte)PeerState.Refusing)]
    internal void A_verdict_newer_than_the_last_answer_sets_the_state(MemberState state, byte expected)
    {
        _links.LastAnswer = 99;
        _verdict = Held(state, since: 100);
        Assert.Equal((PeerState)expected, Peers.Health(Other).State);
        Assert.Equal(state == MemberState.Alive, Peers.Health(Other).Problem is null);
    }

    [Theory]
    [InlineData(MemberState.Suspect)]
    [InlineData(MemberState.Dead)]
    internal async Task The_first_answer_after_a_verdict_brings_a_member_back(MemberState state)
    {
        _links.LastAnswer = 101;
        _verdict = Held(state, since: 100);
        Assert.Equal(PeerState.Up, Peers.Health(Other).State);
        Assert.Same(PeerReply.Overloaded.Instance, await AskAsync(Request));
    }

    [Fact]
    public async Task The_last_answers_of_a_member_that_has_left_do_not_bring_it_back()
    {
        _links.LastAnswer = 101;
        _verdict = Held(MemberState.Left, since: 100);
        Assert.IsType<PeerReply.Unreachable>(await AskAsync(Request));
    }

    [Theory]
    [InlineData(MemberState.Dead)]
    [InlineData(MemberState.Left)]
    internal async Task A_dead_or_departed_member_gets_no_requests(MemberState state)
    {
        _verdict = Held(state, since: 100);
        Assert.IsType<PeerReply.Unreachable>(await AskAsync(Request));
        Assert.Equal(0, _links.Calls);
    }

    [Theory]
    [InlineData(99, true)]
    [InlineData(101, false)]
    public void A_member_that_has_left_is_out_of_reach_only_until_its_link_hears_from_it(long lastHeard, bool isOutOfReach)
    {
        _links.LastHeard = lastHeard;
        _verdict = Held(MemberState.Left, since: 100);
        Assert.Equal((isOutOfReach, false), (!Peers.Health(Other).Is(Up.Possible), Peers.Health(Other).IsCountedOn));
    }

    [Fact]
    public async Task A_request_to_a_suspect_is_still_sent()
    {
        _verdict = Held(MemberState.Suspect, since: 100);
        Assert.Same(PeerReply.Overloaded.Instance, await AskAsync(Request));
    }

    [Fact]
    public async Task An_operator_asks_also_the_dead()
    {
        _verdict = Held(MemberState.Dead, since: 100);
        Assert.Same(PeerReply.Overloaded.Instance, await AskAsync(PeerRequest.HowAreYou.Instance));
    }

    [Fact]
    public void A_refusing_link_overrides_gossip()
    {
        _links.State = PeerState.Refusing;
        _verdict = Held(MemberState.Suspect, since: 100);
        Assert.Equal(PeerState.Refusing, Peers.Health(Other).State);
        _verdict = Held(MemberState.Alive, since: 100);
        Assert.Equal(PeerState.Refusing, Peers.Health(Other).State);
    }

    [Fact]
    public void A_suspect_whose_link_is_silent_too_is_not_counted_on()
    {
        _links.State = PeerState.Suspect;
        Assert.Equal((PeerState.Suspect, true), (Peers.Health(Other).State, Peers.Health(Other).IsCountedOn));
        _verdict = Held(MemberState.Suspect, since: 100);
        Assert.Equal((PeerState.Suspect, false), (Peers.Health(Other).State, Peers.Health(Other).IsCountedOn));
    }

    private static MemberVerdict Held(MemberState state, long since) =>
        new(state, Incarnation.OfBoot(1), new NodeId(3), since, MemberVerdict.ProblemOf(Other, state, new NodeId(3)));

    private ValueTask<PeerReply> AskAsync(PeerRequest request) =>
        Peers.CallAsync(Other, default, request, default, TestContext.Current.CancellationToken);

    private sealed class Links : IPeers
    {
        public long LastAnswer { get; set; }

        public long LastHeard { get; set; }

        public PeerState State { get; set; } = PeerState.Up;

        public int Calls { get; private set; }

        public ValueTask<PeerReply> CallAsync(
            NodeId to,
            Epoch epoch,
            PeerRequest request,
            Deadline deadline,
            CancellationToken cancellationToken
        )
        {
            Calls++;
            return new(PeerReply.Overloaded.Instance);
        }

        public PeerHealth Health(NodeId node) =>
            new(State, TimeSpan.Zero, 0, State == PeerState.Up ? null : "It does not listen.")
            {
                LastAnswer = LastAnswer,
                LastHeard = LastHeard,
            };
    }
}
