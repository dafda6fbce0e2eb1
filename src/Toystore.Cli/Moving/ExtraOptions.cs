using System.CommandLine;

namespace Toystore.Cli.Moving;

/// <summary><c>--keep-extra</c> and <c>--delete-extra</c>, which decide on what the target of a move has, and its source lacks.</summary>
/// <param name="extra">The words for those keys or files.</param>
internal sealed class ExtraOptions(string extra)
{
    public Option<bool> Keep { get; } = new("--keep-extra") { Description = $"Keep {extra}. [default: stop before writing]" };

    public Option<bool> Delete { get; } = new("--delete-extra") { Description = $"Delete {extra}." };

    /// <summary>Returns the choice.</summary>
    /// <exception cref="UsageException">Both options are given.</exception>
    public ExtraFate Read(ParseResult parsed) =>
        (parsed.GetValue(Keep), parsed.GetValue(Delete)) switch
        {
            (true, true) => throw new UsageException("Choose one of --keep-extra and --delete-extra."),
            (true, _) => ExtraFate.Keep,
            (_, true) => ExtraFate.Delete,
            _ => ExtraFate.Refuse,
        };
}

/// <summary>The fate of what the target of a move has, and its source lacks.</summary>
internal enum ExtraFate
{
    /// <summary>The move stops before it writes.</summary>
    Refuse,

    /// <summary>The move leaves it alone.</summary>
    Keep,

    /// <summary>The move deletes it first.</summary>
    Delete,
}
