using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Core.Voting;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Logs;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Running;

/// <summary>
/// The promises and votes that a release with ballots has left on this node's disk. The log's first leader reads them (<see
/// cref="Inheritance"/>). As a background operation it deletes them, so it is started only once the log is open.
/// </summary>
internal sealed class OldVotes(
    CurrentCluster cluster,
    IStore store,
    KnownSlots known,
    TreeBuilder trees,
    OutsideVersions outside,
    TimeProvider time
) : BackgroundLoop
{
    private const int PageRecords = 4096;
    private const int PageBytes = 1 << 20;

    private static readonly TimeSpan AfterFailure = TimeSpan.FromMinutes(1);

    /// <summary>Returns a page of the votes, but only once the log has all versions of this node's copies.</summary>
    public async Task<OwnerAnswer> ReadAsync(StoreKey? after)
    {
        // Nothing repairs a block or a record before the log is open, so the other owners have to answer for its slot.
        var unreadable = trees.Unreadable.Union(outside.SlotsUpTo(new HybridTime(ulong.MaxValue)));
        if (outside.SlotsToDeliver().Except(trees.Unreadable).Count > 0)
        {
            return OwnerAnswer.Unable.Instance;
        }

        var (records, next) = await ScanAsync(after, CancellationToken.None);
        var now = cluster.Now;
        if (now.Electorate is not { IsOpen: false })
        {
            return OwnerAnswer.Unable.Instance; // some votes may have been deleted
        }

        var vouched = known.KnownOf(SlotSet.OwnedBy(now.Ring, now.Self)).Except(unreadable);
        var votes = new List<(Slot, SlotVote)>();
        foreach (var record in records)
        {
            switch (VoteRecords.Read(record))
            {
                case VoteRecords.Content.Promise(_, var dropped):
                    votes.Add((record.Key.Slot, new SlotVote(dropped, Number: 0, Open: null)));
                    break;
                case VoteRecords.Content.Votes(var cast):
                    votes.AddRange(cast);
                    break;
                case null:
                    vouched = new SlotSet(); // a damaged record may have had the votes of any slot
                    break;
                default:
                    break; // a fence only refuses ballots
            }
        }

        return new OwnerAnswer.Votes(votes, vouched, next);
    }

    protected override async Task WorkAsync()
    {
        var wasRaised = cluster.Now.Topology.Level.Since > 1;
        while (wasRaised && !await TryDeleteAsync())
        {
            await Task.Delay(AfterFailure, time, Stopping);
        }
    }

    private async Task<bool> TryDeleteAsync()
    {
        try
        {
            StoreKey? after = null;
            do
            {
                (var records, after) = await ScanAsync(after, Stopping);
                var batch = new StoreBatch { Expected = records.Count };
                records.ForEach(record => batch.Delete(record.Key));
                if (records.Count > 0 && !await SystemWrites.SyncAsync(store, batch))
                {
                    return false;
                }
            } while (after is not null);

            return true;
        }
        catch (StoreException)
        {
            return false;
        }
    }

    // The log's segments are in the same area.
    private async Task<(List<StoreRecord> Records, StoreKey? Next)> ScanAsync(StoreKey? after, CancellationToken cancellationToken)
    {
        var last = new Slot(Slot.Count - 1);
        var page = await store.ScanAsync(
            StoreArea.Votes,
            after?.Slot ?? default,
            after?.Key,
            last,
            PageRecords,
            PageBytes,
            cancellationToken
        );
        return ([.. page.Records.Where(static record => !LogStore.IsSegment(record))], page.Complete ? null : page.Records[^1].Key);
    }
}
