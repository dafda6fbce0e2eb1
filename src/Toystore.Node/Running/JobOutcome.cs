using Toystore.Commands;
using Toystore.Core;

namespace Toystore.Node.Running;

/// <summary>The result of running a job. Unless it has replied, the job has changed nothing.</summary>
internal readonly struct JobOutcome
{
    private readonly object? _subject;

    private JobOutcome(JobOutcomeKind kind, object? subject)
    {
        Kind = kind;
        _subject = subject;
    }

    /// <summary>The outcome of a job that takes too long for a thread that serves sockets.</summary>
    public static JobOutcome NeedsThread => new(JobOutcomeKind.NeedsThread, null);

    /// <summary>The outcome of a long run that has stopped to sort a collection. The job can run again at once.</summary>
    public static JobOutcome Runnable => new(JobOutcomeKind.Runnable, null);

    /// <summary>The kind of result.</summary>
    public JobOutcomeKind Kind { get; }

    /// <summary>True if the job has a <see cref="Reply"/>.</summary>
    public bool HasReplied => Kind == JobOutcomeKind.Replied;

    /// <summary>The reply of <see cref="JobOutcomeKind.Replied"/>.</summary>
    public Reply Reply => (Reply)_subject!;

    /// <summary>The keys of <see cref="JobOutcomeKind.NeedsKeys"/>.</summary>
    public IReadOnlyList<Key> Missing => (IReadOnlyList<Key>)_subject!;

    /// <summary>The query of <see cref="JobOutcomeKind.NeedsQuery"/>.</summary>
    public QueryNeededException Needed => (QueryNeededException)_subject!;

    /// <summary>Returns the outcome of a job that has run, or has been refused.</summary>
    public static JobOutcome Replied(Reply reply) => new(JobOutcomeKind.Replied, reply);

    /// <summary>Returns the outcome of a job that uses keys which are not open.</summary>
    public static JobOutcome NeedsKeys(IReadOnlyList<Key> missing) => new(JobOutcomeKind.NeedsKeys, missing);

    /// <summary>Returns the outcome of a job that lacks the result of a query.</summary>
    public static JobOutcome NeedsQuery(QueryNeededException needed) => new(JobOutcomeKind.NeedsQuery, needed);
}

/// <summary>The kinds of <see cref="JobOutcome"/>.</summary>
internal enum JobOutcomeKind : byte
{
    /// <summary>The job has a reply, which may be an error.</summary>
    Replied,

    /// <summary>The job can run again once more keys are open.</summary>
    NeedsKeys,

    /// <summary>The job can run again once a query has its result, such as a listing of keys.</summary>
    NeedsQuery,

    /// <summary>The job can run again on a thread for long work.</summary>
    NeedsThread,

    /// <summary>The job can run now.</summary>
    Runnable,
}
