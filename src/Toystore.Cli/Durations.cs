using System.CommandLine;
using System.CommandLine.Parsing;
using Toystore.Settings;

namespace Toystore.Cli;

/// <summary>Options that take a duration, in the form of <see cref="DurationText"/>.</summary>
internal static class Durations
{
    /// <summary>Creates an option that takes a duration.</summary>
    public static Option<Duration?> Option(string name, string description, TimeSpan? byDefault = null)
    {
        var option = new Option<Duration?>(name)
        {
            Description = description,
            HelpName = "DURATION",
            CustomParser = Parse,
        };
        if (byDefault is { } given)
        {
            option.DefaultValueFactory = _ => new Duration(given);
        }

        return option;
    }

    private static Duration? Parse(ArgumentResult result)
    {
        if (DurationText.TryParse(result.Tokens.Count == 1 ? result.Tokens[0].Value : null, out var duration))
        {
            return new Duration(duration);
        }

        result.AddError($"'{string.Join(' ', result.Tokens)}' is not a duration: write it like 250ms, 2s, 5m, 24h or 7d.");
        return null;
    }
}

/// <summary>The value of a duration option. The help prints it as it is written on the command line.</summary>
internal readonly record struct Duration(TimeSpan Time)
{
    public static implicit operator TimeSpan(Duration duration) => duration.Time;

    public override string ToString() => DurationText.Write(Time);
}
