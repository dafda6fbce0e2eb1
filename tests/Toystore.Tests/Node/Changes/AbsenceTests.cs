using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Changes;
using Toystore.Node.Membership;
using Toystore.Storage;
using Toystore.Tests.Core.Placement;

namespace Toystore.Tests.Node.Changes;

public sealed class AbsenceTests : IAsyncDisposable
{
    private static readonly NodeId Self = new(1);
    private static readonly NodeId Other = new(2);
    private static readonly Topology Five = Clusters.Topology(Clusters.Of(5));

    private readonly ManualTime _time = new();
    private readonly MemoryStore _store = new();
    private readonly Dictionary<NodeId, MemberVerdict> _verdicts = [];

    public AbsenceTests()
    {
        for (var id = 2UL; id <= 5; id++)
        {
            Hold(new NodeId(id), MemberState.Alive);
        }
    }

    public ValueTask DisposeAsync() => _store.DisposeAsync();

    [Theory]
    [InlineData(24, 24, 1, true)]
    [InlineData(24, 23.9, 23.9, false)]
    [InlineData(24, 30, 0.9, false)] // this process has just started
    [InlineData(24, 30, 1.1, true)]
    [InlineData(1, 1, 0.4, false)]
    [InlineData(1, 1, 0.5, true)]
    [InlineData(1, 0, 0, false)]
    public void A_member_is_lost_only_if_this_process_has_also_seen_it_dead_long_enough(
        double after,
        double total,
        double here,
        bool isLost
    ) =>
        Assert.Equal(
            isLost,
            LossRule.IsLost(new Absence(TimeSpan.FromHours(total), TimeSpan.FromHours(here), 1), TimeSpan.FromHours(after))
        );

    [Theory]
    [InlineData(null, true)]
    [InlineData(0.0, true)]
    [InlineData(0.5, false)]
    [InlineData(59.0, false)]
    [InlineData(60.0, true)]
    [InlineData(30 * 86400.0, true)]
    [InlineData((30 * 86400.0) + 1, false)]
    [InlineData(-60.0, false)]
    public void The_removal_delay_is_bounded_and_can_be_turned_off(double? seconds, bool isTaken)
    {
        var options = AgreementWorld.Options(3);
        options.RemoveAfter = seconds is { } some ? TimeSpan.FromSeconds(some) : null;
        Assert.Equal(isTaken, OptionsReader.Read(options, out var problems) is not null);
        Assert.All(problems, problem => Assert.Contains("RemoveAfter", problem, StringComparison.Ordinal));
    }

    [Fact]
    public void Only_members_that_saw_it_dead_long_enough_agree_to_a_removal()
    {
        RoundsAnswer.Standing Word(params MemberAbsence[] absent) =>
            new(new MoveStanding(default, new SlotSet(), new SlotSet(), false, true), absent);
        RoundsAnswer.Standing[] words =
        [
            Word(new MemberAbsence(Other, 3600)),
            Word(new MemberAbsence(Other, 3599)),
            Word(new MemberAbsence(Self, 9999)),
            Word(),
            Word(new(Self, 1), new(Other, 7200)),
        ];
        Assert.Equal(2, LossRule.Agreeing(Other, words, TimeSpan.FromHours(1)));
    }

    [Fact]
    public async Task Absence_time_accumulates_across_restarts()
    {
        var times = await StartAsync();
        Hold(Other, MemberState.Dead);
        await PassAsync(times, TimeSpan.FromHours(2));
        AssertIs(times, 2, 2);

        _time.Advance(TimeSpan.FromHours(5));
        Hold(Other, MemberState.Dead); // another process holds it since another moment
        times = await StartAsync();
        await PassAsync(times, TimeSpan.FromHours(1));
        AssertIs(times, 3, 1);
        Assert.InRange(Assert.Single(times.All).Seconds, (3 * 3600) - 400U, 3U * 3600);
    }

    [Theory]
    [InlineData(MemberState.Alive)]
    [InlineData(MemberState.Left)]
    internal async Task Absence_time_resets_when_a_member_returns(MemberState state)
    {
        var times = await StartAsync();
        Hold(Other, MemberState.Dead);
        await PassAsync(times, TimeSpan.FromHours(2));
        Hold(Other, state);
        await PassAsync(times, TimeSpan.FromMinutes(1));
        Assert.Empty(times.All);
        Assert.Empty((await StartAsync()).All);
        Hold(Other, MemberState.Dead);
        await PassAsync(times, TimeSpan.FromHours(1));
        AssertIs(times, 1, 1);
    }

    [Fact]
    public async Task Absence_time_resets_if_a_member_returned_between_two_checks()
    {
        var times = await StartAsync();
        Hold(Other, MemberState.Dead);
        await PassAsync(times, TimeSpan.FromHours(2));
        Hold(Other, MemberState.Dead);
        await PassAsync(times, TimeSpan.FromHours(1));
        AssertIs(times, 1, 1);
    }

    [Fact]
    public async Task A_node_without_a_majority_counts_no_absence_time()
    {
        var times = await StartAsync();
        for (var id = 2UL; id <= 4; id++)
        {
            Hold(new NodeId(id), MemberState.Dead);
        }

        await PassAsync(times, TimeSpan.FromHours(30));
        Assert.Equal([0U, 0U, 0U], times.All.Select(absent => absent.Seconds));
    }

    [Fact]
    public async Task A_process_pause_does_not_count_as_absence_time()
    {
        var times = await StartAsync();
        Hold(Other, MemberState.Dead);
        await times.LookAsync(Five);
        _time.Skip(TimeSpan.FromHours(30));
        await times.LookAsync(Five);
        Assert.Equal(30U, Assert.Single(times.All).Seconds);
    }

    [Fact]
    public async Task A_former_member_is_forgotten()
    {
        var times = await StartAsync();
        Hold(Other, MemberState.Dead);
        await PassAsync(times, TimeSpan.FromHours(1));
        await times.LookAsync(Five.After(new TopologyChange.Remove(Other)));
        Assert.Empty(times.All);
    }

    private static void AssertIs(AbsenceTimes times, double total, double here)
    {
        var absence = times.Of(Other);
        Assert.InRange(absence.Total.TotalHours, total - 0.1, total);
        Assert.InRange(absence.Here.TotalHours, here - 0.1, here);
    }

    private void Hold(NodeId member, MemberState state) =>
        _verdicts[member] = new MemberVerdict(state, default, default, _time.GetTimestamp(), null);

    private async Task<AbsenceTimes> StartAsync()
    {
        var times = new AbsenceTimes(Self, _verdicts.GetValueOrDefault, _store, _time);
        await times.LoadAsync(CancellationToken.None);
        return times;
    }

    private async Task PassAsync(AbsenceTimes times, TimeSpan span)
    {
        for (var passed = TimeSpan.Zero; passed < span; passed += TimeSpan.FromSeconds(10))
        {
            await times.LookAsync(Five);
            _time.Advance(TimeSpan.FromSeconds(10));
        }

        await times.LookAsync(Five);
    }
}
