using System.Text.RegularExpressions;

namespace Toystore.Tests.Tidy;

/// <summary>The house rules that no compiler holds. Each failure names the place and the rule (CONTRIBUTING.md says why).</summary>
public sealed partial class TidyTests
{
    private static readonly string[] Code = ["src", "tests", "bench"];

    [Fact]
    public void The_core_does_no_io_waits_for_nothing_and_logs_nothing() =>
        NoLine(
            ["src/Toystore.Core", "src/Toystore.Abstractions/Core"],
            OutsideWorld(),
            "Core is told what happened and says what to do: no I/O, tasks, clocks or loggers"
        );

    [Fact]
    public void The_core_has_no_packages() =>
        Assert.DoesNotContain("PackageReference", Sources.Text("src/Toystore.Core/Toystore.Core.csproj"), StringComparison.Ordinal);

    [Theory]
    [InlineData("Toystore.Abstractions")]
    [InlineData("Toystore.Queues", "Toystore.Abstractions")]
    [InlineData("Toystore.Core", "Toystore.Abstractions")]
    [InlineData("Toystore.Storage", "Toystore.Core")]
    [InlineData("Toystore.Storage.Redis", "Toystore.Storage")]
    [InlineData("Toystore.Commands", "Toystore.Core")]
    [InlineData("Toystore.Testing", "Toystore.Commands", "Toystore.Queues")]
    [InlineData("Toystore.Node", "Toystore.Commands", "Toystore.Queues", "Toystore.Storage")]
    [InlineData("Toystore.Server", "Toystore.Node")]
    [InlineData("Toystore.Client", "Toystore.Queues")]
    [InlineData("Toystore.Locks", "Toystore.Abstractions")]
    [InlineData("Toystore.RateLimiting", "Toystore.Abstractions")]
    [InlineData("Toystore.EntityFrameworkCore", "Toystore.Queues")]
    [InlineData("Toystore.Aspire.Hosting")]
    [InlineData("Toystore.Caching", "Toystore.Abstractions")]
    [InlineData("Toystore.Cli", "Toystore.Server", "Toystore.Client")]
    public void Dependencies_point_inwards(string project, params string[] allowed)
    {
        var referenced = ProjectReference().Matches(Sources.Text($"src/{project}/{project}.csproj")).Select(match => match.Groups[1].Value);
        Assert.Equal(allowed.Order(), referenced.Order());
    }

    [Fact]
    public void The_tests_of_the_quick_check_build_nothing_above_Node() =>
        Assert.DoesNotMatch(
            @"Toystore\.(Server|Cli|Client|Caching)\.csproj",
            Sources.Text("tests/Toystore.Tests/Toystore.Tests.csproj")
                + Sources.Text("tests/Toystore.Simulation/Toystore.Simulation.csproj")
                + Sources.Text("tests/Toystore.Simulation.Resp/Toystore.Simulation.Resp.csproj")
        );

    [Fact]
    public void Simulated_clients_and_oracles_know_nothing_of_how_atomic_operations_are_ordered() =>
        NoLine(["tests/Toystore.Simulation"], EngineUse(), "ask the node over Redis or IToystore");

    [Fact]
    public void Tests_with_a_process_or_a_real_disk_stay_out_of_the_quick_check() =>
        Nothing(
            from path in Sources.Files(["tests/Toystore.Tests"], "Tests.cs")
            let text = Sources.Text(path)
            where ProcessOrDisk().IsMatch(text) && !text.Contains("[Integration]\n", StringComparison.Ordinal)
            select path,
            "mark the test or its class with [Integration]"
        );

    [Fact]
    public void The_code_has_no_markers_of_unfinished_work() =>
        NoLine(Code, Unfinished(), "finish it, or say in the documentation that it is not there", except: "Tidy/");

    [Fact]
    public void A_suppressed_warning_says_why() => NoLine(Code, BarePragma(), "a #pragma needs its reason on the same line");

    [Fact]
    public void Comments_end_at_140_columns() =>
        Nothing(
            from path in Sources.Files(Code, ".cs")
            from line in Sources.Lines(path).Index()
            where line.Item.Length > 140 && Sentence().IsMatch(line.Item)
            select $"{path}:{line.Index + 1}",
            "wrap the comment at 140 characters"
        );

    // These operators ask for the count, and then copy the entries. They throw if another thread adds one in between.
    [Fact]
    public void No_concurrent_dictionary_is_copied_in_two_steps() =>
        Nothing(
            from path in Sources.Files(["src"], ".cs")
            from Match declaration in ConcurrentField().Matches(Sources.Text(path))
            let name = declaration.Groups[1].Value
            where Regex.IsMatch(Sources.Text(path), $@"\b{name}\s*\.(Order|ToList|Reverse|Shuffle|Concat|Append|Prepend)|\.\. {name}[\],]")
            select $"{path}: {name}",
            "take a snapshot with its own ToArray()"
        );

    [Fact]
    public void A_summary_begins_with_the_noun_or_verb_of_its_member() =>
        Nothing(
            from path in Sources.Files(["src"], ".cs")
            from Match summary in Riddle().Matches(Sources.Text(path))
            select $"{path}: {summary.Groups[1].Value}",
            "say what the member is or does, so that a tooltip makes sense alone: not \"How many wait\", but \"The number of calls that wait\""
        );

