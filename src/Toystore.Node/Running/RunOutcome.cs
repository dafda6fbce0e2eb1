using Toystore.Commands;
using Toystore.Core;

namespace Toystore.Node.Running;

/// <summary>The result of running an operation. Unless it has replied, the operation has changed nothing.</summary>
internal readonly struct RunOutcome
{
    private readonly object? _subject;

    private RunOutcome(RunOutcomeKind kind, object? subject)
    {
        Kind = kind;
        _subject = subject;
    }

    /// <summary>The outcome of an operation that takes too long for a thread that serves sockets.</summary>
    public static RunOutcome NeedsThread => new(RunOutcomeKind.NeedsThread, null);

    /// <summary>The outcome of a long run that has stopped to sort a collection. The operation can run again at once.</summary>
    public static RunOutcome Runnable => new(RunOutcomeKind.Runnable, null);

    /// <summary>The kind of result.</summary>
    public RunOutcomeKind Kind { get; }

    /// <summary>True if the operation has a <see cref="Reply"/>.</summary>
    public bool HasReplied => Kind == RunOutcomeKind.Replied;

    /// <summary>The reply of <see cref="RunOutcomeKind.Replied"/>.</summary>
    public Reply Reply => (Reply)_subject!;

    /// <summary>The keys of <see cref="RunOutcomeKind.NeedsKeys"/>.</summary>
    public IReadOnlyList<Key> Missing => (IReadOnlyList<Key>)_subject!;

    /// <summary>The query of <see cref="RunOutcomeKind.NeedsQuery"/>.</summary>
    public QueryNeededException Needed => (QueryNeededException)_subject!;

    /// <summary>Returns the outcome of an operation that has run, or has been refused.</summary>
    public static RunOutcome Replied(Reply reply) => new(RunOutcomeKind.Replied, reply);

    /// <summary>Returns the outcome of an operation that uses keys which are not open.</summary>
    public static RunOutcome NeedsKeys(IReadOnlyList<Key> missing) => new(RunOutcomeKind.NeedsKeys, missing);

    /// <summary>Returns the outcome of an operation that lacks the result of a query.</summary>
    public static RunOutcome NeedsQuery(QueryNeededException needed) => new(RunOutcomeKind.NeedsQuery, needed);
}

/// <summary>The kinds of <see cref="RunOutcome"/>.</summary>
internal enum RunOutcomeKind : byte
{
    /// <summary>The operation has a reply, which may be an error.</summary>
    Replied,

    /// <summary>The operation can run again once more keys are open.</summary>
    NeedsKeys,

    /// <summary>The operation can run again once a query has its result, such as a listing of keys.</summary>
    NeedsQuery,

    /// <summary>The operation can run again on a thread for long work.</summary>
    NeedsThread,

    /// <summary>The operation can run now.</summary>
    Runnable,
}
