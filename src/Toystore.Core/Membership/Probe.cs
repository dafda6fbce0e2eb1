namespace Toystore.Core.Membership;

/// <summary>
/// The probe under way. One object, reused for every probe.
/// <code>
/// 0          ping                        0 ms, with the usual options and a local health of 0
/// 1 timeout  ping-req to k, TCP ping     300 ms
/// 1.8        the helpers' nacks          540 ms and a round trip
/// interval   verdict, next probe         1000 ms
/// </code>
/// </summary>
internal sealed class Probe
{
    private readonly List<NodeId> _asked = [];
    private int _heard;

    /// <summary>The member that is probed; null if no probe is under way.</summary>
    public Contact? Target { get; private set; }

    public uint Sequence { get; private set; }

    /// <summary>The time at which helpers are asked; never, once they have been.</summary>
    public Instant AsksAt { get; private set; } = Instant.Never;

    public TimeSpan Timeout { get; private set; }

    /// <summary>The number of helpers that were asked.</summary>
    public int Asked => _asked.Count;

    /// <summary>The number of asked helpers that have said nothing, not even a nack.</summary>
    public int Silent => _asked.Count - int.PopCount(_heard);

    public void Begin(Instant now, Contact target, uint sequence, TimeSpan timeout)
    {
        Target = target;
        Sequence = sequence;
        Timeout = timeout;
        AsksAt = now + timeout;
        _heard = 0;
        _asked.Clear();
    }

    /// <summary>Records the helpers that are asked now.</summary>
    public void Ask(List<Contact> helpers)
    {
        AsksAt = Instant.Never;
        _asked.AddRange(helpers.Select(static helper => helper.Node));
    }

    /// <summary>True if an answer belongs to this probe and comes from a member that may give it: the target or a helper.</summary>
    public bool IsAnsweredBy(uint sequence, NodeId by) =>
        Target is not null && sequence == Sequence && (by == Target.Node || _asked.Contains(by));

    /// <summary>Records that a helper has heard nothing from the target.</summary>
    public void Nacked(uint sequence, NodeId by)
    {
        var place = Target is not null && sequence == Sequence ? _asked.IndexOf(by) : -1;
        _heard |= place < 0 ? 0 : 1 << place;
    }

    public void End()
    {
        Target = null;
        AsksAt = Instant.Never;
    }
}
