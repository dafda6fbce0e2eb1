using System.Collections.Concurrent;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Logs;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node;

/// <summary>Follows the topology's set logs: starts those in which this node votes, and stops and deletes those that have ended.</summary>
internal sealed class SetLogHost(
    VoterParts main,
    Func<SetLog, VoterParts> create,
    CurrentCluster cluster,
    IStore store,
    OutsideVersions outside,
    TimeProvider time
) : BackgroundLoop
{
    private static readonly TimeSpan BetweenLooks = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new(); // guards the additions to _logs
    private readonly ConcurrentDictionary<LogId, VoterParts> _logs = new();
    private readonly ConcurrentDictionary<LogId, bool> _stored = new(); // the logs that may have segments on the disk
    private readonly HashSet<LogId> _started = [];

    /// <summary>The logs that this node has used, or votes in.</summary>
    public IEnumerable<VoterParts> All => _logs.ToArray().OrderBy(static each => each.Key.Value).Select(static each => each.Value);

    /// <summary>Returns the parts of a log; null if the topology has no such log.</summary>
    public VoterParts? Find(LogId id)
    {
        if (_logs.TryGetValue(id, out var known))
        {
            return known;
        }

        lock (_lock)
        {
            var set = cluster.Now.Topology.Settings.SetLogs.FirstOrDefault(each => each.Id == id);
            return set is null ? null : _logs.GetOrAdd(id, _ => create(set));
        }
    }

    /// <summary>Notes a log whose segments are on the disk. It may have ended while this node was down.</summary>
    public void NoteStored(LogId id)
    {
        if (_stored.TryAdd(id, true))
        {
            Wakeup.Set();
        }
    }

    /// <summary>Has the loop look at the topology.</summary>
    public void Wake() => Wakeup.Set();

    public override async ValueTask DisposeAsync()
    {
        await base.DisposeAsync();
        foreach (var log in All)
        {
            await StopAsync(log);
        }
    }

    protected override async Task WorkAsync()
    {
        using var timer = time.CreateTimer(_ => Wakeup.Set(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        while (!Stopping.IsCancellationRequested)
        {
            var now = cluster.Now;
            foreach (var set in now.Topology.Settings.SetLogs)
            {
                Follow(set, now);
            }

            await RemoveEndedAsync(now);
            if (!now.Topology.Settings.SetLogs.IsEmpty)
            {
                NoteIfInReach(main);
                timer.Change(BetweenLooks, Timeout.InfiniteTimeSpan);
            }

            await Wakeup.WaitAsync();
        }
    }

    private void Follow(SetLog set, ClusterSnapshot now)
    {
        if (Find(set.Id) is not { } log)
        {
            return;
        }

        if (set.Electorate.Electors.Contains(now.Self) && _started.Add(set.Id))
        {
            _stored[set.Id] = true;
            log.Log.Start();
        }

        NoteIfInReach(log);
    }

    // Most nodes hear nothing of a log, so only their links tell them when they have lost it.
    private void NoteIfInReach(VoterParts log)
    {
        if (!log.Rank.LacksQuorum())
        {
            outside.NoteLeader(log.Rank.Log);
        }
    }

    private async Task RemoveEndedAsync(ClusterSnapshot now)
    {
        foreach (var id in _logs.Keys.Union(_stored.Keys).Where(HasEnded).OrderBy(static id => id.Value).ToList())
        {
            if (_logs.TryRemove(id, out var log))
            {
                await StopAsync(log);
            }

            if (_stored.TryRemove(id, out _))
            {
                await new LogStore(store, time, id).DeleteAsync(Stopping);
            }

            _started.Remove(id);
            outside.Forget(id);
        }

        bool HasEnded(LogId id) => id.Since <= now.Epoch.Number && now.ElectorateOf(id) is null;
    }

    private static async Task StopAsync(VoterParts log)
    {
        await log.Log.DisposeAsync();
        log.Client.Finder.Dispose();
    }
}
