using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Docs;

/// <summary>The commands in the README and the reference do what they say.</summary>
[Collection(StandardPorts)]
public sealed class ReadmeTests : RealProcessTests
{
    /// <summary>The collection of the tests whose cluster has the ports that the documentation names.</summary>
    public const string StandardPorts = nameof(StandardPorts);

    private const char Mark = '\x01';
    private const string AsAtTerminal = "exec 2>&1 </dev/null\nredis-cli() { command redis-cli --no-raw \"$@\"; }\n";

    [Fact]
    public async Task The_commands_of_the_pages_print_what_they_say()
    {
        Machine.RequireProgram("curl");
        Machine.RequireProgram("redis-cli");
        var commands = new List<ReadmeCommand>();
        var pages = new List<string>();
        string[] first = ["README.md", Path.Combine("docs", "getting-started", "tour.md")]; // the tour goes on where the README ends
        foreach (var page in first.Union(Dotnet.Pages().Where(static page => Path.GetDirectoryName(page) != Path.Combine("docs", "guide"))))
        {
            var read = ReadmeCommand.Read(await File.ReadAllLinesAsync(Path.Combine(Dotnet.Repository, page), Cancel));
            Assert.True(read.Count > 0 || !first.Contains(page), $"{page} has no ```console block with a command that is tested.");
            commands.AddRange(read);
            pages.AddRange(Enumerable.Repeat(page, read.Count));
        }

        var taken = (from door in (int[])[7100, 8100, 9100] from node in Enumerable.Range(1, 5) select door + node)
            .Where(port => !FreePorts.IsFree(port))
            .ToList();
        Assert.True(
            taken.Count == 0,
            $"The README's commands need a cluster at its standard ports, and something has these already: {string.Join(", ", taken)}."
        );

        var run = Keep(
            RunningProcess.Start(
                Path.Combine(Dotnet.Repository, "run"),
                ["--data", Path.Combine(Root, "data")],
                directory: Dotnet.Repository
            )
        );
        await Polling.UntilAsync(
            "./run has started its nodes",
            () => run.Text.Contains("Ctrl-C stops", StringComparison.Ordinal) || !run.IsRunning,
            Cancel
        );
        Assert.True(run.IsRunning, "./run has ended.");

        var printed = await ShellAsync(commands, Path.Combine(Root, "data"));
        for (var i = 0; i < commands.Count; i++)
        {
            // ./run itself is what this test has started.
            var shown =
                commands[i].Command.Split(' ')[0] == "./run" ? run.Text
                : i < printed.Count ? printed[i]
                : "(the shell ended before it)";
            Assert.True(
                commands[i].Fits(shown),
                $"{pages[i]}:{commands[i].Line}: $ {commands[i].Command}\nprints:\n{shown}\nwhere the page says:\n{commands[i].Expected}"
            );
        }

        run.Interrupt();
        (await run.EndAsync(Cancel)).Expect(0);
    }

    [Fact]
    public async Task The_curl_examples_in_the_HTTP_guide_work()
    {
        Machine.RequireProgram("curl");
        var cluster = await StartClusterAsync(new ClusterShape(2) { Durability = "os" });
        var blocks = (await File.ReadAllTextAsync(Path.Combine(Dotnet.Repository, "docs", "http.md"), Cancel))
            .Split("```sh\n")
            .Skip(1)
            .Select(static block => block.Split("```")[0]);
        var script =
            "curl() { command curl \"$@\" -s -w '%{stderr}%{http_code} %{method} %{url}\\n'; }\n"
            + string.Concat(blocks).Replace("127.0.0.1:8101", cluster[1].HttpAddress, StringComparison.Ordinal);
        var answers = (await Keep(RunningProcess.Start("/bin/bash", ["-c", script])).EndAsync(Cancel)).Error.Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries
        );

        // The page reads the cart before it has written it.
        Assert.InRange(answers.Length, 15, 100);
        Assert.All(answers, static answer => Assert.Matches("^(20[04] |404 GET .*/v1/keys/cart$)", answer));
    }

    [Fact]
    public void Commands_and_their_outputs_are_found()
    {
        var commands = ReadmeCommand.Read([
            "# Title",
            "```console",
            "$ one",
            "a ... c",
            "",
            "d",
            "$ two \\",
            "  more",
            "```",
            "```sh",
            "$ no",
            "```",
            "<!-- not tested: it takes a day -->",
            "```console",
            "$ neither",
            "```",
            "",
            "```console",
            "$ three",
            "```",
        ]);

        Assert.Equal(
            [(3, "one", "a ... c\n\nd"), (7, "two \\\n  more", ""), (19, "three", "")],
            commands.Select(command => (command.Line, command.Command, command.Expected))
        );
        Assert.True(commands[0].Fits("\x1b[31ma b\nb c\x1b[0m\n\nd  \n"));
        Assert.False(commands[0].Fits("a b\nb c\n\nd e\n"));
        Assert.True(commands[2].Fits("\n"));
        Assert.False(commands[2].Fits("something\n"));
    }

    /// <summary>
    /// Runs them in one shell, in the repository, and gives what each has printed, errors included. A local cluster they name without
    /// saying which is the one in <paramref name="data"/>.
    /// </summary>
    private async Task<IReadOnlyList<string>> ShellAsync(List<ReadmeCommand> commands, string data)
    {
        var script = Path.Combine(Root, "commands.sh");
        var lines = commands.Select(command =>
            command.Command.Split(' ')[0] == "./run"
                ? $"printf '\\{(int)Mark:000}'"
                : $"{WithData(command.Command, data)}\nprintf '\\{(int)Mark:000}'"
        );
        await File.WriteAllTextAsync(script, AsAtTerminal + string.Join('\n', lines) + "\n", Cancel);
        var shell = Keep(RunningProcess.Start("/bin/bash", [script], directory: Dotnet.Repository));
        return (await shell.EndAsync(Cancel)).Output.Split(Mark);
    }

    private static string WithData(string command, string data)
    {
        var verb = command.IndexOf(" dev ", StringComparison.Ordinal);
        return verb >= 0 && !command.Contains("--data", StringComparison.Ordinal)
            ? command.Insert(verb + " dev".Length, $" --data '{data}'")
            : command;
    }
}
