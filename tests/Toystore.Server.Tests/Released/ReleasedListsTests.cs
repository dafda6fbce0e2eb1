using System.CommandLine;
using System.CommandLine.Completions;
using System.Text.Json;
using System.Text.Json.Nodes;
using Toystore.Cli;
using Toystore.Cli.Serve;
using Toystore.Tests.Cli;
using Toystore.Tests.Server.Http;
using Toystore.Tests.Server.Resp;
using Toystore.Tests.Storage;
using Toystore.Tests.Tidy;

namespace Toystore.Tests.Released;

/// <summary>The product takes what users type and send since a release.</summary>
public sealed class ReleasedListsTests
{
    [Fact]
    public void Verbs_and_flags_are_still_taken()
    {
        using var terminal = new TestTerminal();
        ReleasedList.Holds("command-line.txt", LinesOf(ToystoreCommandLine.Build(terminal.Open(), null), "toystore"));
    }

    [Fact]
    public async Task Environment_variables_are_still_read()
    {
        using var terminal = new TestTerminal { Environment = { [SharedOptions.NodesVariable] = BrokenNode.Nobody().Authority } };
        var environment = new EnvironmentSettings(terminal.Open().Environment);
        var serve = ToystoreCommandLine.Build(terminal.Open(), null).Subcommands.Single(verb => verb.Name == "serve");
        foreach (var flag in serve.Options.Where(flag => !flag.Hidden))
        {
            environment.Find(flag.Name[2..]);
        }

        // Some settings have no flag.
        Assert.Equal(ExitCode.Failed, await terminal.RunAsync("serve", "--data", "data", "--cluster-id", $"{Guid.NewGuid()}"));
        Assert.Equal(ExitCode.Unavailable, await terminal.RunAsync("list"));
        ReleasedList.Holds("environment.txt", terminal.VariablesRead);
    }

    [Fact]
    public async Task Each_key_of_a_cluster_file_still_means_something()
    {
        var text = Sources.Text("tests/Released/cluster.json");
        var settings = await SettingsOfAsync(text);
        Assert.StartsWith("{", settings, StringComparison.Ordinal);
        foreach (var place in (string?[])[null, "members", "policies"])
        {
            foreach (var key in ObjectAt(JsonNode.Parse(text)!, place).Select(property => property.Key))
            {
                var file = JsonNode.Parse(text)!;
                ObjectAt(file, place).Remove(key);
                var without = await SettingsOfAsync(file.ToJsonString());
                Assert.True(
                    settings != without,
                    $"'{key}' in {place ?? "a cluster's file"} changes nothing. People's files have it: go on reading it."
                );
            }
        }

        if (ReleasedList.IsRecording)
        {
            var keys = ObjectAt(JsonNode.Parse(text)!, null).Select(property => property.Key);
            Assert.Empty(ClusterFile.ScalarNames.Except(keys)); // add these to cluster.json
        }

        static JsonObject ObjectAt(JsonNode file, string? list) => (list is null ? file : file[list]![0]!).AsObject();
    }

    [Fact]
    public async Task HTTP_routes_are_still_there()
    {
        await using var door = await Door.OpenAsync();
        var document = (await door.Get("/v1/openapi.json")).Json;
        ReleasedList.Holds("http.txt", OpenApiLines.OfRoutes(document));
        ReleasedList.Holds("json.txt", OpenApiLines.OfSchemas(document));
    }

    [Fact]
    public void Redis_commands_are_still_taken() =>
        ReleasedList.Holds(
            "redis.txt",
            new RespServer().Commands.All.SelectMany(command =>
            {
                var words = Math.Abs(command.Arity) - 1;
                return ReleasedList
                    .Words(command.Name, words, command.Arity < 0 ? null : words)
                    .Concat(
                        from subcommand in command.Subcommands
                        where char.IsLetter(subcommand.Usage[0])
                        select $"{command.Name} {subcommand.Usage.Split(' ')[0].ToLowerInvariant()}"
                    );
            })
        );

    /// <summary>
    /// A verb with its words, each of its flags, and the verbs below it. A flag that must be given is part of all its lines.
    /// </summary>
    private static IEnumerable<string> LinesOf(Command command, string path)
    {
        path += string.Concat(command.Options.Where(option => option.Required).Select(option => $" {option.Name} WORD"));
        var min = command.Arguments.Sum(argument => argument.Arity.MinimumNumberOfValues);
        var max = command.Arguments.Sum(argument => argument.Arity.MaximumNumberOfValues);
        return
        [
            .. ReleasedList.Words(path, min, Bound(max)),
            .. command
                .Arguments.Take(1)
                .SelectMany(argument => argument.GetCompletions(CompletionContext.Empty))
                .Select(word => $"{path} {word.Label}"),
            .. command
                .Options.Where(option => !option.Hidden)
                .SelectMany(option => LinesOf(option, option.Recursive ? $"{path} VERB" : path)),
            .. command.Subcommands.SelectMany(verb => LinesOf(verb, $"{path} {verb.Name}")),
        ];
    }

    private static IEnumerable<string> LinesOf(Option option, string path) =>
        from name in option.Aliases.Prepend(option.Name)
        where name[0] == '-'
        from line in option.ValueType == typeof(bool)
            ? [$"{path} {name}"]
            : ReleasedList
                .Words($"{path} {name}", option.Arity.MinimumNumberOfValues, Bound(option.Arity.MaximumNumberOfValues))
                .Concat(option.GetCompletions(CompletionContext.Empty).Select(word => $"{path} {name} {word.Label}"))
        select line;

    // The parser's own "any number" is 100,000.
    private static int? Bound(int max) => max < 100 ? max : null;

    /// <summary>Settings that a node is started with by a cluster's file, in JSON; or why the file is refused.</summary>
    private static async Task<string> SettingsOfAsync(string clusterFile)
    {
        using var directory = new TemporaryDirectory();
        var file = directory["cluster.json"];
        await File.WriteAllTextAsync(file, clusterFile);
        string? started = null;
        using var terminal = new TestTerminal
        {
            StartNode = (settings, _) =>
            {
                started = JsonSerializer.Serialize(settings);
                return Task.FromResult(ExitCode.Done);
            },
        };
        await terminal.RunAsync("serve", "--config", file, "--id", "n1", "--data", "data");
        return started ?? terminal.Error;
    }
}
