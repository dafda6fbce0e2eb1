using Toystore.Commands;
using Toystore.Core.Access;
using Toystore.Server.Resp;
using Toystore.Tests.Tidy;

namespace Toystore.Tests.Server.Resp;

/// <summary>
/// Generates the table of docs/redis/commands.md. With <c>TOYSTORE_REWRITE=1</c> the test writes the page instead of failing.
/// </summary>
public sealed class CommandPageTests
{
    private const string Page = "docs/redis/commands.md";
    private const string Head = "| Group | Kind | Commands |\n|---|---|---|\n";

    // The first category of a command among these is its group.
    private static readonly string[] Groups =
        "string hash set sortedset list stream bitmap hyperloglog geo keyspace transaction scripting pubsub connection".Split(' ');

    private static readonly string[] Kinds = ["read", "plain", "merging", "atomic", "node", "**missing**"];

    // Requests whose kind differs from that of the simplest form of their command.
    private static readonly string[] Variants =
    [
        "SET k v NX",
        "SET k v XX",
        "SET k v GET",
        "SET k v KEEPTTL",
        "SET k v IFEQ w",
        "HSETEX k FNX FIELDS 1 f v",
        "HSETEX k KEEPTTL FIELDS 1 f v",
        "ZADD k NX 1 m",
        "ZADD k GT 1 m",
        "ZADD k INCR 1 m",
        "GEOADD k NX 1 1 m",
        "XADD k 1-1 f v",
        "XTRIM k MAXLEN 1 ACKED",
        "EXPIRE k 1 NX",
        "BITOP OR k k other",
    ];

    private static readonly string[] Simplest =
    [
        "XADD k * f v",
        "XTRIM k MAXLEN 1",
        "BITFIELD k SET u8 0 1",
        "BITOP OR k a",
        "HSETEX k EX 1 FIELDS 1 f v",
    ];

    private readonly CommandTable _table = new RespServer().Commands;

    [Fact]
    public void The_page_has_every_command_with_its_kind()
    {
        var page = Sources.Text(Page);
        var generated = page[..page.IndexOf(Head, StringComparison.Ordinal)] + Head + string.Concat(Rows());
        if (Environment.GetEnvironmentVariable("TOYSTORE_REWRITE") == "1")
        {
            File.WriteAllText(Path.Combine(Sources.Root, Page), generated);
        }

        Assert.Equal(generated, Sources.Text(Page));
    }

    [Fact]
    public void The_page_that_the_error_names_says_what_to_use_instead_of_each_missing_command()
    {
        var page = Sources.Text("docs/redis.md");
        var advice = page[page.IndexOf("| Missing | Use instead |", StringComparison.Ordinal)..].Split("\n\n")[0];
        var missing = Rows().Select(static row => row.Split(" | ")).Where(static cells => cells[1] == "**missing**");
        Assert.All(missing.SelectMany(static cells => cells[2].TrimEnd('\n', '|', ' ').Split(' ')), name =>
            Assert.Contains(name, advice, StringComparison.Ordinal)
        );
    }

    [Fact]
    public void Each_variant_differs_from_the_simplest_form_of_its_command() =>
        Assert.All(Variants, variant => Assert.NotEqual(KindOf(SimplestOf(NameIn(variant))), KindOf(variant)));

    private static string NameIn(string request) => request.Split(' ')[0].ToLowerInvariant();

    private static string GroupOf(string name) =>
        name is "sort" or "sort_ro" ? "keyspace"
        : Rights.Find(name) is { } right
        && Array.Find(Groups, right.Categories.Concat(right.Subcommands.SelectMany(static each => each.Categories)).Contains) is { } group
            ? group
        : "server";

    private IEnumerable<string> Rows()
    {
        var names = Rights
            .All.Select(static right => right.Name)
            .Where(static name => !name.Contains('|', StringComparison.Ordinal) && name is not ("toy" or "sentinel"))
            .Concat(MissingCommands.Names)
            .Concat(MissingCommands.Families.Select(static family => $"{family}*"));
        return from entry in names
                .Select(name => (Text: name.ToUpperInvariant(), Group: GroupOf(name), Kind: KindOf(SimplestOf(name))))
                .Concat(Variants.Select(variant => (Text: variant, Group: GroupOf(NameIn(variant)), Kind: KindOf(variant))))
                .OrderBy(static entry => entry.Text, StringComparer.Ordinal)
            group $"`{entry.Text}`" by (entry.Group, entry.Kind) into row
            orderby (uint)Array.IndexOf(Groups, row.Key.Group), Array.IndexOf(Kinds, row.Key.Kind)
            select $"| {row.Key.Group} | {row.Key.Kind} | {string.Join(' ', row)} |\n";
    }

    private Command? Find(string name) => _table.All.FirstOrDefault(command => command.Name == name);

    private string SimplestOf(string name) =>
        Array.Find(Simplest, request => NameIn(request) == name)
        ?? string.Join(' ', [name, .. Enumerable.Repeat("1", Math.Abs(Find(name)?.Arity ?? 1) - 1)]);

    private string KindOf(string request)
    {
        var words = Words.Of(request.Split(' '));
        return Find(NameIn(request)) switch
        {
            null => "**missing**",
            { IsScript: true } script => script.Name.EndsWith("_ro", StringComparison.Ordinal) ? "read" : "atomic",
            { Name: "exec" } => "atomic",
            { Name: "object" or "memory" } => "read",
            { Name: "flushall" or "flushdb" or "toy.put" or "toy.del" } => "plain",
            { Store: null } command => command.Right.Categories.Contains("read") ? "read" : "node",
            { Store.IsWrite: false } => "read",
            { Store: var store } => store.IsPlain(words) ? "plain"
            : store.IsAtomic(words) ? "atomic"
            : "merging",
        };
    }
}
