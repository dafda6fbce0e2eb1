using System.Runtime.CompilerServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Collections;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>
/// Handles <em>misses</em>: a running job asks for a key that is not open, as a script does with a key that it has not named. Opens such
/// keys so that the <see cref="JobRunner"/> can run the job again, or finds that the job cannot have them here.
/// </summary>
internal sealed class MissedKeys(
    MissedKeysServices services,
    Authority authority,
    OpenedKeys opened,
    JobChanges changes,
    List<JobRequest> requests,
    Deadline deadline
)
{
    /// <summary>The reply of a job that still misses keys when its time is up.</summary>
    public static readonly Reply TooMany = new Reply.Error(
        "ERR The command uses more keys than could be read in time; nothing was done. Split it, or name a script's keys in KEYS."
    )
    {
        Code = RefusalCode.JobTooLarge,
    };

    private const int RunsInAnyCase = 4; // so that a stall of the machine is not taken for a job that never has its keys

    private Func<Key, bool>? _opener;
    private (JobRequest Request, Job Job) _running; // for the opener
    private KeyScout? _scout;
    private bool _hasKeptOpenKeys;
    private int _misses; // of the job that is running
    private Deadline? _openUntil; // null until that job has missed keys

    private TimeProvider Time => services.Time;

    private Keyspace Keys => opened.Keys;

    /// <summary>Forgets the misses of the last job.</summary>
    public void BeginJob()
    {
        _misses = 0;
        RenewTime();
    }

    /// <summary>Lets the running job's time for opening keys begin again at its next miss.</summary>
    public void RenewTime() => _openUntil = null;

    /// <summary>Returns the <see cref="Keyspace.Opener"/> for the next run of a job.</summary>
    public Func<Key, bool> OpenerFor(JobRequest request, Job job)
    {
        _running = (request, job);
        return _opener ??= TryOpenAtOnce;
    }

    /// <summary>
    /// Opens the keys that a job has missed. Returns <see cref="JobOutcome.Runnable"/>, or else the job's outcome. <paramref name="seed"/>:
    /// that of the job's random numbers; null if no <see cref="KeyScout"/> may run it.
    /// </summary>
    [AsyncMethodBuilder(typeof(PooledBuilder<>))]
    public async ValueTask<JobOutcome> OpenAsync(JobRequest request, Job job, IReadOnlyList<Key> missing, ulong? seed)
    {
        var outcome = CheckMissing(request, job, missing);
        if (outcome.Kind != JobOutcomeKind.NeedsKeys)
        {
            return outcome;
        }

        // Half of the time is left for the other jobs, and for the commit. Loaded collections stay, so the next round gets further.
        _misses++;
        _openUntil ??= Deadline.After(deadline.Remaining(Time) / 2, Time);
        if (await TryOpenAsync(request, job, missing, _openUntil.Value, seed))
        {
            return JobOutcome.Runnable;
        }

        KeepCollections(request, job, missing);
        return opened.HasLoaded ? JobOutcome.NextRound : JobOutcome.Replied(TooMany);
    }

    private static List<Key> KeysOutside(Slot slot, IReadOnlyList<Key> keys) => [.. keys.Where(key => Slot.Of(key) != slot)];

    // Opens a key in the middle of a run, if nothing stands in the way. Otherwise the job misses the key, and CheckMissing decides.
    private bool TryOpenAtOnce(Key key)
    {
        var (request, job) = _running;
        var slot = Slot.Of(key);
        var mayUse = !ElementKeys.Has(key.Span) && (slot == request.SlotOf(job) || authority.LetsSpanSlots(job));
        if (
            !mayUse
            || authority.Admit(request, job, slot) is not Admission.Admitted
            || !authority.TryEnter(slot)
            || !opened.TryOpenAtOnce(key)
        )
        {
            return false;
        }

        services.NoteCacheUse(key);
        if (authority.LetsSpanSlots(job))
        {
            NoteUse(request.SlotOf(job), slot);
            authority.NoteFound(slot);
        }

        return true;
    }

    // Tells the cache which collections a job needs in its next round. A script may need any open one, unless other slots share the round.
    private void KeepCollections(JobRequest request, Job job, IReadOnlyList<Key> missing)
    {
        HashSet<Key> needed = [.. job.Keys, .. missing];
        if (job.MayUseOtherKeys && !request.Batch.IsShared && !_hasKeptOpenKeys)
        {
            _hasKeptOpenKeys = true;
            foreach (var open in Keys.Keys)
            {
                needed.Add(open.Key);
            }
        }

        services.Cache.KeepTogether([
            .. needed.Select(key => (Keys.IfOpen(key) as StoredKey)?.Cached ?? services.Cache.Find(key)).OfType<CachedCollection>(),
        ]);
    }

    // Returns NeedsKeys if this round may open the keys that a job has missed, and otherwise the job's outcome.
    private JobOutcome CheckMissing(JobRequest request, Job job, IReadOnlyList<Key> missing)
    {
        if (opened.HasFailedToOpen(missing))
        {
            KeepCollections(request, job, missing);
            return JobOutcome.NextRound;
        }

        if (!authority.LetsSpanSlots(job) && KeysOutside(request.SlotOf(job), missing) is { Count: > 0 } foreign)
        {
            // The whole batch goes on at the hub, so that the client's later jobs do not pass this one.
            var spansSlots = request.Batch.IsToFallback ? job.AlwaysSpansSlots : job.MaySpanSlots;
            var isForHub = spansSlots && !job.Keys.IsEmpty;
            return isForHub ? JobOutcome.Redirected(Redirect.ToHub) : JobOutcome.Replied(new Reply.Needs(foreign));
        }

        foreach (var key in missing)
        {
            var admission = authority.Admit(request, job, authority.SlotOf(key));

            // Only the first key is certain to be needed. A wrong guess in a slot without a quorum must not fail the job.
            var mayBeNeedless = admission is Admission.Refused && key != missing[0];
            if (admission is not Admission.Admitted && !mayBeNeedless)
            {
                return JobOutcome.Denied(job, admission);
            }
        }

        if (opened.ExcessOf(missing.Count) is { } excess)
        {
            // The keys of a later job may fit once it has a round to itself.
            var isFirst = ReferenceEquals(job, requests[0].Jobs.FirstOrDefault());
            return isFirst ? JobOutcome.Replied(excess) : JobOutcome.NextRound;
        }

        return JobOutcome.NeedsKeys(missing);
    }

    // Opens the keys that a job has missed, with those that later jobs are likely to miss. Returns false if the time is up.
    private async ValueTask<bool> TryOpenAsync(JobRequest request, Job job, IReadOnlyList<Key> missing, Deadline until, ulong? seed)
    {
        if (_misses > RunsInAnyCase && until.HasPassed(Time))
        {
            return false;
        }

        var scouted = seed is null ? [] : (_scout ??= NewScout()).KeysFrom(job, seed.Value);
        var wanted = missing.Concat(scouted).ToList();
        wanted.ForEach(services.NoteCacheUse);
        var isInTime = await opened.TryOpenAsync(wanted, until);
        if (isInTime && authority.LetsSpanSlots(job))
        {
            foreach (var key in missing)
            {
                NoteUse(request.SlotOf(job), Slot.Of(key));
            }
        }

        return isInTime;
    }

    // A script uses several slots only once it leaves its own. Then the hub needs both.
    private void NoteUse(Slot own, Slot found)
    {
        if (found != own)
        {
            authority.NoteUse(own);
            authority.NoteUse(found);
        }
    }

    private KeyScout NewScout()
    {
        var until = Deadline.After(deadline.Remaining(Time) / 4, Time);
        Job[] jobs = [.. requests.SelectMany(static request => request.Jobs)];
        return new KeyScout(
            jobs,
            Keys,
            new JobExecution(services.Cluster, services.Counters, services.Watched, authority, Keys, changes),
            mustStop: () => changes.IsFull || until.HasPassed(Time)
        );
    }
}

/// <summary>The services that every <see cref="MissedKeys"/> of a node uses.</summary>
internal sealed record MissedKeysServices(
    CurrentCluster Cluster,
    NodeCounters Counters,
    Action<Key> NoteCacheUse,
    WatchedVersions Watched,
    CollectionCache Cache,
    TimeProvider Time
);
