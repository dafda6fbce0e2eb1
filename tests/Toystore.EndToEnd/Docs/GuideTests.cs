using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Docs;

/// <summary>
/// Follows the guide from page to page, as its reader does. A <c>csharp</c> block becomes the program that <c>dotnet run</c> starts, and a
/// <c>json</c> block its settings. A web application runs until the next such block.
/// </summary>
[Collection(ReadmeTests.StandardPorts)]
public sealed partial class GuideTests : RealProcessTests
{
    private const string Started = "Application started";
    private const string NewerLibrary = "CS1701"; // the SDK suppresses it too

    // Those of `dotnet new web`.
    private const string ImplicitUsings = """
        System System.Collections.Generic System.IO System.Linq System.Net.Http System.Net.Http.Json System.Threading System.Threading.Tasks
        Microsoft.AspNetCore.Builder Microsoft.AspNetCore.Hosting Microsoft.AspNetCore.Http Microsoft.AspNetCore.Routing
        Microsoft.Extensions.Configuration Microsoft.Extensions.DependencyInjection Microsoft.Extensions.Hosting Microsoft.Extensions.Logging
        """;

    // The programs use the libraries of these tests.
    private const string Shell = """
        exec 2>&1 </dev/null
        redis-cli() { command redis-cli --no-raw "$@"; }
        toystore() { exec "$HOST" "$TOYSTORE" "$@"; }
        dotnet() {
          shift
          case ${1:-} in -- | --no-build) shift ;; esac
          exec "$HOST" exec --depsfile "$TESTS.deps.json" --runtimeconfig "$TESTS.runtimeconfig.json" Program.dll "$@"
        }
        """;

    private static readonly string Guide = Path.Combine(Dotnet.Repository, "docs", "guide");
    private static readonly TimeSpan JobsMayTake = TimeSpan.FromSeconds(60);

    private readonly List<RunningProcess> _applications = [];

    [Fact]
    public async Task The_examples_print_what_the_guide_says()
    {
        Machine.RequireProgram("curl");
        Machine.RequireProgram("redis-cli");
        var dev = Start("toystore dev");
        await UntilPrintedAsync(dev, "Ctrl-C stops");

        List<string> read = [];
        for (var page = "first-steps.md"; page.Length > 0; page = Next().Match(TextOf(page)).Groups[1].Value)
        {
            await FollowAsync(page);
            await StopApplicationsAsync();
            read.Add(page);
        }

        Assert.Equal(Directory.EnumerateFiles(Guide).Select(Path.GetFileName).Order(), read.Order());
        dev.Interrupt();
        (await dev.EndAsync(Cancel)).Expect(0);
    }

    private static string TextOf(string page) => File.ReadAllText(Path.Combine(Guide, page));

    private static async Task UntilPrintedAsync(RunningProcess process, string text)
    {
        await Polling.UntilAsync(text, () => process.Text.Contains(text, StringComparison.Ordinal) || !process.IsRunning, Cancel);
        Assert.True(process.IsRunning, $"It has ended, and printed:\n{process.Text}");
    }

    private async Task FollowAsync(string page)
    {
        foreach (Match block in Block().Matches(TextOf(page)))
        {
            var text = block.Groups[2].Value;
            switch (block.Groups[1].Value)
            {
                case "csharp":
                    await StopApplicationsAsync();
                    Compile(page, text);
                    break;
                case "json":
                    await StopApplicationsAsync();
                    await File.WriteAllTextAsync(Path.Combine(Root, "appsettings.json"), text, Cancel);
                    break;
                case "console":
                    await RunAsync(page, ReadmeCommand.Read(block.Value.Split('\n')));
                    break;
            }
        }
    }

    private void Compile(string page, string code)
    {
        var usings = string.Concat(ImplicitUsings.Split([' ', '\n']).Select(static name => $"global using {name};\n"));
        using var program = File.Create(Path.Combine(Root, "Program.dll"));
        var result = SnippetTests
            .Libraries.Value.RemoveAllSyntaxTrees()
            .AddSyntaxTrees(CSharpSyntaxTree.ParseText(usings), CSharpSyntaxTree.ParseText(code))
            .Emit(program);
        var problems = result
            .Diagnostics.Where(static each => each.Severity >= DiagnosticSeverity.Warning && each.Id != NewerLibrary)
            .ToList();
        Assert.True(problems.Count == 0, $"{page}: {string.Join('\n', problems)}");
    }

    // Applications that are nodes may wait for each other.
    private async Task RunAsync(string page, List<ReadmeCommand> commands)
    {
        foreach (var command in commands)
        {
            if (command.Expected.Contains(Started, StringComparison.Ordinal))
            {
                _applications.Add(Start(command.Command));
            }
            else
            {
                var printed = await OutputOfAsync(command);
                Assert.True(command.Fits(printed), $"{page}: $ {command.Command}\nprints:\n{printed}\nand not:\n{command.Expected}");
            }
        }

        await Task.WhenAll(_applications.Select(static application => UntilPrintedAsync(application, Started)));
    }

    // A command that only looks is repeated, since a job may not have run yet.
    private async Task<string> OutputOfAsync(ReadmeCommand command)
    {
        var began = TimeProvider.System.GetTimestamp();
        while (true)
        {
            var printed = (await Start(command.Command).EndAsync(Cancel)).Output;
            if (command.Fits(printed) || !OnlyLooks().IsMatch(command.Command) || TimeProvider.System.GetElapsedTime(began) > JobsMayTake)
            {
                return printed;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(200), TimeProvider.System, Cancel);
        }
    }

    private RunningProcess Start(string command) =>
        Keep(
            RunningProcess.Start(
                "/bin/bash",
                ["-c", $"{Shell}\n{command}"],
                directory: Root,
                environment:
                [
                    new("HOST", Dotnet.Host),
                    new("TOYSTORE", Dotnet.ToystoreDll),
                    new("TESTS", Path.ChangeExtension(typeof(GuideTests).Assembly.Location, null)),
                    new("ASPNETCORE_ENVIRONMENT", "Development"),
                ]
            )
        );

    private async Task StopApplicationsAsync()
    {
        _applications.ForEach(static application => application.Terminate());
        Assert.All(await Task.WhenAll(_applications.Select(static each => each.EndAsync(Cancel))), static result => result.Expect(0));
        _applications.Clear();
    }

    [GeneratedRegex(@"^```(\w+)\n(.*?)^```", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Block();

    [GeneratedRegex(@"Next:\s+\[[^\]]+\]\(([\w-]+\.md)\)")]
    private static partial Regex Next();

    [GeneratedRegex(@"^(curl -s http\S+/(orders|health)|toystore (get|status|queue dead))")]
    private static partial Regex OnlyLooks();
}
