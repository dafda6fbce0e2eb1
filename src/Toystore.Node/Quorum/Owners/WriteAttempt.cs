using System.Diagnostics.CodeAnalysis;

namespace Toystore.Node.Quorum;

/// <summary>The result of one attempt at a write: its outcome, or <see cref="StartAgain"/>, which no client ever sees.</summary>
internal readonly record struct WriteAttempt
{
    private WriteAttempt(WriteOutcome outcome) => Outcome = outcome;

    /// <summary>
    /// Nothing was stored, because the slot's owners, the local prefixes or a record that was read have changed. The caller makes another
    /// attempt with what it knows now, if there is time.
    /// </summary>
    public static WriteAttempt StartAgain => default;

    /// <summary>The outcome, unless the write <see cref="StartsAgain"/>.</summary>
    public WriteOutcome? Outcome { get; }

    /// <summary>True for <see cref="StartAgain"/>.</summary>
    [MemberNotNullWhen(false, nameof(Outcome))]
    public bool StartsAgain => Outcome is null;

    /// <summary>Returns the attempt that has ended with an outcome.</summary>
    public static implicit operator WriteAttempt(WriteOutcome outcome) => new(outcome);
}
