using Toystore.Commands;

namespace Toystore.Node.Runtime;

/// <summary>The reason why a client's request was not done, as counters, metrics and spans tell it.</summary>
/// <param name="Name">The value of the tag <c>error.type</c>.</param>
/// <param name="IsFailure">True if the cluster is at fault, false if the client is.</param>
internal sealed record RequestError(string Name, bool IsFailure)
{
    public static readonly RequestError Invalid = new("invalid", IsFailure: false);
    public static readonly RequestError PreconditionFailed = new("precondition_failed", IsFailure: false);
    public static readonly RequestError Cancelled = new("cancelled", IsFailure: false);
    public static readonly RequestError Overloaded = new("overloaded", IsFailure: true);
    public static readonly RequestError Unavailable = new("unavailable", IsFailure: true);
    public static readonly RequestError DiskFull = new("disk_full", IsFailure: true);
    public static readonly RequestError ReadOnly = new("read_only", IsFailure: true);
    public static readonly RequestError Unknown = new("unknown", IsFailure: true);

    /// <summary>Returns the error of a read; null if it was done.</summary>
    public static RequestError? Of(ReadOutcome outcome) =>
        outcome switch
        {
            ReadOutcome.Found or ReadOutcome.NotFound => null,
            ReadOutcome.Overloaded => Overloaded,
            ReadOutcome.Invalid => Invalid,
            _ => Unavailable,
        };

    /// <summary>Returns the error of a listing; null if it was done.</summary>
    public static RequestError? Of(ListOutcome outcome) =>
        outcome switch
        {
            ListOutcome.Page => null,
            ListOutcome.Overloaded => Overloaded,
            ListOutcome.Invalid => Invalid,
            _ => Unavailable,
        };

    /// <summary>Returns the error of a write; null if it was done.</summary>
    public static RequestError? Of(WriteOutcome outcome) =>
        outcome switch
        {
            WriteOutcome.Done => null,
            WriteOutcome.PreconditionFailed => PreconditionFailed,
            WriteOutcome.Invalid => Invalid,
            WriteOutcome.NotDone(var reason, _) => reason switch
            {
                NotDoneReason.Unavailable => Unavailable,
                NotDoneReason.Overloaded => Overloaded,
                NotDoneReason.DiskFull => DiskFull,
                NotDoneReason.ReadOnly => ReadOnly,
                _ => Invalid,
            },
            _ => Unknown,
        };

    /// <summary>Returns the error of a command; null if it was done.</summary>
    public static RequestError? Of(Reply reply) =>
        reply is not Reply.Error error
            ? null
            : error.Cause switch
            {
                ErrorCause.Unavailable or ErrorCause.Transient => Unavailable,
                ErrorCause.Busy => Overloaded,
                ErrorCause.DiskFull => DiskFull,
                ErrorCause.ReadOnly => ReadOnly,
                ErrorCause.Unknown => Unknown,
                _ => Invalid,
            };
}
