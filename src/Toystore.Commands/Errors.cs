using System.Globalization;
using System.Text;
using Toystore.Core;

namespace Toystore.Commands;

/// <summary>Error replies, in the words of Redis where Redis has the same error.</summary>
internal static class Errors
{
    public static readonly Reply Syntax = new Reply.Error("ERR syntax error");
    public static readonly Reply LongChannel = new Reply.Error("ERR The name or pattern of a channel has at most 4096 bytes");
    public static readonly Reply NotAnInteger = new Reply.Error("ERR value is not an integer or out of range");
    public static readonly Reply NotAFloat = new Reply.Error("ERR value is not a valid float");
    public static readonly Reply Overflow = new Reply.Error("ERR increment or decrement would overflow");
    public static readonly Reply NotFinite = new Reply.Error("ERR increment would produce NaN or Infinity");
    public static readonly Reply NoSuchKey = new Reply.Error("ERR no such key");
    public static readonly Reply TooLong = new Reply.Error("ERR string exceeds maximum allowed size (proto-max-bulk-len)")
    {
        Excess = SizeExcess.OfValue,
    };
    public static readonly Reply OffsetOutOfRange = new Reply.Error("ERR offset is out of range");
    public static readonly Reply Stranger = new Reply.Error("NOAUTH Authentication required.");
    public static readonly Reply WrongType = Of(ErrorCause.WrongType, "Operation against a key holding the wrong kind of value");
    public static readonly Reply CrossSlot = new Reply.Error("CROSSSLOT Keys in request don't hash to the same slot");
    public static readonly Reply NotPositive = new Reply.Error("ERR value is out of range, must be positive");
    public static readonly Reply ReservedKey = new Reply.Error($"ERR {ElementKeys.Reserved}");
    public static readonly Reply BadKey = new Reply.Error("ERR a key of Toystore has 1 to 4096 bytes");
    public static readonly Reply NotForScripts = new Reply.Error("ERR This Redis command is not allowed from script");
    public static readonly Reply ArityInScript = new Reply.Error("ERR Wrong number of args calling Redis command from script");
    public static readonly Reply Overloaded = Of(ErrorCause.Busy, "The node is overloaded; try again in a moment.");

    public static Reply Listening(string command) =>
        new Reply.Error(
            $"ERR Can't execute '{command}': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context"
        );

    public static Reply Arity(string command) =>
        new Reply.Error($"ERR wrong number of arguments for '{command.ToLowerInvariant()}' command");

    public static Reply ExpireTime(string command) => new Reply.Error($"ERR invalid expire time in '{command.ToLowerInvariant()}' command");

    /// <summary>Returns the error for a command that needs global keys, and has one with a local prefix.</summary>
    public static Reply.Error LocalKey(string prefix) => new($"ERR {LocalKeyRefusal.For(prefix)}");

    public static Reply Subcommand(string command, string subcommand) =>
        new Reply.Error($"ERR unknown subcommand '{Shown(subcommand)}'. Try {command} HELP.");

    /// <summary>Returns an error with a cause. Decide by <see cref="Reply.Error.Cause"/>, never by the text.</summary>
    public static Reply.Error Of(ErrorCause cause, string detail) => new($"{WordOf(cause)} {detail}") { Cause = cause };

    /// <summary>Returns the word with which the Redis protocol reports a cause.</summary>
    public static string WordOf(ErrorCause cause) =>
        cause switch
        {
            ErrorCause.Unavailable => "CLUSTERDOWN",
            ErrorCause.Busy or ErrorCause.Transient => "TRYAGAIN",
            ErrorCause.DiskFull or ErrorCause.TooLarge => "OOM",
            ErrorCause.ReadOnly => "READONLY",
            ErrorCause.Unknown => "UNKNOWN",
            ErrorCause.TooManySiblings => "ERR",
            ErrorCause.WrongType => "WRONGTYPE",
            _ => throw new ArgumentOutOfRangeException(nameof(cause)),
        };

    /// <summary>Returns the error for a read that failed.</summary>
    public static Reply Of(ReadOutcome outcome) =>
        outcome switch
        {
            ReadOutcome.Unavailable unavailable => OfUnavailable(unavailable.IsTransient, unavailable.Detail),
            ReadOutcome.Overloaded => Overloaded,
            ReadOutcome.Invalid { IsCollection: true } => WrongType,
            ReadOutcome.Invalid invalid => new Reply.Error($"ERR {invalid.Problem}"),
            _ => throw new InvalidOperationException($"{outcome.GetType()} is no problem."),
        };

