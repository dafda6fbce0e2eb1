using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Requests;
using Toystore.Node.Running;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Clients;

/// <summary>Brings the log the versions that this node's copies have got from outside it (<see cref="OutsideVersions"/>).</summary>
internal sealed class OutsideDelivery(
    OutsideVersions outside,
    Replica replica,
    LogCalls calls,
    LeaderFinder finder,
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
        while (true)
        {
            await Task.Delay(Pause, time, Stopping);
            var records = outside.List();
            if (records.Count == 0 && !outside.HasOverflowed)
            {
                await Wakeup.WaitAsync();
            }
            else if (!await TryDeliverAsync(records))
            {
                await Task.Delay(AfterFailure, time, Stopping);
            }
        }
    }

    // The log refuses records whose owners cannot store them, and those must not hold up the others.
    private async Task<bool> TryDeliverAsync(List<OutsideVersions.Unlogged> listed)
    {
        var now = cluster.Now;
        var areAll = true;
        foreach (var ownerSets in listed.GroupBy(record => WorkWindow.LaneOf(now, Slot.Of(record.Key))).Chunk(OwnerSetsAtOnce))
        {
            var outcomes = await Task.WhenAll(ownerSets.Select(records => TrySyncAsync([.. records])));
            areAll &= !outcomes.Contains(false);
            if (!areAll && finder.Route is null)
            {
                break;
            }
        }

        return areAll;
    }

    private async Task<bool> TrySyncAsync(List<OutsideVersions.Unlogged> listed)
    {
        for (var next = 0; next < listed.Count; )
        {
            var stamp = calls.Stamp;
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
            var reply = stored.Any() ? await calls.RunAsync(RecordCommands.Sync(stamp, stored)).AsTask().WaitAsync(Stopping) : Reply.Ok;
            if (reply is Reply.Error)
            {
                return false;
            }

            if (reply is not Reply.Integer)
            {
                outside.Remove(records.Select(static each => each.Listed));
                next = end;
            }
        }

        return true;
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
