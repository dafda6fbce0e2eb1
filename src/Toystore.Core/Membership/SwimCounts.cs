namespace Toystore.Core.Membership;

/// <summary>
/// Counters of what a member has done since it was created. They only grow. Not thread-safe, like <see cref="Swim"/> itself.
/// </summary>
internal sealed class SwimCounts
{
    private readonly long[] _refused = new long[Enum.GetValues<SealVerdict>().Length];

    /// <summary>Probes that were started: one in each interval.</summary>
    public long Probes { get; internal set; }

    /// <summary>Probes without any answer: from the target, from a helper for it, or from the target over TCP.</summary>
    public long ProbesFailed { get; internal set; }

    /// <summary>Probes that needed helpers, because the target had not answered within the timeout.</summary>
    public long ProbesRelayed { get; internal set; }

    /// <summary>Claims that this node is suspect, dead or gone, which it has refuted.</summary>
    public long Refutations { get; internal set; }

    /// <summary>Packets and tables from nodes that may not be members.</summary>
    public long Strangers { get; internal set; }

    /// <summary>Packets and tables that were refused, for whatever reason.</summary>
    public long RefusedAll => _refused.Sum() + Strangers;

    /// <summary>Returns the number of packets and tables that were refused for this reason.</summary>
    public long Refused(SealVerdict why) => _refused[(int)why];

    internal void Refuse(SealVerdict why) => _refused[(int)why]++;
}
