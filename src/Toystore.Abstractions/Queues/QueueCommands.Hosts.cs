using Toystore.Core;

namespace Toystore.Queues;

/// <content>The calls by which hosts make themselves known, and those by which operators see and change a queue.</content>
internal sealed partial class QueueCommands
{
    private const int JobsPerPageMax = 100;

    private Key[] HostKeys => [keys.Types, keys.Hosts];

    /// <summary>Registers the types of a host, and notes that it is live. Returns the jobs that no live host can run.</summary>
    public async Task<List<StrandedJobs>> AnnounceAsync(
        string id,
        string name,
        ReadOnlyMemory<byte> consumers,
        CancellationToken cancellationToken
    )
    {
        var command = ToystoreTransactions.EvalOf(QueueScripts.Announce, [.. WideKeys(), .. HostKeys], [id, name, consumers]);
        return StrandedOf(await RunAsync("Registering job types", command, cancellationToken));
    }

    /// <summary>Notes that a host has stopped.</summary>
    public async Task LeaveAsync(string id, CancellationToken cancellationToken) =>
        await RunAsync("Removing a host", ToystoreTransactions.EvalOf(QueueScripts.Leave, [keys.Hosts], [id]), cancellationToken);

    /// <summary>Returns the state of the queue, its hosts and its types. Read rights are enough.</summary>
    public async Task<QueueReport> DescribeAsync(CancellationToken cancellationToken)
    {
        var reply = Items(await ReadAsync("Reading hosts", QueueScripts.Describe, [.. WideKeys(), .. HostKeys], [], cancellationToken));
        var hosts = Items(reply[5]).Select(Items).Select(static host => new HostReport($"{host[0]}", TimeOf(host[1]), NamesOf(host[2])));
        return new QueueReport(
            TimeOf(reply[0]),
            CountsOf(reply[1]),
            IsTrue(reply[2]),
            Number(reply[3]),
            TimeSpan.FromMilliseconds(Number(reply[4])),
            [.. hosts.OrderBy(static host => host.Name, StringComparer.Ordinal)],
            NamesOf(reply[6]),
            StrandedOf(reply[7])
        );
    }

    /// <summary>
    /// Returns up to <paramref name="count"/> jobs, and at most 100, from a position in their list: 0, or <see cref="JobPage.Next"/>.
    /// Waiting jobs are in the order of their due times, and running ones in that of their leases' ends. The delayed jobs include the
    /// retries. Dead and completed jobs have no such list. Read rights are enough.
    /// </summary>
    public async Task<JobPage> ListJobsAsync(JobState state, long position, int count, CancellationToken cancellationToken)
    {
        object[] arguments = [state.ToString(), Math.Max(0, position), Math.Clamp(count, 1, JobsPerPageMax)];
        var reply = Items(await ReadAsync("Listing jobs", QueueScripts.ListJobs, WideKeys(), arguments, cancellationToken));
        return new JobPage([.. Items(reply[1]).Select(Items).Select(JobOf)], Number(reply[0]) < 0 ? null : Number(reply[0]));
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
        WriteAsync("Changing the pause", isPaused ? QueueScripts.Pause : QueueScripts.Resume, WideKeys(), [], cancellationToken);

    /// <summary>Takes a type that no live host has off the queue's list. Its jobs stay.</summary>
    public async Task<ChangeOutcome> ForgetTypeAsync(string type, CancellationToken cancellationToken)
    {
        Key[] scriptKeys = [.. WideKeys(NewId()), .. HostKeys];
        return (ChangeOutcome)Number(
            await WriteAsync($"Forgetting {type}", QueueScripts.ForgetType, scriptKeys, [type], cancellationToken)
        );
    }

    private static JobReport JobOf(IReadOnlyList<CommandOutcome> job) =>
        new($"{job[0]}", $"{job[1]}", TimeOf(job[2]), (int)Number(job[3]), $"{job[4]}", Bytes(job[5]), Number(job[6]));

    private static List<string> NamesOf(CommandOutcome reply) =>
        [.. Items(reply).Select(static name => $"{name}").Distinct().Order(StringComparer.Ordinal)];

    // A type has several kinds if its class was renamed, or a worker of 0.9.0 has declined some of its jobs.
    private static List<StrandedJobs> StrandedOf(CommandOutcome reply) =>
        [
            .. Items(reply)
                .Select(Items)
                .GroupBy(static kind => $"{kind[0]}", static kind => Number(kind[1]))
                .Select(static type => new StrandedJobs(type.Key, type.Sum()))
                .OrderBy(static jobs => jobs.Type, StringComparer.Ordinal),
        ];
}
