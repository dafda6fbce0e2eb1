using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>
/// Removes the element records of collections that a round has deleted or replaced. The first few removals go with the round's commit, and
/// the others follow in the background. If that fails, the records stay hidden, and <see cref="Collections.CollectionTidier"/> purges them
/// once every owner has all writes up to that time (the floor).
/// </summary>
/// <param name="removals">The removals, which are made as they are enumerated.</param>
internal sealed class Leftovers(IEnumerator<PlannedWrite> removals)
{
    private const int AtOnce = 500; // few, since clients' writes wait behind them

    /// <summary>Returns the next few removals, and at most <paramref name="countMax"/>.</summary>
    public List<PlannedWrite> Take(int countMax)
    {
        var next = new List<PlannedWrite>();
        while (next.Count < Math.Min(AtOnce, countMax) && removals.MoveNext())
        {
            next.Add(removals.Current);
        }

        return next;
    }

    /// <summary>Stores the remaining removals, until one fails.</summary>
    public async Unawaited RemoveAsync(LeftoversServices services, WriteOptions options, OwnerView view)
    {
        using (removals)
        {
            foreach (var (slot, some) in BySlot())
            {
                await Task.Yield();
                var cluster = services.Cluster.Now.In(view);
                var deadline = Deadline.After(services.Limits.Timeout, services.Time);
                var set = new WriteSet([.. some.Select(each => each.PlaceIn(slot))], index => some[index].Write, options)
                {
                    IsAtomic = false,
                    BeginBy = deadline,
                    Deadline = deadline,
                };
                if (cluster.Owns(slot) && (await Commit.OfOneAsync(services.CommitServices, cluster, set)).Outcome is not WriteOutcome.Done)
                {
                    return;
                }
            }
        }
    }

    private IEnumerable<(Slot, List<PlannedWrite>)> BySlot()
    {
        while (Take(AtOnce) is { Count: > 0 } some)
        {
            foreach (var group in some.GroupBy(static write => Slot.Of(write.Key)))
            {
                yield return (group.Key, [.. group]);
            }
        }
    }
}

/// <summary>The services that <see cref="Leftovers"/> uses.</summary>
internal sealed record LeftoversServices(CurrentCluster Cluster, CommitServices CommitServices, NodeLimits Limits, TimeProvider Time);
