using System.Globalization;

namespace Toystore.Benchmarks;

/// <summary>Measures several loads at several servers in turn, and prints the medians as Markdown tables.</summary>
internal static class RateTables
{
    /// <summary>Measures and prints. <paramref name="ratios"/>: the pairs of servers whose rates are compared, run by run.</summary>
    public static async Task MeasureAsync(
        TextWriter output,
        RedisLoad[] loads,
        List<Contender> contenders,
        List<(Contender Own, Contender Other)> ratios,
        int rounds,
        int keys
    )
    {
        var found = contenders.ToDictionary(static contender => contender, static _ => new List<List<RunFigures>>());
        foreach (var load in loads)
        {
            await output.WriteLineAsync($"{load.Name}: {load.Requests} requests a run");
            foreach (var (contender, runs) in contenders.Zip(await RedisComparison.MeasureAsync(rounds, load, contenders, keys)))
            {
                found[contender].Add(runs);
            }
        }

        await PrintAsync(output, loads, contenders, ratios, found);
    }

    // `found`: the runs of each contender, by load.
    private static async Task PrintAsync(
        TextWriter output,
        RedisLoad[] loads,
        List<Contender> contenders,
        List<(Contender Own, Contender Other)> ratios,
        Dictionary<Contender, List<List<RunFigures>>> found
    )
    {
        await TableAsync("requests a second", Medians(contenders, static run => run.Rate, "N0"));
        await TableAsync(
            "times the rate (range)",
            ratios.Select(pair => ($"{pair.Own.Name}, against {pair.Other.Name}", found[pair.Own].Zip(found[pair.Other], Ratio)))
        );
        await TableAsync("processor time of a request, µs", Medians(contenders, static run => run.Microseconds, "0.0"));
        await TableAsync(
            "bytes allocated for a request, by all nodes",
            Medians(contenders.Where(static contender => contender.AllocatedAsync is not null), static run => run.AllocatedBytes, "N0")
        );

        IEnumerable<(string, IEnumerable<string>)> Medians(IEnumerable<Contender> rows, Func<RunFigures, double> figure, string format) =>
            rows.Select(row =>
                (
                    row.Name,
                    found[row].Select(runs => BenchCluster.Median(runs.Select(figure)).ToString(format, CultureInfo.InvariantCulture))
                )
            );

        async Task TableAsync(string title, IEnumerable<(string Name, IEnumerable<string> Cells)> rows)
        {
            await output.WriteLineAsync($"\n| {title} | {string.Join(" | ", loads.Select(static load => load.Name))} |");
            await output.WriteLineAsync($"|{string.Concat(Enumerable.Repeat("---|", loads.Length + 1))}");
            foreach (var (name, cells) in rows)
            {
                await output.WriteLineAsync($"| {name} | {string.Join(" | ", cells)} |");
            }
        }
    }

    private static string Ratio(List<RunFigures> own, List<RunFigures> other)
    {
        var ratios = own.Zip(other, static (ours, theirs) => ours.Rate / theirs.Rate).ToList();
        return string.Create(CultureInfo.InvariantCulture, $"{BenchCluster.Median(ratios):0.00} ({ratios.Min():0.00}-{ratios.Max():0.00})");
    }
}
