using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Rounds;

/// <summary>
/// An increment that has found no strict quorum, under <see cref="ConflictPolicy.Counters"/>. It adds to this node's share of the counter,
/// with whichever members can be reached.
/// </summary>
/// <remarks>
/// A <em>share</em> is a subtotal that only one node adds to, so that the increments on both sides of a partition merge without loss.
/// </remarks>
internal sealed class ShareWork(
    RecordWorkServices services,
    OpenShares shares,
    ClusterSnapshot cluster,
    Key key,
    WriteOptions options,
    Deadline deadline
) : RecordWork(services, cluster, key, options, deadline)
{
    /// <inheritdoc/>
    public override bool IsInRegion => Cluster.View == OwnerView.Fallback;

    /// <inheritdoc/>
    protected override async ValueTask<Ending> PlanAsync()
    {
        var needed = Cluster.Ring.QuorumsOf(Slot).Reads;
        if ((await Services.CounterWrites.ReadCounterAsync(Cluster, Key, needed, sloppy: true, Deadline)).Container is not { } current)
        {
            return Ending.Decided(Services.StoreRefusals.Refused(LocalWrite.Refused(CopyRefusal.TooLate), StoreWrite.Failed));
        }

        var now = Services.Time.GetUtcNow();
        if (Presentation.HeadOf(current, UnixTime.From(now)) is not null)
        {
            return Ending.Decided(new WriteOutcome.Invalid(RequestRules.HoldsCollection));
        }

        var counter = MergingCounter.Of(current, UnixTime.From(now));
        var update = Options.Update!;
        (var sum, Result, var problem) = update.ApplyTo(counter.Shown, now);
        var amount = update is Update.Add(var whole) ? whole : ((Update.AddFraction)update).Amount;
        if (Result is null || Math.Abs(amount) > OpenShares.ShareMax)
        {
            return Ending.Decided(CannotAdd(Result is null ? problem : NotDoneReason.OutOfRange));
        }

        var value = counter.With(shares.Next(Key, counter, amount, now)).ToValue();
        return Ending.Store(
            SetOf(new ClientWrite(value, current.Context, Coverage.Seen, null, default) { Kind = ValueKind.Counter }, sum, isAtomic: false)
        );
    }
}

/// <summary>This node's shares of counters, as it has last written them. Safe to call from any thread.</summary>
/// <param name="random">The source of the shares' ids.</param>
/// <param name="shareTime">The time for which this node adds to one share.</param>
internal sealed class OpenShares(NodeRandom random, TimeSpan shareTime)
{
    /// <summary>The largest total of a share, so that no number of shares overflows.</summary>
    public const decimal ShareMax = 1e24M;

    private const int CountMax = 100_000;

    private readonly Dictionary<Key, CounterShare> _open = []; // guards itself

    /// <summary>
    /// Returns a share with an amount added. A share goes on only from exactly what this node wrote last. If that is not in the counter,
    /// it was reset, refused or not found, and a new share begins.
    /// </summary>
    public CounterShare Next(Key key, MergingCounter counter, decimal amount, DateTimeOffset now)
    {
        lock (_open)
        {
            var goesOn = _open.TryGetValue(key, out var open) && open.EndsAt > UnixTime.From(now) && Math.Abs(open.Total) < ShareMax;
            var last = counter.Shares.FirstOrDefault(
                share => goesOn && (share.Id, share.Count) == (open.Id, open.Count),
                new CounterShare(random.Next(), UnixTime.From(now + shareTime), 0, 0)
            );
            if (_open.Count >= CountMax)
            {
                _open.Clear();
            }

            return _open[Key.From(key.Span.ToArray())] = last with { Count = last.Count + 1, Total = last.Total + amount };
        }
    }
}
