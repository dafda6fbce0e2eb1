using System.Globalization;
using Toystore.Queues;

namespace Toystore.Tests.Queues.Simulated;

internal enum RunOutcome
{
    /// <summary>The handler is running, or its host has crashed.</summary>
    None,
    Succeeded,
    Failed,

    /// <summary>The handler was cancelled because its host stopped.</summary>
    Aborted,
}

/// <summary>A job that was enqueued. <c>IsRenamed</c> is true for a refund that has the new class.</summary>
internal sealed record JobRecord(string Id, JobKind Kind, bool IsRenamed = false, bool AlwaysFails = false)
{
    public List<JobRun> Runs { get; } = [];
}

/// <summary>One call of a handler.</summary>
internal sealed class JobRun(JobRecord job, SimulatedHost host, TimeSpan beganAt)
{
    public JobRecord Job => job;

    public SimulatedHost Host => host;

    public TimeSpan BeganAt => beganAt;

    public TimeSpan? EndedAt { get; set; }

    public RunOutcome Outcome { get; set; }

    /// <summary>True if the host crashed before the queue can have learnt the outcome.</summary>
    public bool IsLost => Host.HasCrashed && (EndedAt is null || Host.EndedAt - EndedAt < TimeSpan.FromSeconds(1));
}

/// <summary>The promises of work queues across deploys, as docs/dotnet/queues.md makes them.</summary>
internal sealed class JobOracle(DeployWorld world)
{
    public static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(500);

    private static readonly TimeSpan Prompt = TimeSpan.FromSeconds(1.5);

    // A host that has no free place does not watch for a retry to fall due, and the others look every five seconds.
    private static readonly TimeSpan PromptForRetry = Prompt + KeyCommand.WaitMax;

    // After a crash, leases have to expire, and then their jobs may each run alone.
    private static readonly TimeSpan AfterCrash = TimeSpan.FromMinutes(2);

    private readonly Dictionary<string, JobRecord> _jobs = [];
    private readonly List<string> _violations = [];
    private Dictionary<string, TimeSpan> _readySince = [];
    private Dictionary<string, TimeSpan> _heldSince = [];

    public IReadOnlyList<string> Violations => _violations;

    public IEnumerable<JobRecord> Jobs => _jobs.Values;

    public void Violate(string what) => _violations.Add(FormattableString.Invariant($"{what} (at {world.Now.TotalSeconds:0.0} s)"));

    public JobRecord NewJob(JobKind kind, bool isRenamed, bool alwaysFails)
    {
        var job = new JobRecord($"{kind}:{_jobs.Count}", kind, isRenamed, alwaysFails);
        _jobs.Add(job.Id, job);
        return job;
    }

    public JobRun NoteBegin(SimulatedHost host, JobKind handled, string id)
    {
        var job = _jobs.GetValueOrDefault(id) ?? NewOccurrence(id);
        if (job.Kind != handled)
        {
            Violate($"Wrong handler: {id} ran as {handled} on {host.Name}");
        }

        if (host.StartedAt is null)
        {
            Violate($"Early job: {id} ran on {host.Name}, which had not started");
        }

        CheckRepetition(job);
        var run = new JobRun(job, host, world.Now);
        job.Runs.Add(run);
        return run;
    }

    /// <summary>Checks the jobs that are due, and those that are leased.</summary>
    public void Sample(List<string> ready, List<string> leased)
    {
        var held = leased.Where(id => _jobs.GetValueOrDefault(id)?.Runs is not [.., { EndedAt: null }]);
        _readySince = ready.ToDictionary(static id => id, id => _readySince.GetValueOrDefault(id, world.Now));
        _heldSince = held.ToDictionary(static id => id, id => _heldSince.GetValueOrDefault(id, world.Now));
        foreach (var run in Jobs.SelectMany(static job => job.Runs).Where(static run => run is { EndedAt: null, Host.HasCrashed: false }))
        {
            if (world.Now - run.BeganAt > AppVersion.ReportTimeout + Prompt)
            {
                Violate($"Hung handler: {run.Job.Id} is not cancelled");
            }
        }

        if (world.Hosts.Any(host => host.HasCrashed && world.Now - host.EndedAt < AfterCrash))
        {
            return;
        }

        foreach (var (id, _) in _heldSince.Where(job => world.Now - job.Value > Prompt))
        {
            Violate($"Hoarded job: {id} is leased, and does not run");
        }

        foreach (var (id, since) in _readySince)
        {
            CheckPromptness(_jobs.GetValueOrDefault(id) ?? NewOccurrence(id), since);
        }
    }

