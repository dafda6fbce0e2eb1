using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Reflection;
using System.Text.RegularExpressions;
using Microsoft.Extensions.Logging;
using Toystore.Cli;
using Toystore.Node;
using Toystore.Server;
using Toystore.Tests.Cli;

namespace Toystore.Tests.Tidy;

/// <summary>
/// Generates the manual's tables of settings, metrics and events. A table's first columns come from the code, and the others are written by
/// hand. With <c>TOYSTORE_REWRITE=1</c> a test writes its page instead of failing.
/// </summary>
public sealed partial class GeneratedTableTests
{
    [Fact]
    public void The_table_of_settings_has_the_flags_of_serve()
    {
        using var terminal = new TestTerminal();
        var serve = ToystoreCommandLine.Build(terminal.Open(), null).Subcommands.Single(static verb => verb.Name == "serve");
        AssertTable(
            "docs/operations/settings.md",
            "| Flag | Default | Meaning | Notes |",
            from flag in serve.Options
            where !flag.Hidden
            let dependsOnMachine = flag.Name.EndsWith("-cache", StringComparison.Ordinal)
            let given = dependsOnMachine ? "by memory" : Default().Match(flag.Description!).Groups[1].Value
            select new[] { $"`{flag.Name} {flag.HelpName}`", given, Brackets().Replace(flag.Description!, "") }
        );
    }

    [Fact]
    public async Task The_table_of_metrics_has_the_instruments_of_a_node()
    {
        var instruments = new ConcurrentDictionary<string, Instrument>();
        using var listener = new MeterListener { InstrumentPublished = (instrument, _) => instruments[instrument.Name] = instrument };
        var backups = Directory.CreateTempSubdirectory("toystore-metrics-");
        await using (await ToystoreTestNode.StartAsync(node => node.Backup.To = backups.FullName, TestContext.Current.CancellationToken))
        {
            listener.Start();
        }

        backups.Delete(recursive: true);
        AssertTable(
            "docs/operations/monitoring.md",
            "| Metric | Unit | Meaning | Tags | What to do |",
            from instrument in instruments.Values.OrderBy(static each => each.Name, StringComparer.Ordinal)
            where instrument.Meter.Name == ToystoreNode.MeterName
            select new[] { $"`{instrument.Name}`", instrument.Unit!, instrument.Description! }
        );
    }

    [Fact]
    public void The_table_of_events_has_the_messages_that_a_node_logs() =>
        AssertTable(
            "docs/operations/events.md",
            "| Event | Level | Message | See |",
            from type in typeof(ToystoreNode).Assembly.GetTypes().Concat(typeof(ToystoreServer).Assembly.GetTypes())
            from method in type.GetMethods(BindingFlags.Static | BindingFlags.Public | BindingFlags.NonPublic)
            from logged in method.GetCustomAttributes<LoggerMessageAttribute>()
            where logged.Level > LogLevel.Debug
            orderby logged.EventId
            select new[] { FormattableString.Invariant($"{logged.EventId}"), $"{logged.Level}", logged.Message }
        );

    // A row keeps its further cells for as long as the first word of its first cell stays the same.
    private static void AssertTable(string page, string head, IEnumerable<string[]> generated)
    {
        var lines = Sources.Text(page).Split('\n').ToList();
        Assert.Contains(head, lines);
        var first = lines.IndexOf(head) + 2;
        var count = lines.Skip(first).TakeWhile(static line => line.StartsWith('|')).Count();
        var present = lines.GetRange(first, count).Select(CellsOf).ToDictionary(NameOf);
        var rows =
            from cells in generated
            let escaped = cells.Select(static cell => cell.Replace("|", "\\|", StringComparison.Ordinal))
            let byHand = present.GetValueOrDefault(NameOf(cells), Array.ConvertAll(CellsOf(head), static _ => ""))[cells.Length..]
            select $"|{string.Concat(escaped.Concat(byHand).Select(static cell => cell.Length == 0 ? " |" : $" {cell} |"))}";
        var wanted = string.Join('\n', [.. lines[..first], .. rows, .. lines[(first + count)..]]);
        if (Environment.GetEnvironmentVariable("TOYSTORE_REWRITE") == "1")
        {
            File.WriteAllText(Path.Combine(Sources.Root, page), wanted);
        }

        Assert.Equal(wanted, Sources.Text(page));
    }

    private static string[] CellsOf(string row) => [.. Bar().Split(row)[1..^1].Select(static cell => cell.Trim())];

    private static string NameOf(string[] cells) => cells[0].Trim('`').Split(' ')[0];

    [GeneratedRegex(@"\[default: ([^\]]+)\]")]
    private static partial Regex Default();

    [GeneratedRegex(@" \[(default: |TOYSTORE_)[^\]]+\]")]
    private static partial Regex Brackets();

    [GeneratedRegex(@"(?<!\\)\|")]
    private static partial Regex Bar();
}
