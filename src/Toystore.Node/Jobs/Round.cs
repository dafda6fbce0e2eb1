using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Jobs;

/// <summary>
/// One round of the node that runs a slot's commands: it locks and opens the keys of all jobs that wait, runs these one after the other
/// in memory, and stores what they have changed together. So any number of jobs cost one quorum read for each key, and one quorum write.
/// </summary>
internal sealed partial class Round(RoundParts parts, ClusterSnapshot cluster, Slot slot, Deadline deadline)
{
    private const int KeysMax = 100_000; // that one job may open by and by
    private const int ChangedBytesMax = 32 << 20; // later jobs wait for the next round
    private const int RepliesBytesMax = 4 << 20; // the later jobs of that batch do, too
    private const int RunsInAnyCase = 4; // so that a stall of the machine is not taken for a job that never has its keys

    private static readonly Reply TooManyRuns = new Reply.Error(
        "ERR The command has found more keys each time it ran, until its time was up; nothing was done. Name a script's keys in KEYS."
    );

    private static readonly Reply NoQuorum = new Reply.Error(
        "CLUSTERDOWN Too few owners of the key can be reached; nothing was done. Try again when more nodes are up."
    );

    private static readonly Reply Undone = new Reply.Error(
        "TRYAGAIN A write that ran together with this command could not be stored; this one has changed nothing."
    );

    private static readonly Reply UnknownUser = new Reply.Error(
        "TRYAGAIN The node that runs the script does not know its user yet, or not any more; nothing was done."
    );

    private readonly Keyspace _keys = new(parts.Time.GetUtcNow(), parts.Random, parts.Limits) { Until = (deadline.Timestamp, parts.Time) };
    private readonly HashSet<Key> _locked = [];
    private readonly Queue<(Key Key, ValueTask<StoredKey?> Opened)> _opening = new(1);
    private readonly List<(List<Reply> Replies, int Index, bool HasChanged)> _afterChange = new(1);
    private HashSet<Key>? _unopened; // they are still being loaded, or their slot has changed
    private Certainty _certainty = Certainty.Strict; // the lowest of any key: a script may use those of other jobs
    private bool _hasStep;
    private bool? _needsRoom; // as the first job that has changed anything does; null unless disks are full

    /// <summary>
    /// The reply to each job that does more than remove, if the disk is full; null otherwise. Such a job would fail the commit for all.
    /// </summary>
    public Reply? NoRoom { get; init; }

    /// <summary>True if jobs that only remove share no commit with others, since other owners may be too full for those.</summary>
    public bool SeparatesRemovals { get; init; }

    private bool IsFull => _keys.Journal.Count >= Committer.RecordsMax / 4 || _keys.ReplacedBytes + _keys.AddedBytes >= ChangedBytesMax;

    /// <summary>
    /// Runs batches of jobs. Returns for each the replies of its first jobs; those after them have not run, and are to be sent again.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<IReadOnlyList<Reply>[]> RunAsync(JobBatch[] batches)
    {
        var replies = new IReadOnlyList<Reply>[batches.Length];
        var isStored = false;
        _batches = batches;
        try
        {
            foreach (var batch in batches)
            {
                foreach (var job in batch.Jobs)
                {
                    for (var index = 0; index < job.Keys.Length; index++)
                    {
                        await BeginToOpenAsync(job.Keys[index]);
                    }
                }
            }

            while (_opening.TryDequeue(out var opening))
            {
                Open(opening.Key, await opening.Opened);
            }

            for (var index = 0; index < replies.Length; index++)
            {
                replies[index] = await RunAsync(batches[index]);
            }

            isStored = Plan() is not { } plan || Conclude(plan, await parts.Committer.CommitAsync(cluster, plan, _hasStep, deadline));
            return replies;
        }
        finally
        {
            _keys.End();
            foreach (var key in _locked)
            {
                if (!isStored && _keys.IfOpen(key) is { Changes: > 0 })
                {
                    parts.Cache.Remove(key);
                }

                parts.Locks.Release(key);
            }
        }
    }

    private static bool IsReserved(Key key) => ElementKeys.Has(key.Span);

    private static bool HasReserved(ReadOnlySpan<Key> keys)
    {
        foreach (var key in keys)
        {
            if (IsReserved(key))
            {
                return true;
            }
        }

        return false;
    }

