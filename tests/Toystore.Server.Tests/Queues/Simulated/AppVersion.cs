using Microsoft.Extensions.DependencyInjection;
using Toystore.Queues;

namespace Toystore.Tests.Queues.Simulated;

/// <summary>The kinds of job of the simulated application. A job's id begins with its kind.</summary>
internal enum JobKind
{
    /// <summary>Has several attempts. Every version has it.</summary>
    Mail,

    /// <summary>Has the same members as a mail, so only its type keeps it from the handler of mails.</summary>
    Reminder,

    /// <summary>Must not be tried twice.</summary>
    Charge,

    /// <summary>Is slow, runs one at a time, and may hang.</summary>
    Report,

    /// <summary>May be enqueued before any host has it, and has its class renamed.</summary>
    Refund,

    /// <summary>Is enqueued by the schedule.</summary>
    Tick,
}

internal sealed record Mail(string To);

internal sealed record Reminder(string To);

internal sealed record Charge(int Cents);

internal sealed record Report(int Month);

internal sealed record Refund(string Order, int Cents);

[JobType("refund", FormerNames = ["Toystore.Tests.Queues.Simulated.Refund"])]
internal sealed record Repayment(string Order, int Cents);

internal sealed record Tick(DateTimeOffset At);

/// <summary>One version of the simulated application. Its schedule occurs in each minute at <c>Second</c>; null for none.</summary>
internal sealed record AppVersion(int Number, JobKind[] Kinds, int MailAttempts, int? Second, bool HasRenamedRefunds = false)
{
    public const string Queue = "jobs";

    public static readonly TimeSpan ReportTimeout = TimeSpan.FromSeconds(12);

    public static readonly AppVersion[] All =
    [
        new(1, [JobKind.Mail], MailAttempts: 3, Second: null),
        new(2, [JobKind.Mail, JobKind.Reminder, JobKind.Charge, JobKind.Tick], MailAttempts: 3, Second: 0),
        new(3, [JobKind.Mail, JobKind.Charge, JobKind.Report, JobKind.Refund, JobKind.Tick], MailAttempts: 4, Second: 20),
        new(4, Enum.GetValues<JobKind>(), MailAttempts: 4, Second: 40, HasRenamedRefunds: true),
    ];

    public static int ConcurrencyOf(JobKind kind) => kind == JobKind.Report ? 1 : 3;

    public int AttemptsOf(JobKind kind) =>
        kind switch
        {
            JobKind.Mail => MailAttempts,
            JobKind.Charge => 1,
            _ => 2,
        };

    /// <summary>True if its handlers take a job. Those from before the renaming do not know the new name.</summary>
    public bool CanRun(JobRecord job) => Kinds.Contains(job.Kind) && (HasRenamedRefunds || !job.IsRenamed);

    public void Register(IServiceCollection services)
    {
        Add<Mail>(JobKind.Mail);
        Add<Reminder>(JobKind.Reminder);
        Add<Charge>(JobKind.Charge);
        Add<Report>(JobKind.Report);
        Add<Tick>(JobKind.Tick);
        (HasRenamedRefunds ? (Action<JobKind>)Add<Repayment> : Add<Refund>)(JobKind.Refund);
        if (Second is { } second)
        {
            services.AddToystoreRecurringJob(Queue, nameof(JobKind.Tick), $"{second} * * * * *", static due => new Tick(due));
        }

        void Add<T>(JobKind kind)
        {
            if (Kinds.Contains(kind))
            {
                services.AddScoped(provider => new Handler<T>(provider.GetRequiredService<SimulatedHost>(), kind));
                services.AddToystoreWorker<T, Handler<T>>(Queue, options => Configure(options, kind));
            }
        }
    }

    private void Configure(WorkerOptions options, JobKind kind)
    {
        options.MaxAttempts = AttemptsOf(kind);
        options.Concurrency = ConcurrencyOf(kind);
        options.Lease = TimeSpan.FromSeconds(kind == JobKind.Report ? 20 : 10);
        options.Timeout = kind == JobKind.Report ? ReportTimeout : null;
        options.DeduplicationWindow = TimeSpan.FromMinutes(1);
        options.ShutdownTimeout = TimeSpan.FromHours(1); // runs on the system's clock, so the host's token ends the wait
    }

    private sealed class Handler<T>(SimulatedHost host, JobKind kind) : IJobHandler<T>
    {
        public Task HandleAsync(Job<T> job, CancellationToken cancellationToken) => host.HandleAsync(kind, job.Id, cancellationToken);
    }
}
