using Toystore.Core;

namespace Toystore.Queues;

/// <content>The calls by which hosts make themselves known, and those by which operators see and change a queue.</content>
internal sealed partial class QueueCommands
{
    private (string, Key)[] HostKeys => [("types", keys.Types), ("hosts", keys.Hosts)];

    /// <summary>Registers the types of a host, and notes that it is live. Returns the jobs that no live host can run.</summary>
    public async Task<List<StrandedJobs>> AnnounceAsync(string id, ReadOnlyMemory<byte> consumers, CancellationToken cancellationToken)
    {
        var command = QueueScripts.Announce.With(
            [.. WideKeys(), .. HostKeys],
            ("hostId", id),
            ("hostName", HostName),
            ("consumersJson", consumers)
        );
        return ByType(StrandedOf(await RunAsync("Registering job types", command, cancellationToken)));
    }

    /// <summary>Notes that a host has stopped.</summary>
    public async Task LeaveAsync(string id, CancellationToken cancellationToken) =>
        await RunAsync("Removing a host", QueueScripts.Leave.With([("hosts", keys.Hosts)], ("hostId", id)), cancellationToken);

    /// <summary>Returns the state of the queue, its hosts and its types. Read rights are enough.</summary>
    public async Task<QueueReport> DescribeAsync(CancellationToken cancellationToken)
    {
        var reply = Items(await ReadAsync("Reading hosts", QueueScripts.Describe.With([.. WideKeys(), .. HostKeys]), cancellationToken));
        var hosts = Items(reply[5]).Select(Items).Select(static host => new HostReport($"{host[0]}", TimeOf(host[1]), NamesOf(host[2])));
        var search = Items(reply[7]);
        return new QueueReport(
            TimeOf(reply[0]),
            CountsOf(reply[1]),
            IsTrue(reply[2]),
            Number(reply[3]),
            TimeSpan.FromMilliseconds(Number(reply[4])),
            [.. hosts.OrderBy(static host => host.Name, StringComparer.Ordinal)],
            NamesOf(reply[6]),
            ByType(StrandedOf(search[0]))
        )
        {
            SearchedTo = CursorOf(search[1]),
            LiveLeases = Number(reply[8]),
            Schedules = Number(reply[9]),
        };
    }

    /// <summary>Returns a report with the stranded jobs of the whole backlog. That takes a call for each further 1,000 due jobs.</summary>
    public async Task<QueueReport> FinishSearchAsync(QueueReport report, CancellationToken cancellationToken)
    {
        while (report.SearchedTo is var (score, id))
        {
            var command = QueueScripts.FindStranded.With([.. WideKeys(), .. HostKeys], ("cursorScore", score), ("cursorId", id));
            var reply = Items(await ReadAsync("Searching jobs", command, cancellationToken));
            report = report with { Stranded = ByType(report.Stranded.Concat(StrandedOf(reply[0]))), SearchedTo = CursorOf(reply[1]) };
        }

        return report;
    }

    /// <summary>Returns true if the queue has jobs, hosts, registered types or schedules, has had jobs lately, or is paused.</summary>
    public async Task<bool> ExistsAsync(CancellationToken cancellationToken)
    {
        var command = ToystoreCommand.Of(
            "EXISTS",
            keys.Jobs,
            keys.Completed,
            keys.Clock,
            keys.Hosts,
            keys.Types,
            keys.Recurring,
            keys.Schedules,
            keys.Control
        );
        return Number(await RunAsync("Looking for keys", command, cancellationToken)) > 0;
    }

    /// <summary>Pauses or resumes the queue.</summary>
    public Task SetPausedAsync(bool isPaused, CancellationToken cancellationToken) =>
        WriteAsync("Changing the pause", (isPaused ? QueueScripts.Pause : QueueScripts.Resume).With(WideKeys()), cancellationToken);

    /// <summary>Takes a type that no live host has off the queue's list. Its jobs stay.</summary>
    public async Task<ChangeOutcome> ForgetTypeAsync(string type, CancellationToken cancellationToken)
    {
        var command = QueueScripts.ForgetType.With([.. WideKeys(NewId()), .. HostKeys], ("typeName", type));
        return (ChangeOutcome)Number(await WriteAsync($"Forgetting {type}", command, cancellationToken));
    }

    private static List<string> NamesOf(CommandOutcome reply) =>
        [.. Items(reply).Select(static name => $"{name}").Distinct().Order(StringComparer.Ordinal)];

    private static IEnumerable<StrandedJobs> StrandedOf(CommandOutcome reply) =>
        Items(reply).Select(Items).Select(static kind => new StrandedJobs($"{kind[0]}", Number(kind[1])));

    // A type has several kinds if its class was renamed, or a worker of 0.9.0 has declined some of its jobs.
    private static List<StrandedJobs> ByType(IEnumerable<StrandedJobs> kinds) =>
        [
            .. kinds
                .GroupBy(static kind => kind.Type, static kind => kind.Count)
                .Select(static type => new StrandedJobs(type.Key, type.Sum()))
                .OrderBy(static jobs => jobs.Type, StringComparer.Ordinal),
        ];
}
