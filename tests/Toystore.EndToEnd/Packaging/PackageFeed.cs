using System.Reflection;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Packaging;

/// <summary>
/// All packages, made from what was built with this test, in a folder that NuGet takes for a source; and the programs of each package's
/// README and of docs/dotnet.md, built outside of the repository from nothing but that.
/// </summary>
public sealed partial class PackageFeed : IAsyncLifetime
{
    /// <summary>The program of docs/dotnet.md, beside those of the packages.</summary>
    public const string Page = "Page";

    /// <summary>The sample of that name.</summary>
    public const string Game = "Game";

    /// <summary>
    /// A version that no earlier build had, as the README gives one to each pack: NuGet does not look again at a version it knows.
    /// </summary>
    public static string Version { get; } = $"{Release}.{DateTimeOffset.UtcNow.ToUnixTimeSeconds()}";

    /// <summary>The version of the newest release in the changelog.</summary>
    public static string Release =>
        File.ReadLines(Path.Combine(Dotnet.Repository, "CHANGELOG.md"))
            .First(static line => line is ['#', '#', ' ', >= '0' and <= '9', ..])
            .Split(' ')[1];

    private readonly string _root = Directory.CreateTempSubdirectory("toystore-packages-").FullName;
    private readonly int[] _ports = FreePorts.Take(3);

    /// <summary>The packages.</summary>
    public string Packages => Path.Combine(_root, "feed");

    /// <summary>Where the programs have 127.0.0.1:8101.</summary>
    public int HttpPort => _ports[0];

    /// <summary>Where they have a redis-server.</summary>
    public int RedisPort => _ports[1];

    /// <summary>The projects that ship.</summary>
    public static IReadOnlyList<string> Projects() =>
        [.. Directory.EnumerateFiles(Path.Combine(Dotnet.Repository, "src"), "*.csproj", SearchOption.AllDirectories)];

