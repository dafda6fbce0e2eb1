using System.CommandLine;
using Toystore.Queues;

namespace Toystore.Cli.Moving;

/// <summary>The option <c>--queues</c> of restores and imports.</summary>
internal static class QueuesOption
{
    private static readonly Dictionary<string, QueueFate> Fates = new(StringComparer.Ordinal)
    {
        ["skip"] = QueueFate.Skip,
        ["replace"] = QueueFate.Replace,
        ["merge"] = QueueFate.Merge,
    };

    /// <summary>Creates the option.</summary>
    public static Option<string?> Create() =>
        RequestChoices.OneOf(
            "--queues",
            "For work queues that the cluster has too: leave them, replace them, or add the jobs that they lack. [default: stop before writing]",
            [.. Fates.Keys]
        );

    /// <summary>Returns the fate that the option was given; null if none.</summary>
    public static QueueFate? Read(string? word) => word is null ? null : Fates[word];

    /// <summary>Returns the word for a fate.</summary>
    public static string WordOf(QueueFate fate) => Fates.First(each => each.Value == fate).Key;
}