    // Steps on strings take these locks one at a time, and no other round has this slot. So nobody waits in a circle.
    private async ValueTask BeginToOpenAsync(Key key)
    {
        if (_locked.Contains(key) || Slot.Of(key) != slot || IsReserved(key) || _unopened?.Contains(key) == true)
        {
            return;
        }

        var own = Key.From(key.Span.ToArray());
        if (await parts.Locks.AcquireAsync(own, deadline))
        {
            _locked.Add(own);
#pragma warning disable CA2012 // each is awaited once, when it leaves the queue
            _opening.Enqueue((own, parts.Opener.OpenAsync(cluster, own, _keys.Now, deadline)));
#pragma warning restore CA2012
        }
        else
        {
            (_unopened ??= []).Add(own);
        }
    }

    private void Open(Key key, StoredKey? stored)
    {
        if (stored is null)
        {
            (_unopened ??= []).Add(key);
            return;
        }

        _keys.Open(stored);
        _certainty = stored.Certainty < _certainty ? stored.Certainty : _certainty;
    }

    private async ValueTask<List<Reply>> RunAsync(JobBatch batch)
    {
        var (replies, bytes) = (new List<Reply>(batch.Jobs.Length), 0L);
        foreach (var job in batch.Jobs)
        {
            var before = _keys.Journal.Count;
            if (IsFull || bytes >= RepliesBytesMax || await RunAsync(job, batch) is not { } reply)
            {
                break;
            }

            if ((NoRoom is not null || SeparatesRemovals) && _keys.Journal.Count > before)
            {
                var needsRoom = !_keys.Journal.Skip(before).All(static change => change.NeedsNoRoom);
                if (needsRoom && NoRoom is not null)
                {
                    _keys.UndoTo(before);
                    reply = NoRoom;
                }
                else if (needsRoom != (_needsRoom ??= needsRoom))
                {
                    _keys.UndoTo(before);
                    break;
                }
            }

            // Nothing is popped for a reply that cannot be sent.
            if ((bytes += JobCodec.SizeBound(reply)) > JobCodec.BytesMax && (replies.Count > 0 || _keys.Journal.Count > before))
            {
                _keys.UndoTo(before);
                if (replies.Count > 0)
                {
                    break;
                }

                reply = JobCodec.TooLarge;
            }

            var hasChanged = _keys.Journal.Count > before;
            _hasStep |= hasChanged && (job.IsStep || _keys.HasStepped);
            if (_keys.Journal.Count > 0)
            {
                _afterChange.Add((replies, replies.Count, hasChanged));
                _keys.JoinLast(kept: 0);
            }

            replies.Add(reply);
        }

        return replies;
    }

    // Null if the job has to wait for the next round.
    private async ValueTask<Reply?> RunAsync(Job job, JobBatch batch)
    {
        var (isToDeputy, acceptsStale) = (batch.IsToDeputy, batch.AcceptsStale && job.MayBeStale);
        var needed =
            job.IsStep ? Certainty.Strict
            : job.OnlyWrites ? Certainty.Alone
            : acceptsStale ? Certainty.Stale
            : Certainty.Sloppy;
        if (!TakePermitOf(job))
        {
            return UnknownUser;
        }

        var (seed, remaining) = (parts.Random.Next(), default(TimeSpan?));
        for (var runs = 1; ; runs++)
        {
            _keys.RestartDraws(seed);
            var certainty = acceptsStale && _certainty < Certainty.Sloppy ? CertaintyOf(job) : _certainty;
            if (certainty < needed || (isToDeputy && needed == Certainty.Strict))
            {
                return NoQuorum;
            }

            (var before, _keys.HasStepped) = (_keys.Journal.Count, false);
            var (reply, missing) = Run(job);
            if (_keys.HasStepped && (_certainty < Certainty.Strict || isToDeputy))
            {
                _keys.UndoTo(before);
                return NoQuorum;
            }

            if (_keys.TakeRefusals() is { } refusals && missing is null) // a job that misses keys runs again
            {
                parts.Refused(job.User!, refusals);
            }

            if (missing is null || _unopened?.Overlaps(missing) == true)
            {
                return acceptsStale && certainty == Certainty.Stale && reply is not null ? new Reply.Stale(reply) : reply;
            }

            if (missing.Where(key => Slot.Of(key) != slot).ToList() is { Count: > 0 } foreign)
            {
                return new Reply.Needs(foreign);
            }

            if (_locked.Count + missing.Count > KeysMax)
            {
                return new Reply.Error($"ERR A command may use {KeysMax} keys that it does not name.");
            }

            // Half of the time is left for the other jobs, and for the commit.
            if (deadline.Remaining(parts.Time) is var left && left <= (remaining ??= left) / 2 && runs > RunsInAnyCase)
            {
                return TooManyRuns;
            }

            _keys.RestartDraws(seed);
            foreach (var key in missing.Concat(Scout(job)))
            {
                await BeginToOpenAsync(key);
            }

            while (_opening.TryDequeue(out var opening))
            {
                Open(opening.Key, await opening.Opened);
            }
        }
    }

