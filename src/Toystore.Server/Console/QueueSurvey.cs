using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Node.Runtime;
using Toystore.Queues;

namespace Toystore.Server.Console;

/// <summary>
/// The state of up to 200 work queues, for the overview. Only <see cref="ClusterFeed"/> asks for it. A survey runs in the background, so
/// that a queue which cannot be reached does not hold up the state of the nodes; such a queue keeps its last values.
/// </summary>
internal sealed class QueueSurvey(IToystore store, KeyCountCache counts, TimeProvider time)
{
    private const int QueuesMax = 200;
    private const int FewSchedules = 200; // as many as one call reads

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(4);
    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LongReadInterval = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan RateSpanMax = TimeSpan.FromSeconds(30);

    private static readonly Finding Pending = new(Weight.Busy, "The queues have not been checked yet.", "queues");
    private static readonly Finding Unreadable = new(Weight.Warning, "Some queues cannot be read, so their figures may be old.", "queues");
    private static readonly Finding TooMany = new(
        Weight.Good,
        $"Only the first {QueuesMax} queues are checked here. Look for the others by name.",
        "queues"
    );

    private readonly NoTouchStore _store = new(store);
    private volatile List<SurveyedQueue> _queues = [];
    private volatile Finding? _gap = Pending;
    private volatile bool _hasFailed; // a call of the current survey
    private List<QueueAddress> _found = [];
    private Task _surveying = Task.CompletedTask;
    private long? _surveyedAt;
    private long? _searchedAt;

    /// <summary>The finding that says what the last survey has left out; null if it has read all queues.</summary>
    public Finding? Gap => _gap;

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

    private static ValueTask<List<string>> FindUnattendedSchedulesAsync(QueueCommands queue) =>
        queue.SchedulesAsync(CancellationToken.None).Where(static each => each.IsUnattended).Select(static each => each.Name).ToListAsync();

    private bool IsDue(long? last, TimeSpan interval) => last is null || time.GetElapsedTime(last.Value) >= interval;

    private async Task SurveyAsync()
    {
        Untraced.Begin();
        _hasFailed = false;
        if (IsDue(_searchedAt, SearchInterval))
        {
            _searchedAt = time.GetTimestamp();
            _found = await FindAsync();
        }

        var queues = await Task.WhenAll(_found.Take(QueuesMax).Select(ReadAsync));
        _queues = [.. queues.OfType<SurveyedQueue>()];
        _gap =
            _hasFailed ? Unreadable
            : _found.Count > QueuesMax ? TooMany
            : null;
    }

    private async Task<List<QueueAddress>> FindAsync()
    {
        var keys = await counts.CountAsync(Permit.Everything, SearchInterval / 2, CancellationToken.None);
        var found = new List<QueueAddress>();
        try
        {
            for (var database = 0; database < Databases.Count && found.Count <= QueuesMax; database++)
            {
                if (keys[database] != 0)
                {
                    var queues = await QueueKeys.FindAsync(options => _store.ListAsync(options), database, QueuesMax + 1 - found.Count);
                    found.AddRange(queues.Select(queue => new QueueAddress(database, queue.Name)));
                }
            }

            return found;
        }
        catch (ToystoreException)
        {
            _hasFailed = true;
            _searchedAt = null;
            return _found;
        }
    }

    // A long backlog and many schedules take many calls, so they are read once a minute, and when the hosts have changed.
    private async Task<SurveyedQueue?> ReadAsync(QueueAddress address)
    {
        var last = _queues.Find(queue => queue.Address == address);
        try
        {
            var queue = address.In(_store);
            var report = await queue.DescribeAsync(CancellationToken.None);
            var isLong = report.SearchedTo is not null || report.Schedules > FewSchedules;
            var kept =
                isLong && last?.LongReadAt is { } readAt && !IsDue(readAt, LongReadInterval) && last.HasHostsOf(report) ? last : null;
            var whole = kept?.Complete(report) ?? await queue.FinishSearchAsync(report, CancellationToken.None);
            return new SurveyedQueue(address, whole, RateOf(last?.Report, report))
            {
                UnattendedSchedules =
                    report.Schedules == 0 ? []
                    : report.Schedules > FewSchedules && kept is not null ? kept.UnattendedSchedules
                    : await FindUnattendedSchedulesAsync(queue),
                LongReadAt = isLong ? kept?.LongReadAt ?? time.GetTimestamp() : null,
            };
        }
        catch (ToystoreException)
        {
            _hasFailed = true;
            return last is null ? null : last with { PerSecond = null };
        }
    }
}
