using Toystore.Core.Clocks;
using static Toystore.Core.Clocks.ClockState;

namespace Toystore.Tests.Core.Clocks;

/// <summary>The limit is 10 s. Samples are the seconds by which this node is ahead of each other member.</summary>
public sealed class ClockTrustTests
{
    private static readonly ClockTrust New = new(Seconds(10));
    private static readonly ClockTrust Confirmed = New with { IsConfirmed = true };

    [Theory]
    [InlineData(1, Trusted, 0)]
    [InlineData(2, Trusted, 0, 3)]
    [InlineData(3, Trusted, 0, 0, -60)]
    [InlineData(3, Trusted, 10, 10, 60)]
    [InlineData(3, Trusted, 0, 8, -8)]
    [InlineData(3, Distrusted, 11, 11, 11)]
    [InlineData(3, Distrusted, 58, 60, 58)]
    [InlineData(3, Distrusted, -60, -60, -3600)]
    [InlineData(4, Distrusted, 60, 60, 60, 61)]
    [InlineData(5, Distrusted, 60, 0, 60, 61, 62)]
    [InlineData(5, Distrusted, -60, -60, -60, -60)]
    [InlineData(5, Trusted, 1, 0, 1, 60, 60)]
    internal void A_majority_decides(int members, ClockState state, int skew, params int[] samples) =>
        Assert.Equal(Confirmed with { State = state, Skew = Seconds(skew) }, New.After(Exact(samples), members));

    [Theory]
    [InlineData(3, 0)]
    [InlineData(2, 60, 60)]
    [InlineData(3, -60, -60)]
    [InlineData(3, 70, -60, 70)]
    [InlineData(4, 60, 0, 60, 60)]
    [InlineData(5, 60, 60, 60)]
    public void Without_a_majority_a_difference_is_only_reported(int members, int dispute, params int[] samples) =>
        Assert.Equal(New with { Dispute = Seconds(dispute) }, New.After(Exact(samples), members));

    [Theory]
    [InlineData(-60, 0, Trusted)]
    [InlineData(0, 60, Trusted)]
    [InlineData(9, 60, Trusted)]
    [InlineData(11, 12, Distrusted)]
    internal void A_delay_never_counts_as_skew(int least, int most, ClockState state)
    {
        var slow = new ClockSample(Seconds(least), Seconds(most));
        Assert.Equal(state, New.After([slow, slow], 3).State);
    }

    [Theory]
    [InlineData(3, Trusted, 0, 10)]
    [InlineData(3, Trusted, 0, 6, -6, 6)]
    [InlineData(3, Checking, -12, 6, 6)]
    [InlineData(2, Checking, 60, -60)]
    [InlineData(1, Trusted, 0, 3600)]
    internal void Steps_beyond_the_limit_are_not_followed(int members, ClockState state, int correction, params int[] steps)
    {
        var trust = steps.Aggregate(Confirmed, (before, step) => before.AfterStep(Seconds(step), members));
        Assert.Equal((state, Seconds(correction)), (trust.State, trust.Correction));
    }

    [Theory]
    [InlineData(true, Trusted, 0, 0)]
    [InlineData(true, Distrusted, -60, 60, 60)]
    [InlineData(true, Distrusted, -60, 60)]
    [InlineData(true, Distrusted, -60)]
    [InlineData(false, Distrusted, 0)]
    internal void A_confirmed_time_is_kept_unless_a_majority_has_jumped(
        bool isConfirmed,
        ClockState state,
        int correction,
        params int[] samples
    )
    {
        var trust = (isConfirmed ? Confirmed : New).AfterStep(Seconds(60), 3).After(Exact(samples), 3);
        Assert.Equal((state, Seconds(correction), TimeSpan.Zero), (trust.State, trust.Correction, trust.Dispute));
    }

    [Theory]
    [InlineData(60, 0, -60)]
    [InlineData(-60, -60, 0)]
    public void A_new_process_without_a_majority_takes_the_time_of_a_confirmed_member(int ahead, int theirCorrection, int correction)
    {
        var witness = Exact(ahead)[0] with { IsConfirmed = true, Correction = Seconds(theirCorrection) };
        Assert.Equal(Seconds(correction), New.InDoubt().After([witness], 3).Correction);
    }

    [Theory]
    [InlineData(9, Distrusted)]
    [InlineData(5, Trusted)]
    internal void Trust_returns_at_half_the_limit(int skew, ClockState state) =>
        Assert.Equal(state, New.After(Exact(11, 11), 3).After(Exact(skew, skew), 3).State);

    [Theory]
    [InlineData(59, 63, 60)]
    [InlineData(61, 63, 62)]
    public void A_correction_stays_until_a_sample_contradicts_it(int least, int most, int skew)
    {
        var sample = new ClockSample(Seconds(least), Seconds(most));
        Assert.Equal(Seconds(skew), New.After(Exact(60, 60), 3).After([sample, sample], 3).Skew);
    }

    private static TimeSpan Seconds(int seconds) => TimeSpan.FromSeconds(seconds);

    private static ClockSample[] Exact(params int[] samples) =>
        [.. samples.Select(static ahead => new ClockSample(Seconds(ahead), Seconds(ahead)))];
}
