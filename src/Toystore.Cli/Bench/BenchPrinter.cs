using Spectre.Console;

namespace Toystore.Cli.Bench;

/// <summary>Prints a benchmark's report as text and tables.</summary>
internal static class BenchPrinter
{
    public static void Print(IAnsiConsole console, BenchReport report)
    {
        var loop = report.Rate is { } rate
            ? $"open loop at {Figures.Count(rate)} a second, latency measured from when a request was due"
            : "closed loop";
        console.WriteLine(
            FormattableString.Invariant(
                $"{(report.Protocol == "redis" ? "GET and SET in the Redis protocol; " : "")}{loop}; {report.Connections} {Figures.Plural(report.Connections, "connection")} to {report.Nodes.Count} {Figures.Plural(report.Nodes.Count, "node")}; {report.ReadPercent} % reads; {Figures.Count(report.Keys, "key")}, {report.Distribution}; values of {report.ValueBytes} {Figures.Plural(report.ValueBytes, "byte")}"
            )
        );
        console.WriteLine(
            FormattableString.Invariant(
                $"{Figures.Count(report.OperationsPerSecond)} operations a second ({Figures.Count(report.Operations)} in {report.Seconds:0.0} s)"
            )
        );
        console.Write(LatencyTable(report));
        if (report.Costs is { Count: > 0 } costs)
        {
            console.Write(CostTable(report, costs));
        }

        console.WriteLine(
            FormattableString.Invariant($"load generator: {report.GeneratorProcessorPerOperation:0.0} µs of CPU time per operation")
        );
        Remarks(console, report);
    }

    private static Table LatencyTable(BenchReport report)
    {
        var table = TableOf("", ["count", "mean", "p50", "p90", "p99", "p99.9", "max"]);
        foreach (var (name, latencies) in (IEnumerable<(string, Latencies?)>)[("reads", report.Reads), ("writes", report.Writes)])
        {
            if (latencies is { } found)
            {
                double[] times = [found.Mean, found.P50, found.P90, found.P99, found.P999, found.Max];
                string[] cells = [name, Figures.Count(found.Count), .. times.Select(Time)];
                table.AddRow(cells);
            }
        }

        return table;
    }

    private static Table CostTable(BenchReport report, IReadOnlyList<NodeCost> costs)
    {
        var table = TableOf("node", ["processor time", "for each operation", "allocated for each operation"]);
        foreach (var cost in costs)
        {
            table.AddRow(
                cost.Id,
                Figures.Duration(cost.ProcessorSeconds),
                Time(cost.ProcessorPerOperation),
                Figures.Bytes(cost.AllocatedBytesPerOperation)
            );
        }

        if (report is { ProcessorPerOperation: { } processor, AllocatedBytesPerOperation: { } allocated })
        {
            table.AddRow("all", Figures.Duration(costs.Sum(cost => cost.ProcessorSeconds)), Time(processor), Figures.Bytes(allocated));
        }

        return table;
    }

    private static Table TableOf(string first, string[] figures) =>
        new Table()
            .Border(TableBorder.Rounded)
            .AddColumn(first)
            .AddColumns(Array.ConvertAll(figures, static figure => new TableColumn(figure).RightAligned().NoWrap()));

    private static void Remarks(IAnsiConsole console, BenchReport report)
    {
        if (report.Failed > 0)
        {
            var kinds = string.Join(", ", report.Errors.Select(error => $"{error.Key}: {Figures.Count(error.Value)}"));
            console.WriteLine($"{Figures.Count(report.Failed, "operation")} failed ({kinds})");
        }

        if (report.Retries > 0)
        {
            console.WriteLine($"{Figures.Count(report.Retries, "request")} retried");
        }

        if (report.Misses > 0)
        {
            console.WriteLine($"{Figures.Count(report.Misses, "read")} found no value");
        }

        if (report.NeverBegun > 0)
        {
            console.WriteLine(
                $"{Figures.Count(report.NeverBegun, "request")} fell due but never started: the cluster or this machine cannot keep up with the rate. The time spent waiting counts as latency."
            );
        }

        if (report.LatenessP99 is > 1000 and var late)
        {
            console.WriteLine(
                $"the load generator woke up as much as {Time(late)} late (p99): its machine is busy, which adds to the latencies"
            );
        }
    }

    private static string Time(double microseconds) => Figures.Duration(microseconds / 1e6);
}