    /// <summary>
    /// Checks the calls of two idle hosts. Each polls its queue and its triggers every five seconds, and runs one schedule.
    /// </summary>
    public void CheckIdleMinute(int scripts)
    {
        if (scripts > 2 * 40)
        {
            Violate($"Spinning hosts: {scripts} scripts in an idle minute");
        }
    }

    public void CheckEnd(List<DeadLetter<object>> deadLetters)
    {
        foreach (var job in Jobs.Where(static job => job.Kind != JobKind.Tick))
        {
            var letter = deadLetters.Find(letter => letter.Id == job.Id);
            if (letter is null && !job.Runs.Exists(static run => run.Outcome == RunOutcome.Succeeded))
            {
                Violate($"Lost job: {job.Id} is neither completed nor dead");
            }

            var isBlamedForCrash = letter?.Error.StartsWith("The lease expired", StringComparison.Ordinal) == true;
            if (letter is not null && !HasUsedItsAttempts(job) && !(isBlamedForCrash && job.Runs.Exists(static run => run.IsLost)))
            {
                Violate($"Early dead letter: {job.Id} after {job.Runs.Count} runs, with {letter.Error[..20]}");
            }
        }

        foreach (var id in world.Hosts.SelectMany(OccurrencesOf).Distinct())
        {
            if (_jobs.GetValueOrDefault(id) is not { Runs.Count: > 0 })
            {
                Violate($"Missed occurrence: {id}");
            }
        }
    }

    // The options are those of the version that made the last attempt.
    private static bool HasUsedItsAttempts(JobRecord job) =>
        job.Runs is [.., { Outcome: RunOutcome.Failed } last]
        && job.Runs.Count(static run => run.Outcome == RunOutcome.Failed) >= last.Host.Version.AttemptsOf(job.Kind);

    private void CheckRepetition(JobRecord job)
    {
        var known = job.Runs.FindAll(static run => !run.IsLost);
        if (known.Exists(static run => run.Outcome is RunOutcome.Succeeded or RunOutcome.None))
        {
            Violate($"Repeated job: {job.Id} is running or has succeeded");
        }

        var failures = known.FindAll(static run => run.Outcome == RunOutcome.Failed);
        if (failures is [.., var last] && failures.Count >= last.Host.Version.AttemptsOf(job.Kind))
        {
            Violate($"Too many attempts: {job.Id} has failed {failures.Count} times");
        }
    }

    private void CheckPromptness(JobRecord job, TimeSpan readySince)
    {
        var limit = job.Runs.Count == 0 ? Prompt : PromptForRetry;
        var able = world.Hosts.Where(host => host.IsServing && host.Version.CanRun(job) && !HasRunAlone(host, limit));
        if (world.Now - readySince > limit && able.FirstOrDefault(host => world.Now - host.FreeSince(job.Kind) > limit) is { } idle)
        {
            Violate($"Waiting job: {job.Id} is due, and {idle.Name} is idle");
        }
    }

    // A job that has been through a crash may wait long for a host of its type, and then has that host to itself.
    private bool HasRunAlone(SimulatedHost host, TimeSpan within) =>
        Jobs.Any(job =>
            job.Runs is [.., var last]
            && last.Host == host
            && world.Now - (last.EndedAt ?? world.Now) <= within
            && job.Runs.Exists(static run => run.IsLost)
        );

    // An occurrence is made up for after an outage, but never one from before its expression was deployed.
    private JobRecord NewOccurrence(string id)
    {
        var due = DateTimeOffset.Parse(id[(id.IndexOf(':', StringComparison.Ordinal) + 1)..], CultureInfo.InvariantCulture);
        if (!world.Hosts.Any(host => host.Version.Second == due.Second && host.StartedAt <= due - world.Beginning))
        {
            Violate($"Unscheduled occurrence: {id}");
        }

        var job = new JobRecord(id, JobKind.Tick);
        _jobs.Add(id, job);
        return job;
    }

    // The occurrences that fall well within the life of a host.
    private IEnumerable<string> OccurrencesOf(SimulatedHost host)
    {
        if (host is not { StartedAt: { } started, Version.Second: { } second })
        {
            yield break;
        }

        var margin = TimeSpan.FromSeconds(6); // a call that fails is repeated after five seconds
        for (var due = TimeSpan.FromSeconds(second); due + margin < (host.EndedAt ?? world.Now); due += TimeSpan.FromMinutes(1))
        {
            if (due > started + margin)
            {
                yield return FormattableString.Invariant($"{JobKind.Tick}:{(world.Beginning + due).UtcDateTime:s}Z");
            }
        }
    }
}
