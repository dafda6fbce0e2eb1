using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Node.Runtime;
using Toystore.Queues;

namespace Toystore.Server.Console;

/// <summary>A work queue, and the jobs that it has completed per second since the last survey; null at the first.</summary>
internal sealed record SurveyedQueue(QueueAddress Address, QueueReport Report, double? PerSecond)
{
    /// <summary>Returns the reasons why somebody should look at the queue.</summary>
    public IEnumerable<Finding> Findings()
    {
        var queue = $"The queue {Address.Name}{(Address.Database == 0 ? "" : $" of database {Address.Database}")}";
        if (Report.Counts.Dead > 0)
        {
            yield return new(Weight.Warning, $"{queue} has {Figures.Count(Report.Counts.Dead, "dead letter")}.", Address.DeadLettersPage);
        }

        foreach (var (type, count) in Report.Stranded)
        {
            yield return new(Weight.Warning, $"{queue} has {Figures.Count(count, "job")} of {type} that no host can run.", Address.Page);
        }

        if (Report is { IsUnattended: true, Stranded: [] })
        {
            var wait = Figures.Long(Report.LongestWait.TotalSeconds);
            yield return new(Weight.Warning, $"{queue} has no host, and a job has waited for {wait}.", Address.Page);
        }

        if (Report.IsPaused)
        {
            yield return new(Weight.Warning, $"{queue} is paused.", Address.Page);
        }
    }
}

/// <summary>
/// The state of up to 200 work queues, for the overview. Only <see cref="ClusterFeed"/> asks for it. A survey runs in the background, so
/// that a queue which cannot be reached does not hold up the state of the nodes; such a queue keeps its last values.
/// </summary>
internal sealed class QueueSurvey(IToystore store, KeyCountCache counts, TimeProvider time)
{
    private const int QueuesMax = 200;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RateSpanMax = TimeSpan.FromSeconds(30);

    private readonly NoTouchStore _store = new(store);
    private volatile List<SurveyedQueue> _queues = [];
    private List<QueueAddress> _found = [];
    private Task _surveying = Task.CompletedTask;
    private long? _surveyedAt;
    private long? _searchedAt;

    /// <summary>Returns the queues. Begins a survey if one is due, and waits a second for it.</summary>
    public async Task<IReadOnlyList<SurveyedQueue>> ReadAsync(CancellationToken cancellationToken)
    {
        if (_surveying.IsCompleted && IsDue(_surveyedAt, Interval))
        {
            _surveyedAt = time.GetTimestamp();
            _surveying = Detached.Start(SurveyAsync, home: null);
            await Task.WhenAny(_surveying.WaitAsync(Timeout, time, cancellationToken));
        }

        return _queues;
    }

    private static double? RateOf(QueueReport? before, QueueReport now)
    {
        if (before is null || now.At <= before.At || now.At - before.At > RateSpanMax)
        {
            return null;
        }

        var completed = now.Completed >= before.Completed ? now.Completed - before.Completed : now.Completed;
        return completed / (now.At - before.At).TotalSeconds;
    }

    private bool IsDue(long? last, TimeSpan interval) => last is null || time.GetElapsedTime(last.Value) >= interval;

    private async Task SurveyAsync()
    {
        Untraced.Begin();
        if (IsDue(_searchedAt, SearchInterval))
        {
            _searchedAt = time.GetTimestamp();
            _found = await FindAsync();
        }

        var queues = await Task.WhenAll(_found.Select(ReadAsync));
        _queues = [.. queues.OfType<SurveyedQueue>()];
    }

    private async Task<List<QueueAddress>> FindAsync()
    {
        var keys = await counts.CountAsync(Permit.Everything, SearchInterval / 2, CancellationToken.None);
        var found = new List<QueueAddress>();
        try
        {
            for (var database = 0; database < Databases.Count && found.Count < QueuesMax; database++)
            {
                if (keys[database] != 0)
                {
                    var queues = await QueueKeys.FindAsync(options => _store.ListAsync(options), database, QueuesMax - found.Count);
                    found.AddRange(queues.Select(queue => new QueueAddress(database, queue.Name)));
                }
            }

            return found;
        }
        catch (ToystoreException)
        {
            return _found;
        }
    }

    private async Task<SurveyedQueue?> ReadAsync(QueueAddress address)
    {
        var last = _queues.Find(queue => queue.Address == address);
        try
        {
            var report = await address.In(_store).DescribeAsync(CancellationToken.None);
            return new SurveyedQueue(address, report, RateOf(last?.Report, report));
        }
        catch (ToystoreException)
        {
            return last is null ? null : last with { PerSecond = null };
        }
    }
}
