namespace Toystore.Core.Clocks;

/// <summary>Decides whether a node may use its system clock, and which time it uses instead (docs/protocols/clocks.md).</summary>
/// <remarks>
/// A clock is wrong if a majority of the members is beyond the limit on the same side of it. Its skew is the distance to the nearest clock
/// of that majority, which is the median if all have answered. With clocks at 0, 2 and 60 s and a limit of 10 s, the third has a skew of
/// 58 s. A sample is a range as wide as its round trip, and only its nearer end counts, so a delay cannot make a clock look wrong.
/// </remarks>
/// <param name="Limit">The allowed skew.</param>
internal readonly record struct ClockTrust(TimeSpan Limit)
{
    /// <summary>The verdict on the system clock.</summary>
    public ClockState State { get; init; }

    /// <summary>The time by which the system clock is ahead of the majority; negative if it is behind.</summary>
    public TimeSpan Skew { get; init; }

    /// <summary>True once the node's time has agreed with a majority. The monotonic clock carries that time through partitions.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>The largest difference beyond the limit to another member's time, while no majority says who is right; else zero.</summary>
    public TimeSpan Dispute { get; init; }

    /// <summary>The time to add to the system clock.</summary>
    public TimeSpan Correction => State == ClockState.Trusted ? TimeSpan.Zero : -Skew;

    // A clock near the limit must not gain and lose trust by turns.
    private TimeSpan Allowed => State == ClockState.Distrusted ? Limit / 2 : Limit;

    /// <summary>Returns the verdict after the system clock has moved against the monotonic clock. Small steps add up.</summary>
    public ClockTrust AfterStep(TimeSpan step, int members)
    {
        if (members == 1)
        {
            return new ClockTrust(Limit);
        }

        var stepped = this with { Skew = Skew + step };
        return stepped.Skew.Duration() > Limit ? stepped.InDoubt() : stepped;
    }

    /// <summary>Returns the verdict once there is a reason to ask the other members.</summary>
    public ClockTrust InDoubt() => State == ClockState.Trusted ? this with { State = ClockState.Checking } : this;

    /// <summary>Returns the verdict after a comparison with the other members that have answered, however few.</summary>
    /// <param name="samples">One sample for each answer.</param>
    /// <param name="members">The number of members, including this node.</param>
    public ClockTrust After(IReadOnlyList<ClockSample> samples, int members)
    {
        if (ByMajority(samples, members) is { } decided)
        {
            return decided;
        }

        var next = WithoutMajority(samples, members);
        var largest = samples
            .Select(sample => sample.Plus(next.Correction - sample.Correction).Certain)
            .Append(TimeSpan.Zero)
            .MaxBy(static difference => difference.Duration());
        return next with { Dispute = largest.Duration() > Limit ? largest : TimeSpan.Zero };
    }

    /// <summary>Returns the verdict of a majority, as <see cref="After"/> does; null if these samples do not decide.</summary>
    public ClockTrust? ByMajority(IReadOnlyList<ClockSample> samples, int members)
    {
        var majority = (members / 2) + 1;
        List<ClockSample> all = [.. samples.Append(default).OrderBy(static sample => sample.Certain)];
        if (all.Count < majority)
        {
            return null;
        }

        var nearest =
            all[^majority].Certain > TimeSpan.Zero ? all[^majority]
            : all[majority - 1].Certain < TimeSpan.Zero ? all[majority - 1]
            : default;
        var limit = Limit;
        var isDecided = nearest.Certain.Duration() > Allowed || all.Count(sample => sample.Certain.Duration() <= limit) >= majority;
        return isDecided ? Against(nearest) : null;
    }

    private ClockTrust WithoutMajority(IReadOnlyList<ClockSample> samples, int members)
    {
        if (IsConfirmed)
        {
            return this with { State = Skew.Duration() > Allowed ? ClockState.Distrusted : ClockState.Trusted };
        }

        if (samples.FirstOrDefault(static sample => sample.IsConfirmed) is { IsConfirmed: true } witness)
        {
            return Against(witness.Plus(-witness.Correction));
        }

        // A doubt that no step explains comes from another member's clock, and only an answer can settle it.
        if (State == ClockState.Checking && samples.Count == 0 && Skew.Duration() <= Limit)
        {
            return this;
        }

        // No better time is known than the system's. A doubt remains until a majority has answered.
        var isInDoubt = State != ClockState.Trusted && samples.Count < members / 2;
        return new ClockTrust(Limit) { State = isInDoubt ? ClockState.Distrusted : ClockState.Trusted };
    }

    private ClockTrust Against(ClockSample reference)
    {
        var confirmed = new ClockTrust(Limit) { IsConfirmed = true, Skew = reference.Certain };
        if (reference.Certain.Duration() <= Allowed)
        {
            return confirmed;
        }

        // The corrected time would jitter if it followed every sample.
        var stillFits = reference.Least <= Skew && Skew <= reference.Most;
        return confirmed with { State = ClockState.Distrusted, Skew = stillFits ? Skew : (reference.Least + reference.Most) / 2 };
    }
}

/// <summary>A node's verdict on its system clock.</summary>
internal enum ClockState
{
    /// <summary>The node uses the clock as it is.</summary>
    Trusted,

    /// <summary>The node is asking the other members, and refuses requests meanwhile.</summary>
    Checking,

    /// <summary>The node corrects the clock, and leaves leading to other nodes.</summary>
    Distrusted,
}

/// <summary>The range of the time by which this node's system clock is ahead of another clock.</summary>
/// <param name="Least">The difference if the other clock was read when the question left.</param>
/// <param name="Most">The difference if it was read when the answer arrived.</param>
internal readonly record struct ClockSample(TimeSpan Least, TimeSpan Most)
{
    /// <summary>The other member's <see cref="ClockTrust.Correction"/>.</summary>
    public TimeSpan Correction { get; init; }

    /// <summary>The other member's <see cref="ClockTrust.IsConfirmed"/>.</summary>
    public bool IsConfirmed { get; init; }

    /// <summary>The part of the difference that no delay explains.</summary>
    public TimeSpan Certain =>
        Least > TimeSpan.Zero ? Least
        : Most < TimeSpan.Zero ? Most
        : TimeSpan.Zero;

    /// <summary>Returns the sample with both ends moved.</summary>
    public ClockSample Plus(TimeSpan time) => this with { Least = Least + time, Most = Most + time };
}
