using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Jobs;
using Toystore.Node.Runtime;

namespace Toystore.Node.Rounds;

/// <summary>Runs a job once, on the keys that are open. It never waits, and undoes a job that cannot reply.</summary>
/// <param name="current">The cluster as this node sees it.</param>
/// <param name="counters">The node's counters.</param>
/// <param name="watchedVersions">The versions of keys that clients watch.</param>
/// <param name="authority">The authority of the job's work.</param>
/// <param name="keys">The open keys.</param>
/// <param name="changes">The changes of the job's work.</param>
internal readonly struct JobExecution(
    CurrentCluster current,
    NodeCounters counters,
    WatchedVersions watchedVersions,
    Authority authority,
    Keyspace keys,
    JobChanges changes
)
{
    private static readonly Reply JustLocal = Errors.Of(ErrorCause.Busy, "The key has just become local; nothing was done. Try again.");

    /// <summary>Gives the next runs the rights of a job's user. Returns false if this node does not know the user.</summary>
    public bool TryActAsUserOf(Job job)
    {
        var access = authority.Cluster.Topology.Access;
        keys.Permit = job.User is { } name && access.Find(name) is { IsOn: true } user ? access.PermitOf(user) : null;
        return job.User is null || keys.Permit is not null;
    }

    /// <summary>Runs a job. <paramref name="isBrief"/>: true on a thread that serves sockets, where a long job is cut short.</summary>
    public JobOutcome Run(Job job, ulong seed, bool isBrief, QueryResults? results = null)
    {
        if (job.IsScriptOrTransaction)
        {
            counters.CountScriptRun();
        }

        var before = keys.Journal.Count;
        var foreign = job.Foreign.Count == 0 ? [] : ForeignKeysOf(job, authority, keys);
        try
        {
            job.Footprint?.Clear();
            keys.KeysRead = job.Footprint?.Read;
            keys.BeginJob(seed, isBrief);
            keys.UseResults(results);
            keys.SpansSlots = authority.LetsSpanSlots(job);
            keys.Regions = RegionsFor(job);
            keys.Watched = watchedVersions;
            foreach (var key in foreign)
            {
                keys.Open(key);
            }

            var outcome = HasReserved(job.Keys) ? JobOutcome.Replied(Errors.ReservedKey) : RunCommands(job);
            keys.RequireReceivers();
            return outcome;
        }
        catch (KeysNeededException needed)
        {
            keys.UndoTo(before);
            Key[] missing = [.. needed.Keys];
            if (keys.Regions.LocalPrefixAmong(missing) is { } prefix)
            {
                return JobOutcome.Replied(job.SuitsLocalKeys ? JustLocal : Errors.LocalKey(prefix));
            }

            return HasReserved(missing) ? JobOutcome.Replied(Errors.ReservedKey) : JobOutcome.NeedsKeys(needed.Keys);
        }
        catch (QueryNeededException needed)
        {
            keys.UndoTo(before);
            return JobOutcome.NeedsQuery(needed);
        }
        catch (OrderNeededException needed)
        {
            keys.UndoTo(before);
            changes.SortAfterwards(needed);
            return JobOutcome.NextRound;
        }
        catch (LongJobException)
        {
            keys.UndoTo(before);
            _ = keys.TakeRefusals();
            return JobOutcome.NeedsThread;
        }
        finally
        {
            keys.KeysRead = null;
            keys.Opener = null;
            keys.Regions = RegionLayout.None;
            keys.UseResults(null);
            foreach (var key in foreign)
            {
                keys.Close(key.Key);
            }
        }
    }

    private static bool HasReserved(ReadOnlySpan<Key> keys)
    {
        foreach (var key in keys)
        {
            if (ElementKeys.Has(key.Span))
            {
                return true;
            }
        }

        return false;
    }

    private static OpenKey[] ForeignKeysOf(Job job, Authority authority, Keyspace keys) =>
        [
            .. job
                .Foreign.Where(given => authority.SpansSlots ? keys.IfOpen(given.Key) is null : !authority.Covers(given.Key))
                .Select(static given => new OpenKey(given.Key, NodeCommands.ContentOf(given.Dump) ?? default) { IsForeign = true }),
        ];

    // No job uses a local key (regions.md, rules 5 and 6), except that a backup reads a collection from before its prefix became local.
    private RegionLayout RegionsFor(Job job) =>
        authority.Cluster.Topology.Regions is { HasLocalKeys: true } regions && !job.ReadsElements ? regions : RegionLayout.None;

    // True if the key is still under a cache prefix. The sender of an eviction may not know yet that the prefix is no longer a cache.
    private bool IsInCache(ReadOnlySpan<Key> evicted) =>
        evicted is [var key] && current.Now.Topology.Settings.Caches.IndexOf(key.Span) >= 0;

    private JobOutcome RunCommands(Job job)
    {
        keys.Need(job.Keys);
        if (!job.IsTransaction)
        {
            var request = job.Commands[0];
            if (Job.CommandOf(request).Name == NodeCommands.Evict && !IsInCache(job.Keys))
            {
                return JobOutcome.Replied(new Reply.Error("ERR The key is in no cache; nothing was done."));
            }

            keys.SkipsSmallRefresh = CacheRefresh.Is(Job.CommandOf(request), request, authority.Cluster.Topology.Settings.Caches);

            // A key that has changed gets its next version only from the commit.
            var lacksVersion = job.Keys is [var only] && NodeCommands.AsksVersion(request) && keys[only].Changes > 0;
            return lacksVersion ? JobOutcome.NextRound : JobOutcome.Replied(keys.Run(request));
        }

        foreach (var watched in job.Watched)
        {
            var key = keys[watched.Key];
            if (key.Changes > 0 || key.Version != watched.Version)
            {
                return JobOutcome.Replied(Reply.NullArray.Instance);
            }
        }

        return JobOutcome.Replied(keys.RunAll(job.Commands));
    }
}
