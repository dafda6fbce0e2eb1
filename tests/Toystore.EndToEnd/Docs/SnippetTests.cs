using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Docs;

/// <summary>
/// Each C# block of the README and the manual compiles, as a program of its own, and so do those of the last release. PackageTests has
/// those of the packages.
/// </summary>
public sealed partial class SnippetTests
{
    // The namespaces that an editor would offer. Toystore's methods for registration must need none of them.
    private const string Namespaces = """
        System System.Collections.Generic System.Linq System.Threading System.Threading.Tasks Microsoft.AspNetCore.Builder
        Microsoft.AspNetCore.DataProtection Microsoft.Extensions.DependencyInjection Microsoft.Extensions.Hosting Context Toystore
        Toystore.Client Toystore.Locks Toystore.Node Toystore.Server Toystore.Storage.Redis Aspire.Hosting DotNet.Testcontainers.Builders
        StackExchange.Redis Microsoft.Extensions.Caching.StackExchangeRedis ZiggyCreatures.Caching.Fusion RedLockNet.SERedis
        ZiggyCreatures.Caching.Fusion.Backplane.StackExchangeRedis ZiggyCreatures.Caching.Fusion.Serialization.SystemTextJson
        RedLockNet.SERedis.Configuration Hangfire Hangfire.Redis.StackExchange Orleans.Hosting Microsoft.AspNetCore.Http
        System.IO Microsoft.Extensions.Logging
        """;

    // The names that the text around a snippet has introduced.
    private const string Context = """
        global using static Context.Given;
        namespace Context;
        sealed record Cart(string[] Items);
        static class Given
        {
            public static IToystore store = null!;
            public static WebApplicationBuilder builder = null!;
            public static WebApplication app = null!;
            public static ToystoreOptions options = null!;
            public static ConnectionMultiplexer redis = null!;
            public static Dictionary<global::Toystore.Core.Key, Cart> carts = [];
            public static string user = "", token = "", Nodes = "";
            public static CancellationToken stopping = default;
            public static Cart Add(Cart? cart) => cart!;
            public static Cart Merge(Cart one, Cart other) => one;
            public static Task WriteReportAsync(long token, CancellationToken lost) => Task.CompletedTask;
        }
        """;

    // The examples of the last release that do not compile on purpose, each with the step that CHANGELOG.md gives for it.
    private static readonly Dictionary<string, string> BrokenExamples = [];

    private static readonly string ReleasedExamples = Path.Combine(Dotnet.Repository, "tests", "Released", "examples.txt");

    /// <summary>A program with all that this project references, directly or not, so that a new package is included.</summary>
    internal static readonly Lazy<CSharpCompilation> Libraries = new(static () =>
    {
        var ours = ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator);
        var hosting = ((string[])["Aspire.Hosting.dll", "Aspire.Hosting.Dotnet.dll", "Toystore.Aspire.Hosting.dll"]).Select(static name =>
            Path.Combine(Path.GetDirectoryName(Dotnet.AppHostDll)!, name)
        );
        var usings = string.Concat(Namespaces.Split([' ', '\n']).Select(static name => $"global using {name};\n"));
        return CSharpCompilation.Create(
            "Snippet",
            [CSharpSyntaxTree.ParseText(usings + Context)],
            ours.Concat(hosting).Select(static file => MetadataReference.CreateFromFile(file)),
            new CSharpCompilationOptions(OutputKind.ConsoleApplication, nullableContextOptions: NullableContextOptions.Enable)
        );
    });

    [Fact]
    public void Every_snippet_compiles()
    {
        var snippets = SnippetsOfToday();
        Assert.InRange(snippets.Count, 25, 1000);
        Assert.Empty(snippets.SelectMany(static snippet => ErrorsOf(snippet.Code).Select(error => $"{snippet.Name}: {error}")));
    }

    [Fact]
    public void The_examples_of_the_last_release_still_compile()
    {
        if (Environment.GetEnvironmentVariable("TOYSTORE_RELEASE") == "1")
        {
            File.WriteAllText(ReleasedExamples, string.Concat(SnippetsOfToday().Select(static each => $"==> {each.Name}\n{each.Code}")));
        }

        var errors = Example()
            .Matches(File.ReadAllText(ReleasedExamples))
            .ToDictionary(static example => example.Groups[1].Value, static example => ErrorsOf(example.Groups[2].Value).ToList());
        Assert.InRange(errors.Count, 25, 1000);
        Assert.Empty(
            from example in errors
            where !BrokenExamples.ContainsKey(example.Key)
            from error in example.Value
            select $"{example.Key}: {error}"
        );
        Assert.All(BrokenExamples.Keys, name => Assert.True(errors.GetValueOrDefault(name) is [_, ..], $"{name} needs no exception."));
    }

    [Theory]
    [InlineData("await store.GetSet<string>(\"tags\").AddAsync(1);", "CS1503")]
    [InlineData("await store.NothingAsync();", "CS1061")]
    public void A_wrong_snippet_is_found(string code, string error) =>
        Assert.Contains(error, Assert.Single(ErrorsOf(code)), StringComparison.Ordinal);

    [Fact]
    public void Registration_needs_no_using_directive() =>
        Assert.Empty(
            Errors(
                Libraries.Value.RemoveAllSyntaxTrees(),
                """
                using Microsoft.AspNetCore.Builder; using Microsoft.Extensions.DependencyInjection;
                var builder = WebApplication.CreateBuilder();
                builder.Services.AddToystore().AddToystore(options => options.N = 1).AddToystoreConsole().AddToystoreLocks();
                builder.Services.AddToystoreDistributedCache().AddToystoreHybridCache();
                builder.Services.AddHealthChecks().AddToystore();
                builder.Services.AddDataProtection().PersistKeysToToystore();
                builder.Build().UseToystoreConsole().UseToystoreHttp();
                """
            )
        );

    private static List<(string Name, string Code)> SnippetsOfToday() =>
        [
            .. from page in Dotnet.Pages()
            from block in Block().Matches(File.ReadAllText(Path.Combine(Dotnet.Repository, page))).Index()
            select ($"{page} {block.Index + 1}", block.Item.Groups[1].Value.TrimEnd(' ')),
        ];

    private static IEnumerable<string> ErrorsOf(string code) => Errors(Libraries.Value, code);

    private static IEnumerable<string> Errors(CSharpCompilation libraries, string code) =>
        libraries
            .AddSyntaxTrees(CSharpSyntaxTree.ParseText(code))
            .GetDiagnostics()
            .Where(static each => each.Severity == DiagnosticSeverity.Error)
            .Select(static each => $"{each}");

    [GeneratedRegex(@"(?<!<!-- not tested: [^\n]*\n *)```csharp\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex(@"^==> ([^\r\n]+)(.*?)(?=^==> |\z)", RegexOptions.Singleline | RegexOptions.Multiline)]
    private static partial Regex Example();
}
