using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;

namespace Toystore.Tests.Node.Copies;

public sealed class HintPaceTests
{
    [Theory]
    [InlineData(64, 4000)]
    [InlineData(128, 500)]
    public void A_backlog_keeps_a_quarter_of_the_rate_however_busy_clients_are(int hints, double milliseconds)
    {
        var room = new HintPace(1 << 20, new FakeTimeProvider());
        var page = new PeerRequest.AskRoom(hints, Bytes: 0, Share: 1);
        room.Ask(page);
        Assert.Equal(TimeSpan.FromMilliseconds(milliseconds), room.Ask(page).Wait);
    }

    private static readonly PeerRequest.AskRoom Page = new(Hints: 64, Bytes: 448 << 10, Share: 64); // 512 KiB with what each hint costs

    [Fact]
    public void Pages_from_all_senders_share_one_rate_limit()
    {
        var time = new FakeTimeProvider();
        var room = new HintPace(1 << 20, time);
        Assert.Equal([0.0, 0.5, 1.0, 1.5], Enumerable.Range(0, 4).Select(_ => Granted(room.Ask(Page))));
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(1.0, Granted(room.Ask(Page)));
    }

    [Fact]
    public void A_sender_that_would_wait_too_long_is_told_when_to_retry()
    {
        var time = new FakeTimeProvider();
        var room = new HintPace(1 << 20, time);
        for (var i = 0; i < 5; i++)
        {
            Assert.True(room.Ask(Page).Granted);
        }

        var refused = room.Ask(Page);
        Assert.Equal((false, 2.5), (refused.Granted, refused.Wait.TotalSeconds));
        time.Advance(refused.Wait);
        Assert.Equal(0, Granted(room.Ask(Page)));
    }

    [Fact]
    public void Small_pages_wait_only_for_each_other_and_delay_large_ones()
    {
        var room = new HintPace(1 << 20, new FakeTimeProvider());
        var small = new PeerRequest.AskRoom(Hints: 16, Bytes: 240 << 10, Share: 64);
        Assert.Equal([0.0, 0.5, 0.0, 0.25, 1.5], new[] { Page, Page, small, small, Page }.Select(page => Granted(room.Ask(page))));
    }

    [Fact]
    public void Idle_time_does_not_allow_a_burst()
    {
        var time = new FakeTimeProvider();
        var room = new HintPace(1 << 20, time);
        room.Ask(Page);
        time.Advance(TimeSpan.FromHours(1));
        Assert.Equal([0.0, 0.5], Enumerable.Range(0, 2).Select(_ => Granted(room.Ask(Page))));
    }

    [Fact]
    public void A_busy_sender_gets_a_lower_rate()
    {
        var room = new HintPace(1 << 20, new FakeTimeProvider());
        Assert.Equal([0.0, 2.0], Enumerable.Range(0, 2).Select(_ => Granted(room.Ask(Page with { Share = 16 }))));
    }

    [Theory] // what a peer may send
    [InlineData(int.MaxValue, long.MaxValue, 0)]
    [InlineData(int.MinValue, long.MinValue, 255)]
    public void An_oversized_request_delays_other_senders_by_at_most_ten_seconds(int hints, long bytes, byte share)
    {
        var time = new FakeTimeProvider();
        var room = new HintPace(1 << 20, time);
        Assert.Equal(0, Granted(room.Ask(new PeerRequest.AskRoom(hints, bytes, share))));
        time.Advance(TimeSpan.FromSeconds(10));
        Assert.Equal(0, Granted(room.Ask(Page)));
    }

    private static double Granted(PeerReply.Room room)
    {
        Assert.True(room.Granted);
        return room.Wait.TotalSeconds;
    }
}
