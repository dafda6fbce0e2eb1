using Toystore.Core;

namespace Toystore;

/// <summary>
/// Thrown by the convenience methods of <see cref="ToystoreExtensions"/> for failures that <see cref="IToystore"/> itself returns as
/// outcomes. The message is for people; code should test <see cref="Reason"/> and <see cref="MayBeDone"/>.
/// </summary>
public sealed class ToystoreException : Exception
{
    /// <summary>The beginning of the error for a work queue that has no capacity for another job.</summary>
    internal const string QueueIsFull = "The queue is full";

    private const string IsOverloaded = "The cluster is overloaded. Try again in a moment.";

    /// <summary>Creates an exception with a message.</summary>
    public ToystoreException(string message, bool mayBeDone = false, Exception? innerException = null)
        : base(message, innerException)
    {
        MayBeDone = mayBeDone;
        Reason = mayBeDone ? ToystoreError.OutcomeUnknown : ToystoreError.Invalid;
    }

    /// <summary>The reason why the call failed.</summary>
    public ToystoreError Reason { get; init; }

    /// <summary>The key for which the call failed; null for a listing, a watch or a channel.</summary>
    public Key? Key { get; init; }

    /// <summary>The bytes of the value, element or message that could not be deserialized; empty for other failures.</summary>
    public ReadOnlyMemory<byte> UnreadableBytes { get; init; }

    /// <summary>True if a write may have been stored, or may still be. False if nothing was written, and nothing will be.</summary>
    public bool MayBeDone { get; }

    /// <summary>True if a watch has ended because its node is starting or stopping, so that another node may resume it.</summary>
    internal bool IsTransient
    {
        get => Reason == ToystoreError.Unavailable;
        init
        {
            if (value)
            {
                Reason = ToystoreError.Unavailable;
            }
        }
    }

    // The detail of a refusal comes from the code that knows the cause, and includes any advice. So none is added here.
    internal static ToystoreException Of(Key key, ReadOutcome outcome)
    {
        var (reason, detail) = outcome switch
        {
            ReadOutcome.Unavailable unavailable => (ToystoreError.Unavailable, unavailable.Explanation),
            ReadOutcome.Overloaded => (ToystoreError.Overloaded, IsOverloaded),
            ReadOutcome.Invalid invalid => (ReasonOf(invalid.IsDenied, invalid.IsCollection), invalid.Problem),
            _ => throw new InvalidOperationException($"No failure: {outcome}."),
        };
        return NotRead(key, reason, detail);
    }

    internal static ToystoreException Of(Key key, ElementReadOutcome outcome) =>
        outcome is ElementReadOutcome.Invalid invalid
            ? NotRead(key, ReasonOf(invalid.IsDenied, invalid.IsWrongType), invalid.Problem)
            : Of(key, outcome.AsFailure());

    internal static ToystoreException Of(Key key, WriteOutcome outcome)
    {
        if (outcome is WriteOutcome.Unknown unknown)
        {
            return new(
                $"It is not known yet whether {key} was written: {unknown.Detail.TrimEnd('.')}. Read it, or write it again.",
                mayBeDone: true
            )
            {
                Key = key,
            };
        }

        var (reason, detail) = outcome switch
        {
            WriteOutcome.NotDone refused => (ReasonOf(refused.Reason), refused.Detail),
            WriteOutcome.PreconditionFailed => (ToystoreError.Conflict, "Another client wrote it in the meantime."),
            WriteOutcome.Invalid invalid => (ReasonOf(invalid.IsDenied, invalid.IsCollection), invalid.Problem),
            _ => throw new InvalidOperationException($"No failure: {outcome}."),
        };
        return new($"{key} was not written. {detail}") { Reason = reason, Key = key };
    }

    internal static ToystoreException Of(ListOutcome outcome)
    {
        var (reason, detail) = outcome switch
        {
            ListOutcome.Unavailable unavailable => (ToystoreError.Unavailable, unavailable.Detail),
            ListOutcome.Overloaded => (ToystoreError.Overloaded, IsOverloaded),
            ListOutcome.Invalid invalid => (ReasonOf(invalid.IsDenied, isWrongType: false), invalid.Problem),
            _ => throw new InvalidOperationException($"No failure: {outcome}."),
        };
        return new($"The keys could not be listed. {detail}") { Reason = reason };
    }

    internal static ToystoreException Of(Key key, CommandOutcome outcome) => Of($"The operation on {key}", key, outcome);

    /// <summary>Returns the exception for a failed command. <paramref name="operation"/> is the subject of the first sentence.</summary>
    internal static ToystoreException Of(string operation, Key? key, CommandOutcome outcome)
    {
        if (outcome is CommandOutcome.Unknown unknown)
        {
            return new($"{operation} was not confirmed. {unknown.Detail.TrimEnd('.')}. Repeating it may apply it twice.", mayBeDone: true)
            {
                Key = key,
            };
        }

        var (reason, detail) = outcome switch
        {
            CommandOutcome.NotDone refused => (ReasonOf(refused.Reason), refused.Detail),
            CommandOutcome.Invalid { IsWrongType: true } => (
                ToystoreError.WrongType,
                "The key holds another type. Use another key, or delete this one."
            ),
            CommandOutcome.Invalid(var problem) when problem.StartsWith(QueueIsFull, StringComparison.Ordinal) => (
                ToystoreError.QueueFull,
                problem
            ),
            CommandOutcome.Invalid invalid => (ReasonOf(invalid.IsDenied, isWrongType: false), invalid.Problem),
            _ => throw new InvalidOperationException($"No failure: {outcome}."),
        };
        return new($"{operation} failed. {detail}") { Reason = reason, Key = key };
    }

    private static ToystoreException NotRead(Key key, ToystoreError reason, string detail) =>
        new($"{key} could not be read. {detail}") { Reason = reason, Key = key };

    private static ToystoreError ReasonOf(HiddenFlag isDenied, bool isWrongType) =>
        isDenied.Value ? ToystoreError.AccessDenied
        : isWrongType ? ToystoreError.WrongType
        : ToystoreError.Invalid;

    private static ToystoreError ReasonOf(NotDoneReason reason) =>
        reason switch
        {
            NotDoneReason.Unavailable => ToystoreError.Unavailable,
            NotDoneReason.Overloaded => ToystoreError.Overloaded,
            NotDoneReason.DiskFull => ToystoreError.DiskFull,
            NotDoneReason.ReadOnly => ToystoreError.ReadOnly,
            NotDoneReason.TooManySiblings => ToystoreError.TooManySiblings,
            NotDoneReason.TooLarge => ToystoreError.TooLarge,
            NotDoneReason.NotANumber => ToystoreError.WrongType,
            NotDoneReason.OutOfRange => ToystoreError.Invalid,
            _ => throw new InvalidOperationException($"Unknown reason: {reason}."),
        };
}