    /// <summary>Returns the error for a listing that failed.</summary>
    public static Reply Of(ListOutcome outcome) =>
        outcome switch
        {
            ListOutcome.Unavailable unavailable => OfUnavailable(unavailable.IsTransient, unavailable.Detail),
            ListOutcome.Overloaded => Overloaded,
            ListOutcome.Invalid invalid => new Reply.Error($"ERR {invalid.Problem}"),
            _ => throw new InvalidOperationException($"{outcome.GetType()} is no problem."),
        };

    /// <summary>Returns the error for a write that was not done, or may not have been.</summary>
    public static Reply Of(WriteOutcome outcome, Update? update = null) =>
        outcome switch
        {
            WriteOutcome.NotDone(var reason, var detail) refused => reason switch
            {
                NotDoneReason.Unavailable => OfUnavailable(refused.IsTransient, detail),
                NotDoneReason.Overloaded => Of(ErrorCause.Busy, detail),
                NotDoneReason.DiskFull => Of(ErrorCause.DiskFull, detail),
                NotDoneReason.ReadOnly => Of(ErrorCause.ReadOnly, detail),
                NotDoneReason.TooManySiblings => Of(ErrorCause.TooManySiblings, detail),
                NotDoneReason.TooLarge => TooLong,
                NotDoneReason.NotANumber => update is Update.AddFraction ? NotAFloat : NotAnInteger,
                NotDoneReason.OutOfRange => update is Update.AddFraction ? NotFinite : Overflow,
                _ => throw new InvalidOperationException($"{reason} is no known reason."),
            },
            WriteOutcome.Unknown { Detail: var detail } => MaybeDone(detail),
            WriteOutcome.Invalid { IsCollection: true } => WrongType,
            WriteOutcome.Invalid { Problem: var problem } => new Reply.Error($"ERR {problem}"),
            _ => throw new InvalidOperationException($"{outcome.GetType()} is no problem."),
        };

    /// <summary>Returns the error for a write whose outcome is unknown.</summary>
    public static Reply MaybeDone(string detail) => Of(ErrorCause.Unknown, $"It may or may not have been done. {detail}");

    /// <summary>True for the error of a write whose outcome is unknown.</summary>
    public static bool IsUnknown(Reply reply) => reply is Reply.Error { Cause: ErrorCause.Unknown };

    /// <summary>True for the error of a request that got no quorum, for now or for longer. Nothing is known about its keys.</summary>
    public static bool IsUnavailable(Reply? reply) => reply is Reply.Error { Cause: ErrorCause.Unavailable or ErrorCause.Transient };

    /// <summary>
    /// Returns the error for several writes: null if all were done, otherwise the first problem. The error also says if other writes were
    /// done, or may have been. A delete that has counted no key has done nothing.
    /// </summary>
    public static Reply? OfSeveral(IReadOnlyList<Reply> replies) =>
        replies.FirstOrDefault(reply => reply is Reply.Error) switch
        {
            Reply.Error(var problem) when replies.Any(reply => reply is not (Reply.Error or Reply.Integer(0))) => Of(
                ErrorCause.Unknown,
                $"Some keys were written and some were not: {problem}"
            ),
            var problem => replies.FirstOrDefault(IsUnknown) ?? problem,
        };

    /// <summary>Returns the error for an unknown command, with the beginning of its arguments.</summary>
    public static Reply Unknown(Words request)
    {
        var text = new StringBuilder();
        for (var i = 1; i < request.Count && text.Length < 128; i++)
        {
            text.Append(CultureInfo.InvariantCulture, $"'{Shown(request.Text(i), 128 - text.Length)}' ");
        }

        var arguments = request.Count > 1 ? $", with args beginning with: {text}" : "";
        return new Reply.Error($"ERR unknown command '{Shown(request.Text(0))}'{arguments}");
    }

    /// <summary>Returns text on a single line, up to its first zero character.</summary>
    public static string Shown(string text, int most = 128) =>
        text[..Math.Min(most, text.IndexOf('\0', StringComparison.Ordinal) is >= 0 and var end ? end : text.Length)]
            .Replace('\r', ' ')
            .Replace('\n', ' ');

    private static Reply.Error OfUnavailable(bool isTransient, string detail) =>
        Of(isTransient ? ErrorCause.Transient : ErrorCause.Unavailable, detail);
}

/// <summary>
/// The end of a command with an error reply; all that it has changed is undone. Only a client's mistake leads here, and commands would be
/// twice as long if each argument and each key returned its problem.
/// </summary>
internal sealed class CommandException(Reply reply) : Exception((reply as Reply.Error)?.Text)
{
    /// <summary>Creates the end with an error of this text, which begins with a word in capitals.</summary>
    public CommandException(string error)
        : this(new Reply.Error(error)) { }

    /// <summary>The reply of the command.</summary>
    public Reply Reply => reply;
}
