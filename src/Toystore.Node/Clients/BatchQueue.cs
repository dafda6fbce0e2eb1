namespace Toystore.Node.Clients;

/// <summary>The lines that wait for a shared batch, and the number of senders that take batches from them. Not thread-safe.</summary>
internal sealed class BatchQueue(LogClient log)
{
    private const int SendersMax = 2; // one batch is filled at the leader while the other is synced
    private const int SendersOfFullBatchesMax = 4;
    private const int OperationsOfFullBatch = 200; // so many make the cost of a batch's messages and syncs small

    private readonly Queue<ClientLine> _ready = [];
    private int _linesOfClients; // those in _ready that may have more than one operation
    private int _senders;

    /// <summary>Adds a line that has operations, and none under way.</summary>
    public void Add(ClientLine line)
    {
        _ready.Enqueue(line);
        _linesOfClients += line.Client is null ? 0 : 1;
    }

    /// <summary>True if the caller has to start another sender.</summary>
    public bool TryAddSender()
    {
        if (!IsWorthAnother(others: _senders))
        {
            return false;
        }

        _senders++;
        return true;
    }

    /// <summary>Returns a sender's next batch; null if that sender has to end.</summary>
    public OutgoingBatch? TakeOrEndSender(LogClients logs)
    {
        if (!IsWorthAnother(others: _senders - 1))
        {
            _senders--;
            return null;
        }

        // The last sender takes more, since no further one would take the rest.
        var enough = _senders < SendersOfFullBatchesMax ? OperationsOfFullBatch : int.MaxValue;
        var batch = new OutgoingBatch(log);
        while (!batch.IsFull && batch.Operations.Count < enough && _ready.TryDequeue(out var line))
        {
            batch.TakeFrom(line, logs);
            _linesOfClients -= line.Client is null ? 0 : 1;
        }

        return batch;
    }

    // Deep pipelines get more batches. In one large batch, this node, the leader and the disks would only take turns.
    private bool IsWorthAnother(int others)
    {
        if (others < SendersMax)
        {
            return _ready.Count > 0;
        }

        return others < SendersOfFullBatchesMax && CountOperations() >= OperationsOfFullBatch;
    }

    // Counts no further than a full batch.
    private int CountOperations() =>
        _linesOfClients == 0 ? _ready.Count : _ready.Take(OperationsOfFullBatch).Sum(static line => line.Waiting.Count);
}

/// <summary>The operations that are sent together, and their lines.</summary>
internal sealed class OutgoingBatch(LogClient log)
{
    private const int OperationsMax = 1024;
    private const int BytesMax = 1 << 20;

    /// <summary>The log that it goes to.</summary>
    public LogClient Log => log;

    /// <summary>The lines, which wait until the batch has ended.</summary>
    public List<ClientLine> Lines { get; } = [];

    /// <summary>The operations.</summary>
    public List<WaitingOperation> Operations { get; } = [];

    /// <summary>The length of their words, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>True if the batch takes no further operation.</summary>
    public bool IsFull => Operations.Count >= OperationsMax || Bytes >= BytesMax;

    /// <summary>Takes a line's operations, up to one that runs in steps, or goes to another log.</summary>
    public void TakeFrom(ClientLine line, LogClients logs)
    {
        var taken = 0;
        for (; taken < line.Waiting.Count && line.Waiting[taken] is { Steps: null } waiting && !IsFull; taken++)
        {
            if (taken > 0 && logs.For(waiting.Operation) != log)
            {
                break;
            }

            waiting.Line = line;
            Operations.Add(waiting);
            Bytes += waiting.Operation.Bytes;
        }

        line.Waiting.RemoveRange(0, taken);
        Lines.Add(line);
    }
}
