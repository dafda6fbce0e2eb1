using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Clients;

/// <summary>Brings the log the versions that this node's copies have got from outside it (<see cref="OutsideVersions"/>).</summary>
internal sealed class OutsideDelivery(
    OutsideVersions outside,
    Replica replica,
    LogCalls calls,
    LogClients logs,
    CurrentCluster cluster,
    TimeProvider time
) : BackgroundLoop
{
    private const int RecordsAtOnce = 512;
    private const int BytesAtOnce = 512 << 10;
    private const int OwnerSetsAtOnce = 16;

    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan AfterUnreadable = TimeSpan.FromSeconds(5);

    public override void Start()
    {
        outside.Arrived += Wakeup.Set;
        base.Start();
    }

    protected override async Task WorkAsync()
    {
        try
        {
            while (true)
            {
                await Task.Delay(Pause, time, Stopping);
                await DeliverListedAsync();
            }
        }
        finally
        {
            outside.Waits.Stop();
        }
    }

    private async Task DeliverListedAsync()
    {
        var unlisted = outside.Waits.Begin() ? outside.UnlistedSlots() : null;
        var records = outside.List();
        var undelivered = await DeliverAsync(records);
        if (unlisted is not null)
        {
            outside.Waits.End(unlisted.Union(new SlotSet(undelivered.Select(static record => Slot.Of(record.Key)))));
        }

        if (records.Count == 0 && !outside.HasOverflowed)
        {
            await Wakeup.WaitAsync();
        }
        else if (undelivered.Count > 0)
        {
            await Task.Delay(AfterFailure, time, Stopping);
        }
    }

    // Returns the records that the log has not got. It refuses those whose owners cannot store them, which must not hold up the others.
    private async Task<List<OutsideVersions.Unlogged>> DeliverAsync(List<OutsideVersions.Unlogged> listed)
    {
        var now = cluster.Now;
        List<OutsideVersions.Unlogged> undelivered = [];
        foreach (
            var ownerSets in listed
                .GroupBy(record => (now.LaneOf(Slot.Of(record.Key)), logs.For(Slot.Of(record.Key)).Id))
                .Chunk(OwnerSetsAtOnce)
        )
        {
            var isHopeless = undelivered.Count > 0 && !now.HasSetLogs && logs.Main.Finder.Route is null;
            IEnumerable<OutsideVersions.Unlogged>[] left = isHopeless
                ? ownerSets
                : await Task.WhenAll(ownerSets.Select(records => SyncAsync([.. records])));
            undelivered.AddRange(left.SelectMany(static records => records));
        }

        return undelivered;
    }

    private async Task<List<OutsideVersions.Unlogged>> SyncAsync(List<OutsideVersions.Unlogged> listed)
    {
        List<OutsideVersions.Unlogged> skipped = [];
        for (var next = 0; next < listed.Count; )
        {
            var slot = Slot.Of(listed[next].Key);
            var stamp = calls.StampOf(slot);
            var records = new List<(OutsideVersions.Unlogged Listed, Container Container)>();
            var end = next;
            for (var bytes = 0L; end < listed.Count && records.Count < RecordsAtOnce && bytes < BytesAtOnce; end++)
            {
                if (await TryReadAsync(listed[end]) is { } container)
                {
                    records.Add((listed[end], container));
                    bytes += ContainerCodec.SizeOf(container);
                }
            }

            var stored = records
                .Where(static each => each.Container.LastWrite is not null)
                .Select(static each => (each.Listed.Key, each.Container));
            var reply = stored.Any()
                ? await calls.RunAsync(RecordCommands.Sync(stamp, stored) with { RoutedBy = slot }).AsTask().WaitAsync(Stopping)
                : Reply.Ok;
            if (reply is Reply.Error)
            {
                return [.. skipped, .. listed[next..]];
            }

            if (reply is not Reply.Integer)
            {
                var delivered = records.ConvertAll(static each => each.Listed);
                outside.Remove(delivered);
                skipped.AddRange(listed[next..end].Except<OutsideVersions.Unlogged>(delivered, ReferenceEqualityComparer.Instance));
                next = end;
            }
        }

        return skipped;
    }

    private async ValueTask<Container?> TryReadAsync(OutsideVersions.Unlogged record)
    {
        // A version is listed before the disk has it.
        if (replica.IsBeingWritten(StoreKey.Data(record.Key)) || record.UnreadableUntil?.HasPassed(time) == false)
        {
            return null;
        }

        var held = await replica.ReadRecordAsync(record.Key, Stopping);
        var isUnreadable = held.Trouble == RecordTrouble.Unreadable;
        record.UnreadableUntil = isUnreadable ? Deadline.After(AfterUnreadable, time) : null;
        return isUnreadable ? null : held.Container;
    }
}
