using System.Diagnostics.Metrics;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Clients;
using Toystore.Node.Cluster;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;
using Toystore.Queues;

namespace Toystore.Node.Operators;

/// <summary>
/// The dead letters and the oldest job of each work queue, so that alerts fire even if no worker runs. The reachable member with the lowest
/// id reports all queues. It reads them in the background when its metrics are collected, so the values are those of an earlier collection.
/// </summary>
internal sealed class QueueMetrics(
    CurrentCluster current,
    Reach reach,
    ServingState serving,
    NodeLimits limits,
    TimeProvider time,
    KeyLister lister,
    CommandRouter commands
)
{
    private const int QueuesMax = 1000; // of a database
    private static readonly TimeSpan AgeMax = TimeSpan.FromSeconds(30);

    private volatile List<Backlog> _backlogs = [];
    private long? _readAt;
    private bool _isReading;

    /// <summary>Creates the instruments.</summary>
    public void Publish(Meter meter)
    {
        meter.CreateObservableGauge("toystore.queue.dead", () => Observe(static each => each.Dead), "{job}", "Dead letters of a queue.");
        meter.CreateObservableGauge(
            "toystore.queue.age",
            () => Observe(static each => each.AgeSeconds),
            "s",
            "Time for which the oldest job of a queue has waited for a worker."
        );
    }

    private IEnumerable<Measurement<double>> Observe(Func<Backlog, double> valueOf)
    {
        var now = current.Now;
        if (now.Topology.Members.ToArray().Any(other => other.Id.CompareTo(now.Self) < 0 && reach.IsUp(now, other.Id, Up.Unsuspected)))
        {
            _backlogs = [];
        }
        else if (!Interlocked.Exchange(ref _isReading, true))
        {
            _ = RefreshAsync();
        }

        return _backlogs.Select(each => new Measurement<double>(
            valueOf(each),
            new("toystore.queue", each.Name),
            new("toystore.database", each.Database)
        ));
    }

    private async Task RefreshAsync()
    {
        try
        {
            if (_readAt is not { } last || time.GetElapsedTime(last) >= AgeMax)
            {
                _readAt = time.GetTimestamp();
                _backlogs = await ReadAllAsync();
            }
        }
        catch (ToystoreException)
        {
            // The last values stay, so that an outage does not resolve an alert.
        }
        finally
        {
            Volatile.Write(ref _isReading, false);
        }
    }

    private async Task<List<Backlog>> ReadAllAsync()
    {
        var all = new List<Backlog>();
        for (var database = 0; database < Databases.Count && !serving.IsClosed; database++)
        {
            var queues = await QueueKeys.FindAsync(ListAsync, database, QueuesMax);
            foreach (var queue in queues.TakeWhile(_ => !serving.IsClosed))
            {
                var backlog = await ReadAsync(queue, database)
                    ?? _backlogs.Find(last => last.Name == queue.Name && last.Database == database);
                all.AddRange(backlog is null ? [] : [backlog]);
            }
        }

        return all;
    }

    private ValueTask<ListOutcome> ListAsync(ListOptions options) =>
        lister.ListAsync(current.Now, options, silent: [], Deadline.After(limits.Timeout, time), CancellationToken.None);

    // A job whose lease has expired waits for a worker too. Returns null if the queue cannot be read.
    private async Task<Backlog?> ReadAsync(QueueKeys queue, int database)
    {
        var dead = await AskAsync("zcard", queue.Dead);
        var waiting = await FirstOfAsync(queue.Waiting);
        var leased = await FirstOfAsync(queue.Leased);
        if (dead is not CommandOutcome.Number(var count) || waiting is not { } due || leased is not { } leaseEnd)
        {
            return null;
        }

        var ageMs = time.GetUtcNow().ToUnixTimeMilliseconds() - Math.Min(due, leaseEnd);
        return new Backlog(queue.Name, database, count, Math.Max(0, ageMs / 1000));

        async Task<double?> FirstOfAsync(Key key) =>
            await AskAsync("zrange", key, 0, 0, "withscores") switch
            {
                CommandOutcome.Many([]) => double.PositiveInfinity,
                CommandOutcome.Many([_, CommandOutcome.Text(var text)]) when Doubles.TryParse(text.Span, out var score) => score,
                _ => null,
            };

        async Task<CommandOutcome> AskAsync(params object[] words) =>
            CommandOutcomes.Of(
                await commands.ReadUncountedAsync(new WordList([.. words.Select(KeyCommand.BytesOf)]) { Database = database })
            );
    }

    private sealed record Backlog(string Name, int Database, long Dead, double AgeSeconds);
}
