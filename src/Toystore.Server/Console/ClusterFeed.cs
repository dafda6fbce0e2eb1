using Toystore.Queues;

namespace Toystore.Server.Console;

/// <summary>The state of the cluster at one moment, as the console shows it.</summary>
/// <param name="At">The time at which the cluster was asked.</param>
/// <param name="Status">The state of the members.</param>
/// <param name="Moves">The progress of slots that move; null if the application cannot tell.</param>
/// <param name="History">The samples and events of the last hour, by the id of the member, for every member that was ever reached.</param>
/// <param name="Rates">The current rates of client requests, by the id of the member.</param>
internal sealed record ClusterPicture(
    DateTimeOffset At,
    ClusterStatus Status,
    MovesReport? Moves,
    IReadOnlyDictionary<string, NodeHistory> History,
    IReadOnlyDictionary<string, Rate> Rates
)
{
    /// <summary>The work queues of all users.</summary>
    public IReadOnlyList<SurveyedQueue> Queues { get; init; } = [];

    /// <inheritdoc cref="QueueSurvey.Gap"/>
    public Finding? QueuesGap { get; init; }

    /// <summary>Returns the health of the cluster, and of the queues that a visitor may read.</summary>
    public HealthSummary HealthFor(Visitor visitor)
    {
        var findings = QueuesFor(visitor).SelectMany(static queue => queue.Findings());
        return HealthSummary.Of(Status, Moves, QueuesGap is null ? findings : findings.Append(QueuesGap));
    }

    /// <summary>Adds the survey's stranded jobs to a report that has not searched the whole backlog of its queue.</summary>
    public QueueReport Complete(QueueAddress address, QueueReport report) =>
        Queues.FirstOrDefault(queue => queue.Address == address)?.Complete(report) ?? report;

    /// <summary>Returns the queues that a visitor may read.</summary>
    public List<SurveyedQueue> QueuesFor(Visitor visitor) => [.. Queues.Where(queue => visitor.MayRead(queue.Address))];
}

/// <summary>The rates of client requests, per second.</summary>
internal readonly record struct Rate(double Reads, double Writes, double Failures);

/// <summary>
/// The source of the console's data. Polls the cluster for all open pages together, as long as at least one is open: at once, and then
/// every two seconds.
/// </summary>
internal sealed class ClusterFeed(
    IClusterView view,
    TimeProvider time,
    IClusterChanges? changes = null,
    IClusterInspection? inspection = null,
    QueueSurvey? survey = null
) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan Recent = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Remembered = TimeSpan.FromHours(1);

    private readonly Lock _lock = new(); // guards _watchers and _asking
    private readonly List<Func<Task>> _watchers = [];
    private CancellationTokenSource? _asking;

    /// <summary>The latest state of the cluster; null before the first answer.</summary>
    public ClusterPicture? Now { get; private set; }

    /// <summary>The reason why the last poll failed, in a sentence; null if it succeeded.</summary>
    public string? Problem { get; private set; }

    /// <summary>Calls <paramref name="changed"/> after every poll, until the result is disposed of.</summary>
    public IDisposable Watch(Func<Task> changed)
    {
        lock (_lock)
        {
            _watchers.Add(changed);
            if (_asking is null)
            {
                _asking = new CancellationTokenSource();
                _ = AskAsync(_asking.Token);
            }
        }

        return new Watching(this, changed);
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        lock (_lock)
        {
            _watchers.Clear();
            _asking?.Cancel();
            _asking = null;
        }
    }

    private void Leave(Func<Task> changed)
    {
        lock (_lock)
        {
            if (_watchers.Remove(changed) && _watchers.Count == 0)
            {
                _asking?.Cancel();
                _asking = null;
            }
        }
    }

    private async Task AskAsync(CancellationToken cancellationToken)
    {
        await Task.Yield();
        try
        {
            while (!cancellationToken.IsCancellationRequested)
            {
                await LookAsync(cancellationToken);
                await TellAsync();
                await Task.Delay(Interval, time, cancellationToken);
            }
        }
        catch (OperationCanceledException)
        {
            // no page is open any more
        }
    }

    private async Task LookAsync(CancellationToken cancellationToken)
    {
        try
        {
            var before = Now;
            var at = time.GetUtcNow();
            var status = await view.StatusAsync(cancellationToken);
            var moves = changes is null ? null : await changes.MovesAsync(cancellationToken);
            var last = before is null ? Remembered : at - before.At + TimeSpan.FromSeconds(20); // samples are ten seconds apart
            var news = inspection is null ? null : await inspection.HistoryAsync(last < Remembered ? last : Remembered, cancellationToken);
            var history = History.Join(before?.History, news, at - Remembered);
            var queues = survey is null ? [] : await survey.ReadAsync(cancellationToken);
            Now = new ClusterPicture(at, status, moves, history, Rates(before, at, status, history))
            {
                Queues = queues,
                QueuesGap = survey?.Gap,
            };
            Problem = null;
        }
        catch (Exception problem) when (problem is not OperationCanceledException)
        {
            Problem = $"The node did not report the cluster's status: {problem.Message}";
        }
    }

    // Rates since the previous picture. If that is missing or too old, the rates in the last sample that the node itself took.
    private static Dictionary<string, Rate> Rates(
        ClusterPicture? before,
        DateTimeOffset at,
        ClusterStatus status,
        IReadOnlyDictionary<string, NodeHistory> history
    )
    {
        var since = before is null ? TimeSpan.MaxValue : at - before.At;
        var rates = new Dictionary<string, Rate>(StringComparer.Ordinal);
        foreach (
            var (id, now) in status
                .Members.Where(static member => member.Node is not null)
                .Select(static member => (member.Id, member.Node!))
        )
        {
            if (
                since < Recent
                && before!.Status.Members.FirstOrDefault(other => other.Id == id)?.Node is { } then
                && then.ProcessId == now.ProcessId
                && now.Reads >= then.Reads
            )
            {
                var seconds = Math.Max(0.1, since.TotalSeconds);
                rates[id] = new Rate(
                    (now.Reads - then.Reads) / seconds,
                    (now.Writes - then.Writes) / seconds,
                    (now.Failures - then.Failures) / seconds
                );
            }
            else if (history.GetValueOrDefault(id)?.Samples is [.., var last])
            {
                rates[id] = new Rate(last.Reads, last.Writes, last.Failures);
            }
        }

        return rates;
    }

    private async Task TellAsync()
    {
        Func<Task>[] watchers;
        lock (_lock)
        {
            watchers = [.. _watchers];
        }

        foreach (var watcher in watchers)
        {
            await watcher();
        }
    }

    private sealed class Watching(ClusterFeed feed, Func<Task> changed) : IDisposable
    {
        public void Dispose() => feed.Leave(changed);
    }
}
