namespace Toystore.Node.Runtime;

/// <summary>Counters of a node's requests, repairs and hints since it started.</summary>
internal sealed class NodeCounters
{
    private long _reads;
    private long _writes;
    private long _failures;
    private long _readRepairs;
    private long _corruptRecords;
    private long _hedges;
    private long _staleReads;
    private long _fallbacks;
    private long _standIns;
    private long _deliveredHints;
    private long _droppedHints;
    private long _swept;
    private long _restored;
    private long _stale;
    private long _hits;
    private long _misses;
    private long _expired;
    private long _scriptRuns;

    public long Reads => Interlocked.Read(ref _reads);

    public long Writes => Interlocked.Read(ref _writes);

    public long Failures => Interlocked.Read(ref _failures);

    public long ReadRepairs => Interlocked.Read(ref _readRepairs);

    public long CorruptRecords => Interlocked.Read(ref _corruptRecords);

    public long Hedges => Interlocked.Read(ref _hedges);

    public long StaleReads => Interlocked.Read(ref _staleReads);

    public long Fallbacks => Interlocked.Read(ref _fallbacks);

    public long StandIns => Interlocked.Read(ref _standIns);

    public long DeliveredHints => Interlocked.Read(ref _deliveredHints);

    public long DroppedHints => Interlocked.Read(ref _droppedHints);

    public long Swept => Interlocked.Read(ref _swept);

    public long Restored => Interlocked.Read(ref _restored);

    public long Stale => Interlocked.Read(ref _stale);

    public long Hits => Interlocked.Read(ref _hits);

    public long Misses => Interlocked.Read(ref _misses);

    public long Expired => Interlocked.Read(ref _expired);

    /// <summary>The runs of scripts and transactions, including those that were undone.</summary>
    public long ScriptRuns => Interlocked.Read(ref _scriptRuns);

    public void CountScriptRun() => Interlocked.Increment(ref _scriptRuns);

    public void CountLookups((int Hits, int Misses) lookups)
    {
        if (lookups != default)
        {
            Interlocked.Add(ref _hits, lookups.Hits);
            Interlocked.Add(ref _misses, lookups.Misses);
        }
    }

    public void CountExpired() => Interlocked.Increment(ref _expired);

    public void CountRestored() => Interlocked.Increment(ref _restored);

    public void CountStale() => Interlocked.Increment(ref _stale);

    public void CountRequests(bool areWrites, long count, bool haveFailed)
    {
        Interlocked.Add(ref areWrites ? ref _writes : ref _reads, count);
        if (haveFailed)
        {
            Interlocked.Add(ref _failures, count);
        }
    }

    public void CountReadRepair() => Interlocked.Increment(ref _readRepairs);

    public void CountCorruptRecord() => Interlocked.Increment(ref _corruptRecords);

    public void CountSwept() => Interlocked.Increment(ref _swept);

    public void CountHedge() => Interlocked.Increment(ref _hedges);

    public void CountStaleRead() => Interlocked.Increment(ref _staleReads);

    public void CountFallback() => Interlocked.Increment(ref _fallbacks);

    public void CountStandIn() => Interlocked.Increment(ref _standIns);

    public void CountDeliveredHint() => Interlocked.Increment(ref _deliveredHints);

    public void CountDroppedHint() => Interlocked.Increment(ref _droppedHints);
}
