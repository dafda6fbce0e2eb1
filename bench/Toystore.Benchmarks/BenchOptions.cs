using System.CommandLine;

namespace Toystore.Benchmarks;

/// <summary>Command-line options that several benchmarks have.</summary>
internal static class BenchOptions
{
    /// <summary>Returns an option for a number of 1 or more.</summary>
    public static Option<int> Count(string name, int usual, string description) =>
        new Option<int>(name) { Description = description, DefaultValueFactory = _ => usual }.AtLeastOne();

    /// <summary>Makes an option refuse numbers below 1.</summary>
    public static Option<T> AtLeastOne<T>(this Option<T> option)
    {
        option.Validators.Add(result =>
        {
            if (result.Tokens is [var token] && int.TryParse(token.Value, provider: null, out var count) && count < 1)
            {
                result.AddError($"{option.Name} must be at least 1.");
            }
        });
        return option;
    }

    /// <summary>Returns the option for the sizes of the clusters.</summary>
    public static Option<int[]> Sizes(params int[] usual) =>
        new("--nodes") { Description = "The size of a cluster. May be repeated.", DefaultValueFactory = _ => usual };

    /// <summary>Returns the option that chooses some loads by their names.</summary>
    public static Option<string[]> Only(params string[] names) =>
        new Option<string[]>("--only")
        {
            Description = "A load to run, instead of all. May be repeated.",
            DefaultValueFactory = _ => names,
        }.AcceptOnlyFromAmong(names);

    /// <summary>Returns the option for the build under test.</summary>
    public static Option<FileInfo> Dll() =>
        new Option<FileInfo>("--dll")
        {
            Description = "The toystore.dll under test.",
            DefaultValueFactory = static _ => new FileInfo(BenchCluster.Toystore),
        }.AcceptExistingOnly();

    /// <summary>Returns an option for the program of another server.</summary>
    public static Option<string> Server(string name, string usual) =>
        new(name) { Description = "The server's program: a path, or a name on the PATH.", DefaultValueFactory = _ => usual };

    /// <summary>Returns the option that names other builds of Toystore.</summary>
    public static Option<Build[]> Builds() =>
        new("--build")
        {
            Description = "Another build to compare with, as NAME=PATH of its toystore.dll. May be repeated.",
            DefaultValueFactory = static _ => [],
            CustomParser = static result =>
            {
                var builds = new List<Build>();
                foreach (var token in result.Tokens)
                {
                    if (token.Value.Split('=', 2) is [var name, var path] && File.Exists(path))
                    {
                        builds.Add(new Build(name, path));
                    }
                    else
                    {
                        result.AddError(
                            $"{token.Value} names no build. Write NAME=PATH, with the path of src/Toystore.Cli/bin/Release/publish/toystore.dll in another checkout."
                        );
                    }
                }

                return [.. builds];
            },
        };
}

/// <summary>A build of Toystore: its name in the results, and the path of its <c>toystore.dll</c>.</summary>
internal sealed record Build(string Name, string Path);
