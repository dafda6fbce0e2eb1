using System.Globalization;
using System.Text.RegularExpressions;
using Toystore.Core;

namespace Toystore.Queues;

/// <summary>The job in a row of an outbox. <c>DueMilliseconds</c> is a Unix time, or 0 for now.</summary>
internal sealed record OutboxJob(
    string RowId,
    string Id,
    ReadOnlyMemory<byte> Payload,
    JobTypeName Type,
    long DueMilliseconds,
    string TraceParent,
    string TraceState
);

/// <summary>A queue that an application has registered, whatever the type of its jobs.</summary>
internal sealed record RegisteredQueue(QueueCommands Commands);

/// <content>The calls that move the rows of an outbox into the queue. Those of a relay are not retried.</content>
internal sealed partial class QueueCommands
{
    /// <summary>Returns the time by which the queue judges deadlines.</summary>
    public async Task<DateTimeOffset> ReadTimeAsync(CancellationToken cancellationToken)
    {
        // A read could be answered by another node, or from a minority.
        var command = QueueScripts.ReadTime.With([("jobs", keys.Jobs)]);
        return TimeOf(await RunAsync("Reading the time", command, cancellationToken));
    }

    /// <summary>
    /// Enqueues the rows that no relay has. Returns how many it has dealt with before the queue was full; null if the deadline has passed.
    /// </summary>
    public async Task<int?> EnqueueFromOutboxAsync(List<OutboxJob> jobs, DateTimeOffset deadline, CancellationToken cancellationToken)
    {
        List<(string, object)> arguments = [("deadline", deadline.ToUnixTimeMilliseconds()), ("capacity", options.Capacity)];
        foreach (var job in jobs)
        {
            arguments.AddRange(
                ("id", job.Id),
                ("payload", job.Payload),
                ("class", job.Type.Class),
                ("stableName", job.Type.Stable),
                ("due", job.DueMilliseconds),
                ("traceParent", job.TraceParent),
                ("traceState", job.TraceState)
            );
        }

        var receipts = jobs.Select(job => ("rowReceipt", OutboxReceiptOf(job.RowId)));
        var command = QueueScripts.EnqueueFromOutbox.With([.. _keys, .. receipts], [.. arguments]);
        try
        {
            var reply = await RunAsync("Enqueueing jobs of an outbox", command, cancellationToken);
            return reply is CommandOutcome.Number(var count) ? (int)count : null;
        }
        catch (ToystoreException full) when (IsFullFor(jobs, full))
        {
            // The cluster says "too large", but no row is at fault.
            throw new ToystoreException($"{QueueScripts.IsFull}. {full.Message}") { Reason = ToystoreError.QueueFull };
        }
    }

    /// <summary>Keeps all relays from enqueueing some rows. Returns false if they have enqueued all of them.</summary>
    public async Task<bool> WithdrawOutboxRowsAsync(List<string> rowIds, CancellationToken cancellationToken)
    {
        var command = QueueScripts.WithdrawOutboxRows.With(OutboxReceiptsOf(rowIds));
        return IsTrue(await WriteAsync("Withdrawing a job", command, cancellationToken));
    }

    /// <summary>Returns true if a row has been enqueued or withdrawn.</summary>
    public async Task<bool> HasOutboxReceiptAsync(string rowId, CancellationToken cancellationToken)
    {
        var command = QueueScripts.HasOutboxReceipt.With(OutboxReceiptsOf([rowId]));
        return IsTrue(await RunAsync("Reading a receipt", command, cancellationToken));
    }

    /// <summary>Lets the receipts of rows expire soon, once those are deleted.</summary>
    public async Task ShortenOutboxReceiptsAsync(List<string> rowIds, CancellationToken cancellationToken)
    {
        var command = QueueScripts.ShortenOutboxReceipts.With(OutboxReceiptsOf(rowIds));
        await RunAsync("Shortening receipts", command, cancellationToken);
    }

    // A job that exceeds the limit of a collection by itself is too large, however far the queue drains.
    private static bool IsFullFor(List<OutboxJob> jobs, ToystoreException refusal)
    {
        var limit = CollectionLimit().Match(refusal.Message);
        return limit.Success
            && jobs.TrueForAll(job => job.Payload.Length >> 20 < long.Parse(limit.Groups[1].ValueSpan, CultureInfo.InvariantCulture));
    }

    [GeneratedRegex("A collection has to fit into ([0-9]+) MiB")]
    private static partial Regex CollectionLimit();

    private (string, Key)[] OutboxReceiptsOf(List<string> rowIds) => [.. rowIds.Select(id => ("receipt", OutboxReceiptOf(id)))];

    private Key OutboxReceiptOf(string rowId) => keys.ReceiptOf($"outbox:{rowId}");
}
