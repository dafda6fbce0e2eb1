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
    /// <param name="operation">The operation.</param>
    /// <param name="seed">The seed of its random numbers.</param>
    /// <param name="results">The results of its queries so far.</param>
    /// <param name="isBrief">True on the log's loop, where a long operation is cut short.</param>
    public RunOutcome Run(Keyspace keys, Operation operation, ulong seed, QueryResults? results, bool isBrief)
    {
        var topology = cluster.Now.Topology;
        keys.Permit =
            operation.User is { } name && topology.Access.Find(name) is { IsOn: true } user ? topology.Access.PermitOf(user) : null;
        if (operation.User is not null && keys.Permit is null)
        {
            return RunOutcome.Replied(UnknownUser);
        }

        var before = keys.Journal.Count;
        try
        {
            operation.Footprint?.Clear();
            keys.KeysRead = operation.Footprint?.Read;
            keys.BeginOperation(seed, isBrief);
            keys.UseResults(results);
            keys.Watched = _watched;
            keys.Regions = topology.Regions.HasLocalKeys && !operation.ReadsElements ? topology.Regions : RegionLayout.None;
            var reply = RunCommands(keys, operation, topology.Settings.Caches);
            keys.RequireReceivers();
            return RunOutcome.Replied(reply);
        }
        catch (Exception end) when (end is KeysNeededException or QueryNeededException or OrderNeededException or LongOperationException)
        {
            keys.UndoTo(before);
            _ = keys.TakeRefusals();
            return OutcomeOf(end, keys, operation, isBrief);
        }
        finally
        {
            keys.UseResults(null);
        }
    }

    /// <summary>Counts the run that has given an operation its reply, and logs the commands that its scripts were refused.</summary>
    public void Report(Keyspace keys, Operation operation)
    {
        if (keys.TakeRefusals() is { } refusals)
        {
            noteRefusals(operation.User!, refusals);
        }

        if (operation.IsScriptOrTransaction)
        {
            counters.CountScriptRun();
        }

        counters.CountLookups(keys.Lookups);
    }

    private static RunOutcome OutcomeOf(Exception end, Keyspace keys, Operation operation, bool isBrief)
    {
        switch (end)
        {
            case KeysNeededException { Keys: var missing } when keys.Regions.LocalPrefixAmong([.. missing]) is { } prefix:
                return RunOutcome.Replied(operation.SuitsLocalKeys ? JustLocal : Errors.LocalKey(prefix));
            case KeysNeededException { Keys: var missing }:
                return missing.Any(static key => ElementKeys.Has(key.Span))
                    ? RunOutcome.Replied(Errors.ReservedKey)
                    : RunOutcome.NeedsKeys(missing);
            case QueryNeededException needed:
                return RunOutcome.NeedsQuery(needed);
            case OrderNeededException unsorted when !isBrief:
                var collection = unsorted.Key.Found.Collection!;
                collection.OpenAs = null; // or sorting would end the run again
                collection.OrderOf(unsorted.Order);
                collection.OpenAs = unsorted.Key;
                return RunOutcome.Runnable;
            default:
                return RunOutcome.NeedsThread;
        }
    }

    private static Reply RunCommands(Keyspace keys, Operation operation, CacheMarks caches)
    {
        keys.Need(operation.Keys);
        if (!operation.IsTransaction)
        {
            var request = operation.Commands[0];
            var command = Operation.CommandOf(request);

            // The sender of an eviction may not know yet that the prefix is no longer a cache.
            if (command.Name == NodeCommands.Evict && (operation.Keys is not [var evicted] || caches.IndexOf(evicted.Span) < 0))
            {
                return NoCache;
            }

            keys.SkipsSmallRefresh = CacheRefresh.Is(command, request, caches);
            return keys.Run(request);
        }

        foreach (var (key, version) in operation.Watched)
        {
            if (keys[key].Changes > 0 || keys[key].Version != version)
            {
                return Reply.NullArray.Instance;
            }
        }

        return keys.RunAll(operation.Commands);
    }
}
