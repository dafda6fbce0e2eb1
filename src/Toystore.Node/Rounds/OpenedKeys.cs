using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Jobs;
using Toystore.Node.Requests;
using Toystore.Node.Runtime;
using Toystore.Storage;
using Toystore.Tasks;

namespace Toystore.Node.Rounds;

/// <summary>Opens the keys of a <see cref="CommandWork"/> for one round: those that its jobs name or turn out to use.</summary>
/// <remarks>
/// To <em>open</em> a key is to read it from its owners and put it into the keyspace. Keys are read in <em>waves</em>, each with one
/// message to each peer.
/// </remarks>
/// <param name="services">The node's services that it uses.</param>
/// <param name="authority">The authority under which the keys are read.</param>
/// <param name="commit">The commit, which gets the receipts and the images.</param>
/// <param name="keys">The empty keyspace to fill.</param>
/// <param name="begun">An empty list for the reads under way.</param>
/// <param name="deadline">The deadline of the work.</param>
internal sealed class OpenedKeys(
    OpenedKeysServices services,
    Authority authority,
    PendingCommit commit,
    Keyspace keys,
    List<(Key Key, DigestRead Read)> begun,
    Deadline deadline
)
{
    private const int KeysOfWaveMax = 1000; // that are read with one question to each peer
    private const int ReadsAtOnce = 64; // of keys that need the disk, or a quorum read
    private const int BytesOfOpenKey = 400;

    private static readonly Reply TooFewOwners = Errors.Of(
        ErrorCause.Unavailable,
        "Too few owners of the key can be reached; nothing was done. Try again when more nodes are up."
    );

    private HashSet<Key>? _begunKeys; // the keys of the reads under way, once there are several
    private HashSet<Key>? _unopened; // keys that a later round has to try again (RetryCause)
    private (Key Key, Task<OpenResult> Opened)? _unfinished; // the open that a run has begun, and could not wait for
    private int _expectedKeys; // an estimate, for the capacity of collections
    private int _openedAtOnce;
    private long _openedBytes;
    private bool _mayWrite;
    private TimeSpan _ballotWait;
    private TimeSpan? _loadWait; // null to wait for a collection as long as the deadline allows

    /// <summary>The keyspace on which the jobs run.</summary>
    public Keyspace Keys => keys;

    /// <summary>The records of the batches' receipts; null if none is open.</summary>
    public RoundReceipts? Receipts => commit.Receipts;

    /// <summary>The lowest certainty of any key. It holds for all jobs, since a script may use the keys of others.</summary>
    public Certainty Certainty { get; private set; } = Certainty.Strict;

    /// <summary>The reason why a read has failed although enough owners could be reached; null if none has.</summary>
    public WriteOutcome.NotDone? Transient { get; private set; }

    /// <summary>The reply of a job whose keys were not read with the quorum that it needs.</summary>
    public Reply NoQuorum => (authority.Refusal ?? Transient) is { } refusal ? Errors.Of(refusal) : TooFewOwners;

    /// <summary>True if the round has loaded a collection or won a ballot, so that the next one would get further.</summary>
    public bool HasLoaded { get; private set; }

    /// <summary>The keys with <see cref="StoredKey.RepairsHead"/>; null if there are none.</summary>
    public List<StoredKey>? HeadsToRepair { get; private set; }

    /// <summary>The shifts of the node's clock when the round took its time.</summary>
    public required int ClockShifts { get; init; }

    /// <summary>The time spent loading keys.</summary>
    public TimeSpan LoadTime { get; private set; }

    /// <summary>The time spent loading keys, and waiting for their ballots.</summary>
    public TimeSpan WaitTime => LoadTime + _ballotWait;

    /// <summary>True if a key could not be opened in this round, which mostly means that it is still being loaded.</summary>
    public bool IsLoading => _unopened is not null;

    private TimeProvider Time => services.Time;

    private long OpenedBytesMax => services.OpenBytesMax;

    /// <summary>Begins to read the receipts and the named keys. Keys beyond the first wave are opened when a job misses them.</summary>
    public void BeginNamed(List<JobRequest> requests, DigestReads reads)
    {
        authority.NeedsHolds = requests.Exists(RoundHolds.AreNeededBy) || HasHeadToRepair(requests);
        _loadWait = requests[0].IsShared ? WorkQueues.SharedWaitMax : null;
        _mayWrite = requests.Exists(static request => request.IsWrite);

        // Expect a key for each job, and a receipt for each batch.
        _expectedKeys = Math.Min(requests.Sum(static request => request.Jobs.Length + 1), KeysOfWaveMax);
        if (requests.Exists(static request => request.WantsVote) && !MayMeetOtherOwners(requests))
        {
            authority.SaveReadIfPossible(_expectedKeys);
        }

        begun.EnsureCapacity(_expectedKeys);
        keys.Expect(_expectedKeys);
        foreach (var request in requests)
        {
            if (request.Receipt is { } receipt && authority.TryEnter(receipt.Slot))
            {
                AddToWave(receipt.Key);
            }

            foreach (var job in request.Jobs)
            {
                foreach (var key in job.Keys)
                {
                    var slot = job.OnlySlot ?? Slot.Of(key);
                    if (
                        begun.Count < KeysOfWaveMax
                        && (slot == request.SlotOf(job) || authority.LetsSpanSlots(job))
                        && authority.TryEnter(slot)
                    )
                    {
                        AddToWave(key);
                    }
                }
            }
        }

        BeginWave(reads);
    }

    /// <summary>Opens the named keys, once their digests have arrived. Leaves most of the memory for the keys that jobs miss.</summary>
    public ValueTask OpenNamedAsync() => OpenBegunAsync(OpenedBytesMax / 4);

    /// <summary>Opens more keys, as far as possible. Returns false if ballots or earlier waves of keys have used up the time.</summary>
    public async Task<bool> TryOpenAsync(IEnumerable<Key> wanted, Deadline until)
    {
        var closed = wanted.Where(key => authority.Covers(key) && keys.IfOpen(key) is null && _unopened?.Contains(key) != true);

        // Only the first key is certain to be needed. The others may be those of later jobs, of which each try may bring more.
        var lacksFirst = closed.Take(1).Any(key => !authority.TryEnter(authority.SlotOf(key)));
        var began = Time.GetTimestamp();
        if (await authority.EnterAsync(closed.Select(authority.SlotOf)))
        {
            HasLoaded = true;
            _ballotWait += Time.GetElapsedTime(began);
            if (lacksFirst && _ballotWait > services.Limits.BallotWaitMax)
            {
                return false;
            }
        }

        var waves = 0;
        foreach (var wave in closed.Chunk(KeysOfWaveMax).TakeWhile(_ => _openedBytes <= OpenedBytesMax))
        {
            if (waves++ > 0)
            {
                if (until.HasPassed(Time))
                {
                    return false;
                }

                await Task.Yield(); // this thread serves sockets too
            }

            var reads = new DigestReads(services.DigestReadsServices, authority.Cluster);
            foreach (var key in wave.Where(key => authority.TryEnter(authority.SlotOf(key))))
            {
                AddToWave(key);
            }

            BeginWave(reads);
            var asked = Time.GetTimestamp();
            await reads.AskAsync();
            LoadTime += Time.GetElapsedTime(asked);
            await OpenBegunAsync(OpenedBytesMax);
        }

        return true;
    }

    /// <summary>
    /// Opens a key of an entered slot in the middle of a run, from this node's copy alone. Returns false if that takes waiting, or if a
    /// limit is reached. <see cref="FinishOpeningAsync"/> has to follow the run.
    /// </summary>
    public bool TryOpenAtOnce(Key key)
    {
        var hasRoom = _openedAtOnce < KeysOfWaveMax && ExcessOf(missing: 1) is null; // a wave is as much as may hold up the thread
        var isInTrouble = Certainty < Certainty.Strict || _unfinished is not null || _unopened?.Contains(key) == true;
        if (!hasRoom || isInTrouble || authority.TryReadAlone(key) is not { } read)
        {
            return false;
        }

        _openedAtOnce++;
        var opening = services.Opener.OpenAsync(authority, key, read, keys.Now, deadline, _loadWait);
        if (!opening.IsCompletedSuccessfully)
        {
            _unfinished = (key, opening.AsTask());
            return false;
        }

        // The job's quorum was checked before its run, so a less certain key has to wait for the next check.
        var result = opening.Result;
        if (result is not { Key.Certainty: Certainty.Strict })
        {
            _unfinished = (key, Task.FromResult(result));
            return false;
        }

        Add(key, result);
        return true;
    }

    /// <summary>Waits for the open that <see cref="TryOpenAtOnce"/> has left unfinished, so that no key is opened twice.</summary>
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    public async ValueTask FinishOpeningAsync()
    {
        if (_unfinished is var (key, opening))
        {
            _unfinished = null;
            var began = Time.GetTimestamp();
            Add(key, await opening);
            LoadTime += Time.GetElapsedTime(began);
        }
    }

    /// <summary>True if one of these keys cannot be opened in this round.</summary>
    public bool HasFailedToOpen(IReadOnlyList<Key> missing) => _unopened?.Overlaps(missing) == true;

    /// <summary>Returns the error for a job that needs so many more keys, if they do not fit into memory; null if they may.</summary>
    public Reply.Error? ExcessOf(int missing) =>
        keys.Keys.Count + missing > Keyspace.KeysMax
            ? SizeErrors.Of($"A command, a transaction or a script may use at most {Keyspace.KeysMax} keys.")
        : _openedBytes > OpenedBytesMax
            ? Errors.Of(
                ErrorCause.TooLarge,
                $"A transaction or a script may use at most {OpenedBytesMax >> 20} MiB of keys; nothing was done. Split it."
            )
        : null;

    /// <summary>True if a key that is about to be opened held a large string when this node last read it.</summary>
    public bool AwaitsLargeString()
    {
        foreach (var (key, read) in begun)
        {
            if (read.Record is null && services.Replica.Large.BytesOf(key) > 0)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns the lowest certainty of the keys that one job may use.</summary>
    public Certainty CertaintyOf(Job job)
    {
        var lowest = job.MayUseOtherKeys ? Certainty : Certainty.Strict;
        foreach (var key in job.Keys)
        {
            if (keys.IfOpen(key) is StoredKey stored && stored.Certainty < lowest)
            {
                lowest = stored.Certainty;
            }
        }

        return lowest;
    }

    // True if a read has to repair a head. It then has to hold its key as any write does, or it could undo a SET. This is called only if no
    // batch needs holds anyway, so each job has exactly one key.
    private bool HasHeadToRepair(List<JobRequest> requests)
    {
        foreach (var request in requests)
        {
            foreach (var job in request.Jobs)
            {
                if (services.Opener.Repairs.Of(job.Keys[0]) == HeadRepair.Due)
                {
                    return true;
                }
            }
        }

        return false;
    }

    // True if a job may go on to a slot with other owners. It would be too late then to find out whether the first slots have a quorum.
    private bool MayMeetOtherOwners(List<JobRequest> requests) =>
        authority is Borrowed
        && authority.Cluster.Ring.Owners(authority.Home).Length < CountVoters()
        && requests.Exists(static request => Array.Exists(request.Jobs, static job => job.MayUseOtherKeys));

    private int CountVoters()
    {
        var count = 0;
        foreach (var member in authority.Cluster.Topology.Members)
        {
            count += authority.Cluster.MayVote(member) ? 1 : 0;
        }

        return count;
    }

    private void AddToWave(Key key)
    {
        if (begun is [var only] && _begunKeys is null && only.Key != key)
        {
            _begunKeys = new HashSet<Key>(_expectedKeys) { only.Key };
        }

        var isNew = _begunKeys?.Add(key) ?? begun.Count == 0;
        if (isNew && (!ElementKeys.Has(key.Span) || Receipt.IsKey(key)))
        {
            begun.Add((key, default));
        }
    }

    // The authority has entered all slots of the wave by now, and decides for all of them whether to save the read.
    private void BeginWave(DigestReads reads)
    {
        var prefetching = new Prefetching(services.Store);
        foreach (ref var each in CollectionsMarshal.AsSpan(begun))
        {
            prefetching.Add(each.Key);
        }

        prefetching.Flush();
        foreach (ref var each in CollectionsMarshal.AsSpan(begun))
        {
            each.Read = authority.BeginRead(reads, each.Key, deadline);
        }
    }

    // Opens the keys whose digests have arrived, until those that are open take more memory than `bytesMax`.
    [AsyncMethodBuilder(typeof(PooledBuilder))]
    private async ValueTask OpenBegunAsync(long bytesMax)
    {
        var began = Time.GetTimestamp();
        Queue<(Key Key, Task<OpenResult> Opened)>? waiting = null;
        for (var index = 0; index < begun.Count && _openedBytes <= bytesMax; index++)
        {
            var (key, read) = begun[index];
            var opening = services.Opener.OpenAsync(authority, key, read, keys.Now, deadline, _loadWait);
            if (opening.IsCompletedSuccessfully)
            {
                Add(key, opening.Result);
                continue;
            }

            (waiting ??= []).Enqueue((key, opening.AsTask()));
            if (waiting.Count == ReadsAtOnce)
            {
                var earliest = waiting.Dequeue();
                Add(earliest.Key, await earliest.Opened);
            }
        }

        while (waiting is { Count: > 0 })
        {
            var next = waiting.Dequeue();
            Add(next.Key, await next.Opened);
        }

        begun.Clear();
        _begunKeys = null;
        LoadTime += Time.GetElapsedTime(began);
    }

    private void Add(Key key, OpenResult result)
    {
        if (!result.IsOpen)
        {
            (_unopened ??= []).Add(key);
            return;
        }

        var stored = result.Key;
        if (!authority.TryAccept(stored))
        {
            return;
        }

        if (stored.Certainty < Certainty)
        {
            Certainty = stored.Certainty;
        }

        Transient ??= stored.Transient;
        if (Receipt.IsKey(key))
        {
            commit.OpenReceipt(stored);
            return;
        }

        if (_mayWrite)
        {
            commit.KeepImage(stored);
        }

        keys.Open(stored);
        services.Opener.Repairs.Forget(key);
        if (stored.RepairsHead)
        {
            (HeadsToRepair ??= []).Add(stored);
        }

        HasLoaded |= stored.IsNewlyLoaded;
        _openedBytes += BytesOfOpenKey + (stored.Found.String?.Bytes.Length ?? stored.Found.Collection?.Size ?? 0);
    }
}

/// <summary>The services that every <see cref="OpenedKeys"/> of a node uses.</summary>
internal sealed record OpenedKeysServices(
    IStore Store,
    Replica Replica,
    long OpenBytesMax,
    KeyOpener Opener,
    DigestReadsServices DigestReadsServices,
    NodeLimits Limits,
    TimeProvider Time
);
