using System.CommandLine;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Cli;

/// <summary>The options for single requests, which all verbs that read or write share.</summary>
internal static class RequestChoices
{
    /// <summary>Creates <c>--r</c>.</summary>
    public static Option<int?> R() => Positive("--r", "Owners that must answer a read. [default: the cluster's setting]");

    /// <summary>Creates <c>--w</c>.</summary>
    public static Option<int?> W() => Positive("--w", "Owners that must hold a write. [default: the cluster's setting]");

    /// <summary>Creates an option that takes the number of one of the cluster's databases.</summary>
    public static Option<int?> Database(string name = "--db", string description = "The database, as with SELECT in Redis. [default: 0]")
    {
        var option = new Option<int?>(name) { Description = description, HelpName = "NUMBER" };
        option.Validators.Add(result =>
        {
            if (int.TryParse(result.Tokens[0].Value, out var number) && number is < 0 or >= Databases.Count)
            {
                result.AddError($"{name} must be a number from 0 to {Databases.Count - 1}.");
            }
        });
        return option;
    }

    /// <summary>Creates <c>--sloppy</c>.</summary>
    public static Option<bool?> Sloppy() =>
        new("--sloppy")
        {
            Description =
                "false: only owners count. true: other nodes may stand in for unreachable owners (sloppy quorum). [default: true]",
            HelpName = "true|false",
            Arity = ArgumentArity.ExactlyOne,
        };

    /// <summary>Creates <c>--durability</c>.</summary>
    public static Option<string?> Durability() =>
        OneOf(
            "--durability",
            "fsync: wait for the disk. os: only for the operating system, unless the write is in the log. [default: the cluster's setting]",
            "fsync",
            "os"
        );

    /// <summary>Creates <c>--policy</c> for a write.</summary>
    public static Option<string?> WritePolicy(string description) => OneOf("--policy", description, "replace", "siblings", "lww");

    /// <summary>Creates <c>--policy</c> for a read.</summary>
    public static Option<string?> Policy(string description) => OneOf("--policy", description, "siblings", "lww");

    /// <summary>Creates an option that takes a number from 1.</summary>
    public static Option<int?> Positive(string name, string description)
    {
        var option = new Option<int?>(name) { Description = description, HelpName = "NUMBER" };
        option.Validators.Add(result =>
        {
            if (result.Tokens.Count == 1 && int.TryParse(result.Tokens[0].Value, out var number) && number < 1)
            {
                result.AddError($"{name} must be at least 1; it was {number}.");
            }
        });
        return option;
    }

    /// <summary>Creates an option that takes one of a few words.</summary>
    public static Option<string?> OneOf(string name, string description, params string[] words)
    {
        var option = new Option<string?>(name) { Description = description };
        option.AcceptOnlyFromAmong(words);
        return option;
    }

    /// <summary>Returns the durability that <see cref="Durability"/> was given; null if none.</summary>
    public static WriteDurability? ReadDurability(string? text) =>
        text switch
        {
            "fsync" => WriteDurability.Fsync,
            "os" => WriteDurability.Os,
            _ => null,
        };

    /// <summary>Returns the policy that <see cref="Policy"/> was given; null if none.</summary>
    public static ConflictPolicy? ReadPolicy(string? text) => PolicyNames.Find(text);

    /// <summary>Returns a durability as the option and the documents spell it.</summary>
    public static string Show(WriteDurability durability) => durability == WriteDurability.Fsync ? "fsync" : "os";
}
