using System.Buffers;
using System.Runtime.InteropServices;
using Toystore.Calls;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>
/// The operations that a node has sent together, at the leader. Those of one client run in order, and no client waits for another.
/// </summary>
internal sealed class Batch(Operation[] operations, bool isAlone, BatchReceipt receipt)
{
    private const int KeptReplyBytesMax = 64 << 10;

    private readonly Reply?[] _replies = new Reply?[operations.Length];
    private readonly List<int> _unlogged = []; // the operations that have run in this term, and whose replies the log lacks
    private readonly List<Completion<BatchAnswer>> _tries = new(1);
    private bool[]? _hasChanged;
    private Dictionary<int, Attempts>? _attempts;
    private int _open = operations.Length;

    /// <summary>The operations.</summary>
    public Operation[] Operations => operations;

    /// <inheritdoc cref="BatchTry.IsAlone"/>
    public bool IsAlone => isAlone;

    /// <summary>The receipt.</summary>
    public BatchReceipt Receipt => receipt;

    /// <summary>True if an operation may change keys.</summary>
    public bool IsWrite { get; } = Array.Exists(operations, static operation => operation.IsWrite);

    /// <summary>True if all operations are plain reads, which note for themselves whether they need a commit.</summary>
    public bool ReadsRecords { get; } = Array.TrueForAll(operations, RecordCommands.IsRead);

    /// <inheritdoc cref="BatchTry.SenderConfirms"/>
    public bool SenderConfirms { get; set; }

    /// <summary>The time after which no operation begins, since its client may have given up.</summary>
    public Deadline BeginBy { get; set; }

    /// <summary>The time at which the sender stops waiting.</summary>
    public Deadline Deadline { get; set; }

    /// <summary>The time at which the operations that still wait are sent back; null until one has had to wait.</summary>
    public Deadline? ParkedUntil { get; set; }

    /// <summary>True once its sender has given it up, and sent the next.</summary>
    public bool IsSuperseded { get; set; }

    /// <summary>True if its operations may have made or seen an effect that is not committed.</summary>
    public bool NeedsCommit { get; set; }

    /// <summary>The times that it has spent here.</summary>
    public LeaderTimes Times { get; } = new();

    /// <summary>The timestamp since which it has waited for a load; null if it waits for none.</summary>
    public long? LoadsSince { get; set; }

    /// <summary>An upper bound for the length of the replies so far, in bytes.</summary>
    public long ReplyBytes { get; private set; }

    /// <summary>True if every operation has its reply.</summary>
    public bool IsFinished => _open == 0;

    /// <summary>True if an operation has yet to run.</summary>
    public bool IsOpen(int index) => _replies[index] is null;

    /// <summary>Returns what an operation has learned in its runs so far; null if it has never had to wait.</summary>
    public Attempts? AttemptsOf(int index) => _attempts?.GetValueOrDefault(index);

    /// <summary>Keeps what an operation has learned, for its next run.</summary>
    public Attempts Park(int index, ulong seed) => CollectionsMarshal.GetValueRefOrAddDefault(_attempts ??= [], index, out _) ??= new(seed);

    /// <summary>Notes the reply of an operation.</summary>
    public void Finish(int index, Reply reply, bool hasChanged)
    {
        SetReply(index, reply);
        _unlogged.Add(index);
        operations[index].Footprint?.IsKnown = reply is not (Reply.Skipped or Reply.Error { Cause: not null });
        if (hasChanged)
        {
            (_hasChanged ??= new bool[operations.Length])[index] = true;
        }

        if (reply is Reply.Skipped or Reply.Error { Cause: not null } or Reply.Error { Code: RefusalCode.OperationTooLarge })
        {
            SkipLaterOperationsOf(index);
        }
    }

    /// <summary>Sends all operations that have not run back to their sender.</summary>
    public void SkipRest(Reply.Skipped reply)
    {
        for (var index = 0; index < operations.Length; index++)
        {
            if (IsOpen(index))
            {
                Finish(index, reply, hasChanged: false);
            }
        }
    }

