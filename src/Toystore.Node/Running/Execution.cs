using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>Runs an operation once, on the keys that are open. It never waits, and undoes an operation that cannot reply.</summary>
internal sealed class Execution(CurrentCluster cluster, NodeCounters counters, Action<string, List<ScriptRefusal>> noteRefusals)
{
    /// <summary>The reply to an operation on a local key, which only a node with an older topology sends.</summary>
    public static readonly Reply JustLocal = Errors.Of(ErrorCause.Busy, "The key has just become local; nothing was done. Try again.") with
    {
        Code = RefusalCode.JustLocal,
    };

    private static readonly Reply NoCache = new Reply.Error("ERR The key is in no cache; nothing was done.");
    private static readonly Reply UnknownUser = Errors.Of(
        ErrorCause.Busy,
        "The node that runs the script does not know its user, who is new or was removed; nothing was done."
    );

    private readonly WatchedVersions _watched = new();

    /// <summary>Runs an operation.</summary>
    /// <param name="keys">The open keys.</param>
    /// <param name="job">The operation.</param>
    /// <param name="seed">The seed of its random numbers.</param>
    /// <param name="results">The results of its queries so far.</param>
    /// <param name="isBrief">True on the log's loop, where a long operation is cut short.</param>
    public JobOutcome Run(Keyspace keys, Job job, ulong seed, QueryResults? results, bool isBrief)
    {
        var topology = cluster.Now.Topology;
        keys.Permit = job.User is { } name && topology.Access.Find(name) is { IsOn: true } user ? topology.Access.PermitOf(user) : null;
        if (job.User is not null && keys.Permit is null)
        {
            return JobOutcome.Replied(UnknownUser);
        }

        var before = keys.Journal.Count;
        try
        {
            job.Footprint?.Clear();
            keys.KeysRead = job.Footprint?.Read;
            keys.BeginJob(seed, isBrief);
            keys.UseResults(results);
            keys.Watched = _watched;
            keys.Regions = topology.Regions.HasLocalKeys && !job.ReadsElements ? topology.Regions : RegionLayout.None;
            var reply = RunCommands(keys, job, topology.Settings.Caches);
            keys.RequireReceivers();
            return JobOutcome.Replied(reply);
        }
        catch (Exception end) when (end is KeysNeededException or QueryNeededException or OrderNeededException or LongJobException)
        {
            keys.UndoTo(before);
            _ = keys.TakeRefusals();
            return OutcomeOf(end, keys, job, isBrief);
        }
        finally
        {
            keys.UseResults(null);
        }
    }

    /// <summary>Counts the run that has given an operation its reply, and logs the commands that its scripts were refused.</summary>
    public void Report(Keyspace keys, Job job)
    {
        if (keys.TakeRefusals() is { } refusals)
        {
            noteRefusals(job.User!, refusals);
        }

        if (job.IsScriptOrTransaction)
        {
            counters.CountScriptRun();
        }

        counters.CountLookups(keys.Lookups);
    }

    private static JobOutcome OutcomeOf(Exception end, Keyspace keys, Job job, bool isBrief)
    {
        switch (end)
        {
            case KeysNeededException { Keys: var missing } when keys.Regions.LocalPrefixAmong([.. missing]) is { } prefix:
                return JobOutcome.Replied(job.SuitsLocalKeys ? JustLocal : Errors.LocalKey(prefix));
            case KeysNeededException { Keys: var missing }:
                return missing.Any(static key => ElementKeys.Has(key.Span))
                    ? JobOutcome.Replied(Errors.ReservedKey)
                    : JobOutcome.NeedsKeys(missing);
            case QueryNeededException needed:
                return JobOutcome.NeedsQuery(needed);
            case OrderNeededException unsorted when !isBrief:
                var collection = unsorted.Key.Found.Collection!;
                collection.OpenAs = null; // or sorting would end the run again
                collection.OrderOf(unsorted.Order);
                collection.OpenAs = unsorted.Key;
                return JobOutcome.Runnable;
            default:
                return JobOutcome.NeedsThread;
        }
    }

    private static Reply RunCommands(Keyspace keys, Job job, CacheMarks caches)
    {
        keys.Need(job.Keys);
        if (!job.IsTransaction)
        {
            var request = job.Commands[0];
            var command = Job.CommandOf(request);

            // The sender of an eviction may not know yet that the prefix is no longer a cache.
            if (command.Name == NodeCommands.Evict && (job.Keys is not [var evicted] || caches.IndexOf(evicted.Span) < 0))
            {
                return NoCache;
            }

            keys.SkipsSmallRefresh = CacheRefresh.Is(command, request, caches);
            return keys.Run(request);
        }

        foreach (var (key, version) in job.Watched)
        {
            if (keys[key].Changes > 0 || keys[key].Version != version)
            {
                return Reply.NullArray.Instance;
            }
        }

        return keys.RunAll(job.Commands);
    }
}
