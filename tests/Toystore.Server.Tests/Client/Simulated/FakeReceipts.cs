using Toystore.Calls;

namespace Toystore.Tests.Client.Simulated;

/// <summary>The leader's receipts of numbered writes, which it never forgets.</summary>
internal sealed class FakeReceipts(FakeCluster cluster)
{
    private static readonly TimeSpan AheadMax = TimeSpan.FromSeconds(30);

    private readonly Dictionary<ulong, long> _byLane = [];

    /// <summary>The leader's time, in ticks, when the world began; null if it takes any number.</summary>
    public long? Epoch { get; set; }

    public int Lanes => _byLane.Count;

    /// <summary>Returns the mark with which a number is refused; null if it is near enough to the leader's time.</summary>
    public string? RefusalOf(CallTry numbered) =>
        Epoch + cluster.Now.Ticks is { } present && Math.Abs(numbered.Number - present) > AheadMax.Ticks
            ? CallTry.MarkOfTime(present)
            : null;

    /// <summary>Notes a try. Returns false if it must not run. A write that takes another's number thus never runs.</summary>
    public bool TryAdmit(CallTry numbered)
    {
        var isNew = numbered.Number > _byLane.GetValueOrDefault(numbered.Lane);
        if (isNew)
        {
            _byLane[numbered.Lane] = numbered.Number;
        }

        return isNew;
    }
}
