using System.Text.RegularExpressions;

namespace Toystore.Commands;

/// <summary>
/// The errors for something that exceeds a limit. Redis clients get them as <c>ERR</c>, so they have no <see cref="ErrorCause"/>, and carry
/// a <see cref="SizeExcess"/> instead.
/// </summary>
internal static partial class SizeErrors
{
    /// <summary>Returns the error for a sentence that names a limit. <see cref="FromText"/> must recognize the sentence.</summary>
    public static Reply.Error Of(string limit) => new($"ERR {limit}") { Excess = new SizeExcess(limit) };

    /// <summary>Returns the error for a text that has come out of a script, where errors are nothing but text.</summary>
    public static Reply.Error FromText(string text)
    {
        if (Pattern().Match(text) is not { Success: true } match)
        {
            return new Reply.Error(text);
        }

        var excess = match.Groups["value"].Success ? SizeExcess.OfValue : new SizeExcess(match.Groups["limit"].Value);
        return new Reply.Error(text) { Excess = excess with { Place = match.Groups["command"].Value } };
    }

    /// <summary>Returns the outcome of an error that is about a size, with the limit that was passed; null for any other reply.</summary>
    public static CommandOutcome.NotDone? OutcomeOf(Reply reply, long valueBytesMax)
    {
        if (reply is not Reply.Error { Excess: { } excess })
        {
            return null;
        }

        var limit = excess.Limit
            ?? FormattableString.Invariant($"A value, or an element with its name, has at most {valueBytesMax} bytes.");
        return new CommandOutcome.NotDone(NotDoneReason.TooLarge, limit + excess.Place);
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

/// <summary>The limit that a request has exceeded.</summary>
/// <param name="Limit">The sentence that names it; null for the size of a value, which each cluster sets.</param>
/// <param name="Place">The words that name the command of a transaction; empty for any other request.</param>
internal sealed record SizeExcess(string? Limit, string Place = "")
{
    /// <summary>The excess of a value that is too long.</summary>
    public static readonly SizeExcess OfValue = new(Limit: null);
}
