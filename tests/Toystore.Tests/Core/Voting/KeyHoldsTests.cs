using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Voting;

namespace Toystore.Tests.Core.Voting;

public sealed class KeyHoldsTests
{
    private static readonly Slot Home = new(7);
    private static readonly KeyHash X = new(1);
    private static readonly KeyHash Y = new(2);

    private readonly KeyHolds _holds = new();

    [Fact]
    public void A_key_is_held_until_its_last_round_is_released()
    {
        _holds.TryHold(Home, X, Round(1), At(0));
        _holds.TryHold(Home, X, Round(2), At(0));
        _holds.TryHold(Home, X, Round(2), At(0));
        _holds.Release(round: 1, [Home]);
        Assert.Equal((HoldState.Held, HoldState.Free), (_holds.StateOf(Home, X), _holds.StateOf(Home, Y)));
        _holds.TryHold(Home, Y, Round(3), At(0));
        _holds.Release(round: 2, [Home]);
        Assert.Equal((HoldState.Free, HoldState.Held), (_holds.StateOf(Home, X), _holds.StateOf(Home, Y)));
    }

    [Fact]
    public void A_round_has_one_entry_whose_slots_are_released_apart_and_only_once()
    {
        var other = new Slot(8);
        _holds.TryHold(Home, X, Round(1), At(0));
        _holds.TryHold(other, Y, Round(1), At(0));
        Assert.Equal(1, _holds.Count);

        _holds.TryHold(Home, X, Round(2), At(0));
        _holds.Release(round: 1, [Home]);
        _holds.Release(round: 1, [Home]);
        Assert.Equal((HoldState.Held, HoldState.Held), (_holds.StateOf(Home, X), _holds.StateOf(other, Y)));
        Assert.False(_holds.TryHold(Home, X, Round(1), At(0)));

        _holds.Release(round: 1, [other]);
        Assert.Equal((HoldState.Held, HoldState.Free), (_holds.StateOf(Home, X), _holds.StateOf(other, Y)));
    }

    [Fact]
    public void A_request_that_arrives_after_its_release_holds_nothing()
    {
        _holds.Release(round: 1, [Home]);
        Assert.False(_holds.TryHold(Home, X, Round(1), At(0)));
        Assert.Equal(0, _holds.Count);
    }

    [Fact]
    public void A_notice_for_a_held_key_is_refused()
    {
        _holds.TryHold(Home, X, Round(1), At(0));
        Assert.Equal(HoldState.Held, _holds.TryNotice(Home, X, name: 5, At(0)));
        Assert.False(_holds.HasNotices(X));
    }

    [Fact]
    public void Notices_stand_side_by_side_until_they_end_or_are_cancelled()
    {
        _holds.TryNotice(Home, X, name: 5, At(0));
        _holds.TryNotice(Home, X, name: 6, At(0));
        _holds.TryNotice(Home, Y, name: 6, At(0));
        _holds.TryHold(Home, X, Round(1), At(0));
        Assert.True(_holds.EndNotice(X, name: 5));
        Assert.True(_holds.HasNotices(X));
        _holds.CancelNotices(X);
        Assert.False(_holds.EndNotice(X, name: 6));
        Assert.True(_holds.EndNotice(Y, name: 6));
    }

    [Fact]
    public void The_notices_of_lost_writes_do_not_pile_up()
    {
        _holds.TryNotice(Home, X, name: 5, At(0));
        _holds.TryNotice(Home, Y, name: 6, At(2));
        _holds.DropNotices(before: At(1));
        Assert.Equal((false, true), (_holds.HasNotices(X), _holds.HasNotices(Y)));
    }

    [Fact]
    public void Time_ends_no_hold_but_asks_for_recoveries()
    {
        _holds.TryHold(Home, X, Round(1), At(0));
        Assert.Empty(Advance(9));
        Assert.Equal([Home], Advance(10));
        Assert.Empty(Advance(19));
        Assert.Equal([Home], Advance(100_000));
        Assert.Equal(HoldState.Held, _holds.StateOf(Home, X));
    }

    [Fact]
    public void A_recovery_ends_only_the_holds_from_before_it_was_requested_and_not_at_once()
    {
        _holds.TryHold(Home, X, Round(1), At(0));
        _holds.TryHold(Home, Y, Round(2), At(2));
        _holds.NoteRecovery(Home, askedAt: At(1), endsAt: At(5));
        Advance(4);
        Assert.Equal(HoldState.Held, _holds.StateOf(Home, X));
        Advance(5);
        Assert.Equal((HoldState.Free, HoldState.Held), (_holds.StateOf(Home, X), _holds.StateOf(Home, Y)));
    }

    [Fact]
    public void A_slot_that_is_held_again_needs_another_recovery()
    {
        _holds.HoldSlot(Home, At(0));
        _holds.NoteRecovery(Home, askedAt: At(1), endsAt: At(3));
        _holds.HoldSlot(Home, At(2));
        Assert.Equal([Home], Advance(3));
        Assert.Equal((HoldState.Unsure, HoldState.Free), (_holds.StateOf(Home, X), _holds.StateOf(new Slot(8), Y)));
    }

    [Fact]
    public void A_finished_proposal_ends_the_holds_of_lower_ballots_but_not_that_of_a_whole_slot()
    {
        _holds.TryHold(Home, X, Round(1), At(0));
        Assert.False(_holds.NoteFinished(Home, Round(1).Ballot, endsAt: At(1)));
        Assert.True(_holds.NoteFinished(Home, Round(2).Ballot, endsAt: At(1)));
        _holds.HoldSlot(Home, At(0));
        Assert.False(_holds.NoteFinished(Home, Round(2).Ballot, endsAt: At(1)));
        Advance(1);
        Assert.Equal(HoldState.Unsure, _holds.StateOf(Home, X));
    }

    private static HoldName Round(ulong number) => new(number, new SlotBallot(1, number, 0));

    private static Instant At(int seconds) => new(seconds * TimeSpan.TicksPerSecond);

    private List<Slot> Advance(int seconds)
    {
        var stuck = new List<Slot>();
        _holds.Advance(At(seconds), TimeSpan.FromSeconds(10), freed: [], stuck);
        return stuck;
    }
}