    /// <inheritdoc/>
    public async ValueTask InitializeAsync()
    {
        var configuration = typeof(PackageFeed).Assembly.GetCustomAttribute<AssemblyConfigurationAttribute>()!.Configuration;
        await DotnetAsync(
            "pack",
            Path.Combine(Dotnet.Repository, "Toystore.slnx"),
            "--no-build",
            "--configuration",
            configuration,
            "--output",
            Packages,
            $"-p:PackageVersion={Version}",
            "-nodeReuse:false"
        );

        // What others publish is taken from where the build of this repository has put it, which is laid out as a source is. So no other
        // source is asked.
        var cache = Environment.GetEnvironmentVariable("NUGET_PACKAGES")
            ?? Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
        await File.WriteAllTextAsync(
            Path.Combine(_root, "nuget.config"),
            $"""
            <configuration>
              <packageSources><clear /><add key="toystore" value="feed" /><add key="built" value="{cache}" /></packageSources>
              <fallbackPackageFolders><add key="built" value="{cache}" /></fallbackPackageFolders>
            </configuration>
            """
        );
        await File.WriteAllTextAsync(
            Path.Combine(_root, "Directory.Build.props"),
            """
            <Project>
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>enable</Nullable>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
              </PropertyGroup>
            </Project>
            """
        );
        var programs = Projects()
            .Select(project =>
                (
                    Name: Path.GetFileNameWithoutExtension(project),
                    Readme: File.ReadAllText(Path.Combine(Path.GetDirectoryName(project)!, "README.md"))
                )
            )
            .Append((Name: Page, Readme: File.ReadAllText(Path.Combine(Dotnet.Repository, "docs", "dotnet.md"))))
            .Append((Name: Game, Readme: ReadmeOfGame()))
            .Where(package => Program().IsMatch(package.Readme))
            .ToList();
        foreach (var (name, readme) in programs)
        {
            await WriteAsync(name, readme);
        }

        await File.WriteAllTextAsync(
            Path.Combine(_root, "all.slnx"),
            $"<Solution>{string.Concat(programs.Select(program => $"<Project Path=\"{program.Name}/Try.{program.Name}.csproj\" />"))}</Solution>"
        );
        await DotnetAsync("build", "all.slnx", "-nodeReuse:false");
    }

    /// <inheritdoc/>
    public ValueTask DisposeAsync()
    {
        Directory.Delete(_root, recursive: true);
        return ValueTask.CompletedTask;
    }

    /// <summary>Runs <c>dotnet</c> with these words where these packages are a source, until it has done what it should.</summary>
    public async Task DotnetAsync(params string[] words)
    {
        await using var command = RunningProcess.Start(
            Dotnet.Host,
            words,
            directory: _root,
            environment: [new("NUGET_PACKAGES", Path.Combine(_root, "packages")), Dotnet.ForBuilds]
        );
        (await command.EndAsync(TestContext.Current.CancellationToken, TimeSpan.FromMinutes(10))).Expect(0); // trimming is slow
    }

    /// <summary>Returns the folder into which the program of a README is built.</summary>
    internal string OutputOf(string package) => Path.Combine(_root, package, "bin", "Debug", "net11.0");

    /// <summary>Starts the program of a README, in its own folder.</summary>
    internal RunningProcess Start(string package, params string[] words) =>
        RunningProcess.Start(
            Dotnet.Host,
            [Path.Combine(OutputOf(package), $"Try.{package}.dll"), .. words],
            directory: Path.Combine(_root, package)
        );

    /// <summary>Publishes a program trimmed, with warnings as errors, and returns its executable.</summary>
    internal async Task<string> PublishTrimmedAsync(string readme)
    {
        await WriteAsync("Trimmed", readme);
        await DotnetAsync(
            "publish",
            "Trimmed",
            "--use-current-runtime",
            "-p:PublishTrimmed=true",
            "-p:TrimmerSingleWarn=false",
            "--output",
            "Trimmed/out",
            "-nodeReuse:false"
        );
        return Path.Combine(_root, "Trimmed", "out", "Try.Trimmed");
    }

    private static string VersionOf(string package) =>
        package.StartsWith("Toystore", StringComparison.Ordinal)
            ? Version
            : XDocument
                .Load(Path.Combine(Dotnet.Repository, "Directory.Packages.props"))
                .Descendants("PackageVersion")
                .Single(each => each.Attribute("Include")!.Value == package)
                .Attribute("Version")!
                .Value;

    private static string ReadmeOfGame() =>
        "dotnet new web\ndotnet add package Toystore.Client\ndotnet add package Toystore.Locks\n"
        + $"```csharp\n{File.ReadAllText(Path.Combine(Dotnet.Repository, "samples", Game, "Program.cs"))}```";

    /// <summary>What <c>dotnet new</c> and <c>dotnet add package</c> would make, as the README says, with its program in it.</summary>
    private async Task WriteAsync(string name, string readme)
    {
        var template = Template().Match(readme).Groups[1].Value;
        var references = Reference()
            .Matches(readme)
            .Select(match => $"""<PackageReference Include="{match.Groups[1].Value}" Version="{VersionOf(match.Groups[1].Value)}" />""");
        var folder = Directory.CreateDirectory(Path.Combine(_root, name)).FullName;
        await File.WriteAllTextAsync(
            Path.Combine(folder, $"Try.{name}.csproj"),
            $"""
            <Project Sdk="Microsoft.NET.Sdk{(template == "web" ? ".Web" : "")}">
              <PropertyGroup><OutputType>{(template == "classlib" ? "Library" : "Exe")}</OutputType></PropertyGroup>
              <ItemGroup>{string.Concat(references)}</ItemGroup>
            </Project>
            """
        );
        var program = Program().Match(readme).Groups[1].Value;
        await File.WriteAllTextAsync(
            Path.Combine(folder, "Program.cs"),
            Port()
                .Replace(program, port => $"{_ports[port.Value switch { "8101" => 0, "6379" => 1, _ => 2 }]}")
        );
    }

    [GeneratedRegex("```csharp\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Program();

    [GeneratedRegex(@"^dotnet new (\w+)$", RegexOptions.Multiline)]
    private static partial Regex Template();

    [GeneratedRegex(@"^dotnet add package (\S+)$", RegexOptions.Multiline)]
    private static partial Regex Reference();

    [GeneratedRegex(@"\b(8101|9101|6379)\b")]
    private static partial Regex Port();
}
