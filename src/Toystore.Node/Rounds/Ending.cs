using Toystore.Node.Requests;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <summary>The last step of work that has run in memory. Its round takes that step for all its work together.</summary>
internal readonly struct Ending
{
    private readonly object? _subject;

    private Ending(EndingKind kind, object? subject)
    {
        Kind = kind;
        _subject = subject;
    }

    /// <summary>The ending of work that has stored nothing, and has to run again.</summary>
    public static Ending RunAgain => Decided(WriteAttempt.StartAgain);

    /// <summary>The step.</summary>
    public EndingKind Kind { get; }

    /// <summary>The outcome of <see cref="EndingKind.Decided"/>, as <see cref="ICommitListener.Committed"/> takes it.</summary>
    public WriteAttempt Attempt => _subject is WriteOutcome outcome ? outcome : WriteAttempt.StartAgain;

    /// <summary>The records of <see cref="EndingKind.Store"/>.</summary>
    public WriteSet Set => (WriteSet)_subject!;

    /// <summary>The proposal of <see cref="EndingKind.Propose"/>.</summary>
    public Proposal Proposal => (Proposal)_subject!;

    /// <summary>Returns the ending of work whose outcome is known already.</summary>
    public static Ending Decided(WriteAttempt attempt) => new(EndingKind.Decided, attempt.Outcome);

    /// <summary>Returns the ending of work whose records need no vote.</summary>
    public static Ending Store(WriteSet set) => new(EndingKind.Store, set);

    /// <summary>Returns the ending of work that the owners have to agree to.</summary>
    public static Ending Propose(Proposal proposal) => new(EndingKind.Propose, proposal);
}

/// <summary>The kinds of <see cref="Ending"/>.</summary>
internal enum EndingKind : byte
{
    /// <summary>The requests are answered at once.</summary>
    Decided,

    /// <summary>The owners store the records without a vote.</summary>
    Store,

    /// <summary>The owners vote on the records and store them, or only confirm the ballot.</summary>
    Propose,
}