    [Fact]
    public void Names_say_what_things_are() =>
        Nothing(
            Sources.Files(["src"], ".cs").Where(path => EmptyName().IsMatch(Path.GetFileName(path))),
            "Manager, Helper, Util, Data, Info, Impl say nothing: name the thing"
        );

    [Fact]
    public void Log_messages_are_declared_in_the_Log_file_of_their_feature() =>
        Nothing(
            Sources
                .Files(["src"], ".cs")
                .Where(path =>
                    Path.GetFileName(path) != "Log.cs" && Sources.Text(path).Contains("[LoggerMessage", StringComparison.Ordinal)
                ),
            "[LoggerMessage] belongs into Log.cs, so that one file lists everything a feature can say"
        );

    [Fact]
    public void Log_events_have_numbers_of_their_own() =>
        Nothing(
            Sources
                .Files(["src"], "Log.cs")
                .SelectMany(path => EventId().Matches(Sources.Text(path)).Select(match => (Id: match.Groups[1].Value, path)))
                .GroupBy(log => log.Id)
                .Where(same => same.Count() > 1)
                .Select(same => $"{same.Key}: {string.Join(", ", same.Select(log => log.path))}"),
            "two log messages share a number"
        );

    [Fact]
    public void A_package_is_justified_where_its_version_stands()
    {
        var lines = Sources.Lines("Directory.Packages.props");
        Nothing(
            lines
                .Index()
                .Where(line => line.Item.Contains("<PackageVersion", StringComparison.Ordinal))
                .Where(line =>
                    !lines
                        .Take(line.Index)
                        .Reverse()
                        .TakeWhile(above =>
                            above.Contains("<!--", StringComparison.Ordinal) || above.Contains("<PackageVersion", StringComparison.Ordinal)
                        )
                        .Any(above => above.Contains("<!--", StringComparison.Ordinal))
                )
                .Select(line => line.Item.Trim()),
            "no comment above it says what it is for"
        );
    }

    [Fact]
    public void Files_that_the_documentation_names_are_there() =>
        Nothing(
            from path in Sources.Files(["."], ".md")
            where Path.GetFileName(path) != "CHANGELOG.md"
            from Match name in NamedFile().Matches(Sources.Text(path))
            where !Path.Exists(Path.Combine(Sources.Root, name.Groups[1].Value))
            select $"{path}: {name.Groups[1].Value}",
            "no such file: was it renamed?"
        );

    private static void NoLine(string[] folders, Regex forbidden, string rule, string except = "\0") =>
        Nothing(
            from path in Sources.Files(folders, ".cs")
            where !path.Contains(except, StringComparison.Ordinal)
            from line in Sources.Lines(path).Index()
            where forbidden.IsMatch(line.Item)
            select $"{path}:{line.Index + 1}: {line.Item.Trim()}",
            rule
        );

    private static void Nothing(IEnumerable<string> offenders, string rule)
    {
        var found = offenders.ToList();
        Assert.True(found.Count == 0, $"{rule}\n{string.Join('\n', found)}");
    }

    [GeneratedRegex(@"ConcurrentDictionary<.*> (\w+) =")]
    private static partial Regex ConcurrentField();

    [GeneratedRegex(
        @"^\s*(using System\.IO\b|using System\.Net\b(?!;)|using Microsoft\.Extensions)|\b(Task|ValueTask|ILogger|TimeProvider|File|Thread|async|await)\b(?=[ <.(])(?<!//.*)"
    )]
    private static partial Regex OutsideWorld();

    [GeneratedRegex(@"^using Toystore\.Node\.(Clients|Jobs|Requests);|\b[eE]ngine[!?]?\.Commands\b")]
    private static partial Regex EngineUse();

    [GeneratedRegex(@"\b(TODO|FIXME|HACK|XXX)\b|NotImplementedException|Skip\s*=\s*""")]
    private static partial Regex Unfinished();

    [GeneratedRegex(@"\b(TemporaryDirectory|SmallDisk|PowerCutDisk|RedisServer)( _|\()|(CreateTempSubdirectory|Process\.Start)\(")]
    private static partial Regex ProcessOrDisk();

    // Not a layout of bytes or an example, which <code> keeps as it is.
    [GeneratedRegex(@"^\s*//+ (?!.*(\||  |;$))")]
    private static partial Regex Sentence();

    [GeneratedRegex(@"/// *<summary>\s*(?:/// )?((?:What|How|It|That|Those|Who|Whom|When|Where|Whether|Why|Of|In|By|So)\b.*)")]
    private static partial Regex Riddle();

    [GeneratedRegex(@"#pragma warning disable [A-Z0-9, ]+$")]
    private static partial Regex BarePragma();

    [GeneratedRegex(@"(Manager|Helper|Helpers|Util|Utils|Data|Info|Impl)\.cs$")]
    private static partial Regex EmptyName();

    [GeneratedRegex(@"\[LoggerMessage\(\s*(\d+)")]
    private static partial Regex EventId();

    [GeneratedRegex(@"ProjectReference Include=""\.\./[^/]+/([^""/]+)\.csproj""")]
    private static partial Regex ProjectReference();

    [GeneratedRegex(@"`((?:src|tests|bench|docs|deploy)/[\w./-]+\.(?:cs|md|csproj|json|props|sh))`")]
    private static partial Regex NamedFile();
}
