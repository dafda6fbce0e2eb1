using System.Collections.Concurrent;
using System.Text;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Workloads;

/// <summary>
/// Clients that write and read through some nodes, one request at a time each, until they are told to stop; and what became of it.
/// </summary>
internal sealed class Load(WriteHistory history) : IDisposable
{
    private static readonly TimeSpan AfterFailure = TimeSpan.FromMilliseconds(200);

    // Clients that never rest leave hardly any of a small machine's time to nodes that start or catch up.
    private static readonly TimeSpan AfterSuccess = TimeSpan.FromMilliseconds(50);

    private readonly ConcurrentQueue<string> _failures = new();
    private readonly CancellationTokenSource _ending = new();
    private int _requests;
    private int _mark;

    /// <summary>How long a request may take.</summary>
    public TimeSpan Timeout { get; init; } = TimeSpan.FromSeconds(60);

    /// <summary>Every so many rounds a client deletes what it finds instead of writing; 0: never.</summary>
    public int DeleteEvery { get; init; }

    /// <summary>How often a request that was not done is sent again after a moment, as the same one.</summary>
    public int Retries { get; init; }

    /// <summary>Requests that have ended.</summary>
    public int Requests => Volatile.Read(ref _requests);

    /// <summary>Requests that were begun after the last <see cref="Mark"/> and failed.</summary>
    public IReadOnlyList<string> Failures => [.. _failures];

    /// <summary>What fails from now on was begun from now on: what is under way at this moment is forgiven.</summary>
    public void Mark()
    {
        Interlocked.Increment(ref _mark);
        _failures.Clear();
    }

    /// <summary>Runs a client of this node. Each writes to keys of its own, over and over, as one who has read what it replaces.</summary>
    public async Task RunAsync(RealNode node, string name)
    {
        using var client = node.Connect();
        await RunAsync(client, name);
    }

    /// <summary>Runs this client.</summary>
    public async Task RunAsync(IToystore client, string name)
    {
        for (var round = 0; !_ending.IsCancellationRequested; round++)
        {
            var key = $"{name}/{round % 40}";
            var isDone = await TurnAsync(
                client,
                key,
                $"{name}:{round}",
                deletes: DeleteEvery > 0 && round % DeleteEvery == DeleteEvery - 1
            );
            await Task.Delay(isDone ? AfterSuccess : AfterFailure); // a node that is gone refuses faster than anybody should ask
        }
    }

    /// <summary>No further requests.</summary>
    public void End() => _ending.Cancel();

    /// <inheritdoc/>
    public void Dispose() => _ending.Dispose();

    private async Task<bool> TurnAsync(IToystore client, string key, string value, bool deletes)
    {
        var mark = Volatile.Read(ref _mark);
        var read = await RetryAsync(
            () => client.GetAsync(key, new ReadOptions { Timeout = Timeout }),
            isDone: read => read is ReadOutcome.Found or ReadOutcome.NotFound
        );
        Count(mark, read is ReadOutcome.Found or ReadOutcome.NotFound, $"get {key}: {read}");
        (IEnumerable<string>? seen, ContextToken? context) = read switch
        {
            ReadOutcome.Found found => (
                found.Values.Select(each => Encoding.UTF8.GetString(each.Bytes.Span)),
                (ContextToken?)found.Context
            ),
            ReadOutcome.NotFound nothing => ([], nothing.Context),
            _ => (default(IEnumerable<string>), default(ContextToken?)),
        };
        if (seen is null)
        {
            return false;
        }

        mark = Volatile.Read(ref _mark);
        var options = new WriteOptions
        {
            Context = context,
            Timeout = Timeout,
            RequestId = Guid.NewGuid(),
        };
        WriteOutcome written;
        if (deletes && read is ReadOutcome.Found)
        {
            history.BeginDelete(key, value, seen);
            written = await RetryAsync(() => client.DeleteAsync(key, options), IsDone);
        }
        else
        {
            history.Begin(key, value, seen);
            written = await RetryAsync(() => client.PutAsync(key, new Value(Encoding.UTF8.GetBytes(value)), options), IsDone);
        }

        Count(mark, written is WriteOutcome.Done, $"{(deletes ? "delete" : "put")} {key}: {written}");
        if (written is WriteOutcome.Done)
        {
            history.Acknowledge(key, value);
        }
        else if (written is WriteOutcome.NotDone && Retries == 0) // otherwise nobody knows of the first try
        {
            history.Refuse(key, value);
        }

        return written is WriteOutcome.Done;

        static bool IsDone(WriteOutcome written) => written is WriteOutcome.Done;
    }

    private async Task<T> RetryAsync<T>(Func<ValueTask<T>> send, Predicate<T> isDone)
    {
        var outcome = await send();
        for (var retry = 0; retry < Retries && !isDone(outcome); retry++)
        {
            await Task.Delay(AfterFailure);
            outcome = await send();
        }

        return outcome;
    }

    private void Count(int mark, bool isDone, string what)
    {
        if (!isDone && mark == Volatile.Read(ref _mark))
        {
            _failures.Enqueue(what);
        }

        Interlocked.Increment(ref _requests);
    }
}
