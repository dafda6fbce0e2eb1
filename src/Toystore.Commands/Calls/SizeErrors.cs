using System.Text.RegularExpressions;

namespace Toystore.Commands;

/// <summary>
/// Recognizes the errors for something that exceeds a limit. It goes by their text, because Redis clients get most of them as <c>ERR</c>,
/// and an error that has passed through a script or come from another node has nothing else.
/// </summary>
internal static partial class SizeErrors
{
    /// <summary>Returns the outcome of an error that is about a size, with the limit that was passed; null for any other reply.</summary>
    public static CommandOutcome.NotDone? OutcomeOf(Reply reply, long valueBytesMax)
    {
        if (reply is not Reply.Error { Cause: null } error || Pattern().Match(error.Text) is not { Success: true } match)
        {
            return null;
        }

        var detail = match.Groups["value"].Success
            ? FormattableString.Invariant($"A value, or an element with its name, has at most {valueBytesMax} bytes.")
            : match.Groups["limit"].Value;
        return new CommandOutcome.NotDone(NotDoneReason.TooLarge, detail + match.Groups["command"].Value);
    }

    [GeneratedRegex(
        """
            ^(ERR\ |OOM\ )+
            ( (?<value>string\ exceeds\ maximum\ allowed\ size\ \(proto-max-bulk-len\))
            | (?<limit>( A\ collection\ has\ to\ fit\ into
                       | A\ command(,|\ or)\ a\ transaction\ (or\ a\ script\ may\ use|can\ have)\ at\ most
                       | The\ (reply\ exceeds|result\ would\ take\ more\ than|script\ has\ used\ more\ than)
                       )\ \d.*?)
            )
            (\ script:\ \w{40},\ on\ \S+)? (?<command>\ \(in\ .*\))? $
            """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.ExplicitCapture
    )]
    private static partial Regex Pattern();
}
