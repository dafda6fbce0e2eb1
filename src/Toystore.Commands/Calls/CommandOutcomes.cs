using System.Text;
using System.Text.Unicode;
using Toystore.Core;

namespace Toystore.Commands;

/// <summary>Translates replies into the outcomes of <see cref="IToystore"/>.</summary>
internal static class CommandOutcomes
{
    private const int NestingMax = 32; // JSON parsers commonly stop at 64

    /// <summary>Returns the outcome for a reply.</summary>
    public static CommandOutcome Of(Reply reply) =>
        reply is Reply.Error error ? CommandOutcome.OfFailure(FailureOf(error)) : ItemOf(reply, 0);

    /// <summary>Returns the outcome of a write that has failed. An error without a cause is the command's own: nothing was done.</summary>
    public static ElementWriteOutcome FailureOf(Reply.Error error) =>
        error.Cause switch
        {
            // An error that has passed through a script has only its text.
            null or ErrorCause.WrongType => new ElementWriteOutcome.Invalid(Decoded(error.Detail))
            {
                IsWrongType = error.Text.StartsWith("WRONGTYPE ", StringComparison.Ordinal),
                IsDenied = new(error.Text.StartsWith(Denial.InScript, StringComparison.Ordinal)),
            },
            ErrorCause.Unavailable or ErrorCause.Transient => new ElementWriteOutcome.NotDone(NotDoneReason.Unavailable, error.Detail),
            ErrorCause.Busy => new ElementWriteOutcome.NotDone(NotDoneReason.Overloaded, error.Detail),
            ErrorCause.ReadOnly => new ElementWriteOutcome.NotDone(NotDoneReason.ReadOnly, error.Detail),
            ErrorCause.DiskFull => new ElementWriteOutcome.NotDone(NotDoneReason.DiskFull, error.Detail),
            ErrorCause.TooLarge => new ElementWriteOutcome.NotDone(NotDoneReason.TooLarge, error.Detail),
            ErrorCause.TooManySiblings => new ElementWriteOutcome.NotDone(NotDoneReason.TooManySiblings, error.Detail),
            _ => new ElementWriteOutcome.Unknown(error.Detail),
        };

    private static CommandOutcome ItemOf(Reply reply, int nesting) =>
        reply switch
        {
            Reply.Integer(var number) => new CommandOutcome.Number(number),
            Reply.Boolean(var isTrue) => new CommandOutcome.Number(isTrue ? 1 : 0),
            Reply.Bulk(var bytes) => new CommandOutcome.Text(bytes),
            Reply.Simple(var text) => Of(Reply.Of(Decoded(text))),
            Reply.Verbatim(var text) => Of(Reply.Of(text)),
            Reply.Double(var number) => Of(Reply.Of(Doubles.Shortest(number))),
            Reply.Null or Reply.NullArray => new CommandOutcome.Nothing(),
            Reply.Array(var items) => Many(items, nesting),
            Reply.Set(var items) => Many(items, nesting),
            Reply.Map(var items) => Many(items, nesting),
            Reply.Pairs(var items) => Many(items, nesting),
            Reply.Either(var inVersion2, _) => ItemOf(inVersion2, nesting),
            Reply.Error(var text) => new CommandOutcome.Invalid(Decoded(text)),
            _ => throw new InvariantException($"{reply} is not the reply to a command"),
        };

    private static CommandOutcome Many(IReadOnlyList<Reply> items, int nesting) =>
        nesting < NestingMax
            ? new CommandOutcome.Many([.. items.Select(item => ItemOf(item, nesting + 1))])
            : new CommandOutcome.Invalid($"ERR The reply is nested more than {NestingMax} levels deep. Return it with cjson.encode.");

    // Errors quote keys and scripts as Latin-1, so that a Redis client gets its own bytes back. Those are usually UTF-8.
    private static string Decoded(string text)
    {
        if (Ascii.IsValid(text) || text.AsSpan().ContainsAnyExceptInRange('\0', '\u00FF'))
        {
            return text;
        }

        var bytes = Encoding.Latin1.GetBytes(text);
        return Utf8.IsValid(bytes) ? Encoding.UTF8.GetString(bytes) : text;
    }
}