    // The lowest certainty of the keys that a job may use, so that a read does not fail for another job's key that is absent here.
    private Certainty CertaintyOf(Job job)
    {
        var lowest = job.MayUseOtherKeys ? _certainty : Certainty.Strict;
        foreach (var key in job.Keys)
        {
            lowest = _keys.IfOpen(key) is StoredKey stored && stored.Certainty < lowest ? stored.Certainty : lowest;
        }

        return lowest;
    }

    // Returns false if the job's user is not known here.
    private bool TakePermitOf(Job job)
    {
        var access = cluster.Topology.Access;
        _keys.Permit = job.User is { } name && access.Find(name) is { IsOn: true } user ? access.PermitOf(user) : null;
        return job.User is null || _keys.Permit is not null;
    }

    // Returns the reply, or the keys that are not open, or neither if the job asks for a version that the commit has yet to make.
    private (Reply? Reply, IReadOnlyList<Key>? Missing) Run(Job job)
    {
        var before = _keys.Journal.Count;
        var foreign = job.Foreign.Count == 0 ? [] : job.Foreign.Where(given => Slot.Of(given.Key) != slot).ToArray();
        try
        {
            foreach (var (key, dump) in foreign)
            {
                _keys.Open(new OpenKey(key, NodeCommands.ContentOf(dump) ?? default) { IsForeign = true });
            }

            if (HasReserved(job.Keys))
            {
                return (Errors.ReservedKey, null);
            }

            _keys.Need(job.Keys);
            if (!job.IsTransaction)
            {
                var request = job.Commands[0];
                return NodeCommands.AsksVersion(request) && job.Keys is [var key] && _keys[key].Changes > 0
                    ? default
                    : (_keys.Run(request), null);
            }

            return job.Watched.Any(watched => _keys[watched.Key] is var key && (key.Changes > 0 || key.Version != watched.Version))
                ? (Reply.NullArray.Instance, null)
                : (_keys.RunAll(job.Commands), null);
        }
        catch (KeysNeededException needed)
        {
            _keys.UndoTo(before);
            return needed.Keys.Any(IsReserved) ? (Errors.ReservedKey, null) : (null, needed.Keys);
        }
        finally
        {
            foreach (var (key, _) in foreign)
            {
                _keys.Close(key);
            }
        }
    }

    // Null if nothing has changed.
    private CommitPlan? Plan()
    {
        if (_keys.Journal.Count == 0)
        {
            return null;
        }

        var plan = new CommitPlan(parts.Cache, parts.Random, UnixTime.From(_keys.Now), parts.Floors[slot], cluster.Topology.SinceOf(slot));
        plan.Add(_keys);
        return plan;
    }

    // Returns true if all is stored. Otherwise the replies that rest on a change are replaced, or taken back.
    private bool Conclude(CommitPlan plan, WriteOutcome? outcome)
    {
        if (outcome is WriteOutcome.Done)
        {
            parts.Committed(plan);
            return true;
        }

        foreach (var (replies, index, hasChanged) in Enumerable.Reverse(_afterChange))
        {
            if (outcome is null)
            {
                replies.RemoveAt(index);
            }
            else
            {
                replies[index] = hasChanged ? Errors.Of(outcome) : Undone;
            }
        }

        return false;
    }
}

/// <summary>The parts that rounds work with.</summary>
internal sealed record RoundParts(
    KeyOpener Opener,
    Committer Committer,
    CollectionCache Cache,
    Requests.KeyLocks Locks,
    Copies.SlotFloors Floors,
    KeyspaceLimits Limits,
    NodeRandom Random,
    TimeProvider Time
)
{
    /// <summary>The action that logs the commands which the scripts of a user were refused.</summary>
    public Action<string, List<ScriptRefusal>> Refused { get; init; } = static (_, _) => { };

    /// <summary>The action that follows a commit.</summary>
    public Action<CommitPlan> Committed { get; init; } = static _ => { };
}