    /// <summary>
    /// Encodes the new replies that the log needs; none if nothing has changed. They are those of the writes, and of the reads that a
    /// client has sent before its writes: repeated at the next leader, such a read would see them.
    /// </summary>
    public ReadOnlyMemory<byte> TakeRepliesToLog()
    {
        if (_hasChanged is not { } hasChanged)
        {
            return default;
        }

        _hasChanged = null;
        var writers = new HashSet<ClientState>();
        var needed = new List<int>(_unlogged.Count);
        for (var at = _unlogged.Count - 1; at >= 0; at--)
        {
            var index = _unlogged[at];
            var client = operations[index].Client;
            if (hasChanged[index] && client is not null)
            {
                writers.Add(client);
            }

            if (hasChanged[index] || (client is not null && writers.Contains(client)))
            {
                needed.Add(index);
                hasChanged[index] = true;
            }
        }

        _unlogged.RemoveAll(index => hasChanged[index]);
        var replies = OperationCodec.Encode(needed.ConvertAll(index => _replies[index]!));
        var bytes = new ArrayBufferWriter<byte>(replies.Length + (Varint.BytesMax * 2) + (3 * needed.Count));
        var to = new ByteWriter(bytes);
        to.Counted(replies.Span);
        foreach (var index in needed)
        {
            to.Count(index);
        }

        return bytes.WrittenMemory;
    }

    /// <summary>Takes the replies that an earlier leader has logged.</summary>
    public void Restore(ReadOnlyMemory<byte> logged)
    {
        var from = new ByteReader(logged);
        foreach (var reply in OperationCodec.DecodeReplies(from.Counted())!)
        {
            SetReply(from.Number(limit: operations.Length), reply);
        }

        NeedsCommit = true;
        Invariant.Require(from.IsWhole, "every try of a batch has the same operations");
    }

    /// <summary>Adds a try that waits for the answer.</summary>
    public void Add(Completion<BatchAnswer> waiting) => _tries.Add(waiting);

    /// <summary>Answers the tries that wait, once all that the operations have done and seen is committed.</summary>
    public void Answer(long commit, bool isConfirmed)
    {
        Answer(
            new BatchAnswer.Ran([.. Footprint.Append(operations, _replies!)], commit, isConfirmed) { Times = Times.AreLong ? Times : null }
        );

        // No budget counts the replies of a receipt, and a later try can read again.
        if (!IsWrite && ReplyBytes > KeptReplyBytesMax && receipt.Batch == this)
        {
            receipt.Batch = null;
        }
    }

    /// <summary>Answers the tries that wait.</summary>
    public void Answer(BatchAnswer answer)
    {
        _tries.ForEach(waiting => waiting.Complete(answer));
        _tries.Clear();
    }

    private void SetReply(int index, Reply reply)
    {
        _replies[index] = reply;
        _attempts?.Remove(index);
        _open--;
        ReplyBytes += OperationCodec.SizeBound(reply);
    }

    // The sender may repeat the operation, split it, or merge it. The client's later ones must not pass it.
    private void SkipLaterOperationsOf(int first)
    {
        for (var index = first + 1; index < operations.Length && operations[first].Client is { } client; index++)
        {
            if (operations[index].Client == client && IsOpen(index))
            {
                SetReply(index, Reply.SendAgain.Instance);
            }
        }
    }
}

/// <summary>The state that the runs of one operation share.</summary>
/// <param name="seed">The seed of its random numbers. A script that makes keys of them would otherwise never have all its keys.</param>
internal sealed class Attempts(ulong seed)
{
    /// <summary>The seed of its random numbers.</summary>
    public ulong Seed => seed;

    /// <summary>The keys that it has used without naming them.</summary>
    public HashSet<Key> Found { get; } = [];

    /// <summary>The errors of those that could not be loaded. They may be wrong guesses, which must not fail the operation.</summary>
    public Dictionary<Key, Reply> Unloaded { get; } = [];

    /// <summary>The findings of its queries; null if it has needed none.</summary>
    public QueryState? Queries { get; set; }

    /// <summary>True if it takes too long for the log's loop.</summary>
    public bool IsLong { get; set; }

    /// <summary>The writing behind that it waits for; null if it waits for none.</summary>
    public Task<bool>? Flush { get; set; }

    /// <summary>The replies of the set logs to which it was passed on; null until it is.</summary>
    public Task<AllSlotsRunner.Answer[]>? OfSetLogs { get; set; }

    /// <summary>For a barrier, the number of those that had begun when it came.</summary>
    public long? BarriersBefore { get; set; }

    /// <summary>The query that it waits for, whose result is its error or null; null if it waits for none.</summary>
    public Task<Reply?>? Query { get; set; }
}
