using System.Globalization;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Simulation.Workloads;
using Toystore.Storage;

namespace Toystore.Simulation.Histories;

/// <summary>What clients asked of counters that merge and were told, and the versions of these that reached the disks.</summary>
internal sealed class CounterHistory(IClusterUnderTest cluster, History history)
{
    private readonly List<SharedCounter> _counters = [];
    private readonly Dictionary<int, SharedCounter> _inUse = [];

    /// <summary>All counters, in the order in which clients began to use them.</summary>
    public IReadOnlyList<SharedCounter> All => _counters;

    /// <summary>Returns the counter with a key; null for any other key.</summary>
    public SharedCounter? Find(Key key) => _counters.Count == 0 ? null : _counters.Find(counter => counter.Key == key);

    /// <summary>Returns one of the counters that are in use. A new one takes the place of one whose amounts are used up.</summary>
    public SharedCounter InUse(int index)
    {
        if (_inUse.GetValueOrDefault(index) is null or { IsFull: true })
        {
            var key = (Key)string.Create(CultureInfo.InvariantCulture, $"{CounterPlan.Prefix}{_counters.Count}");
            _counters.Add(_inUse[index] = new SharedCounter(key));
        }

        return _inUse[index];
    }

    /// <summary>Notes that a client is about to send a request.</summary>
    public void Begin(SharedCounter counter, CountOp request)
    {
        history.Begin(request);
        counter.Add(request);
        history.Note(request, $"sends {request.Name} of {request.Key} to {DotLedger.IdOf(request.Node)}");
    }

    /// <summary>Notes that a request has its outcome.</summary>
    public void End(SharedCounter counter, CountOp request)
    {
        history.End(request);
        var shown = request.Number is { } number ? $" {SharedCounter.Names(counter.Split(number).Once)}" : "";
        history.Note(request, $"is told of {request.Name} of {request.Key}: {request.Told}{shown} {request.Problem}");
        history.Tell(oracle => oracle.Ended(request));
    }

    /// <summary>Notes the versions of counters in a batch.</summary>
    public void Written(int node, StoreBatch batch)
    {
        foreach (var change in _counters.Count == 0 ? [] : batch.Changes)
        {
            if (change.Delete || change.Key.Area == StoreArea.System || Find(change.Key.Key) is not { } counter)
            {
                continue;
            }

            var isHint = change.Key.Area == StoreArea.Hints;
            var held = isHint
                ? HeldRecord.OfHint(change.Key, change.Bytes)
                : HeldRecord.Of(counter.Key, change.Bytes).Under(history.Ledger.FloorOf(node, Slot.Of(counter.Key)));
            foreach (var sibling in held.Container.Siblings.ToArray())
            {
                var version = counter.Versions.Find(known => known.Stored.Dot == sibling.Dot) ?? Add(node, counter, sibling, held, isHint);
                version.HasReachedOwner |= !isHint;
            }
        }
    }

    private CounterVersion Add(int node, SharedCounter counter, Sibling sibling, HeldRecord held, bool isHint)
    {
        var stored = new StoredVersion(counter.Key, sibling, held, history.Tick(), TimeSpan.FromTicks(cluster.Loop.Now), [], isHint);
        var (at, value, shares) = MergingCounter.Of(Container.Empty.Put(sibling, default), now: default);
        var inValue = counter.Split(SharedCounter.NumberIn(value) ?? 0).Once;
        var beside = counter.Split((long)shares.Sum(static share => share.Total - share.Taken)).Once;
        var isShare = shares.Any(static share => share.Count > share.TakenCount);
        var isNewSet = counter.AmountsIn(inValue).Any(set => set.Kind == CountKind.Set && !counter.Versions.Exists(IsFollowedWith(set)));
        var version = new CounterVersion(stored, at, inValue, beside)
        {
            IsShare = isShare,
            IsReset = !isShare && (value is null || isNewSet),
        };
        counter.Versions.Add(version);
        cluster.Trace.Note(
            DotLedger.IdOf(node).ToString(),
            $"first {(isHint ? "keeps" : "stores")} a {sibling.Kind} of {counter.Key}: {SharedCounter.Names(inValue)} of {at}, {SharedCounter.Names(beside)} beside it, {shares.Count} shares{(version.Expires ? $", until {sibling.ExpiresAt}" : "")}: {sibling.Dot} in {held.Container}"
        );
        return version;

        // A SET that gets a second dot is a reset again. An atomic operation that builds on it is not, and has more amounts unless it adds
        // nothing.
        Predicate<CounterVersion> IsFollowedWith(CountOp set) =>
            earlier => earlier.Has(SharedCounter.BitOf(set)) && (earlier.InValue != inValue || set.Told == Told.Done);
    }
}
