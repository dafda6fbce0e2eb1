using System.Globalization;
using Toystore.Simulation.Mutations;
using Toystore.Simulation.Worlds;

namespace Toystore.Tests.Simulation.Mutations;

public sealed class SeedHuntTests : IDisposable
{
    private readonly StringWriter _output = new(CultureInfo.InvariantCulture) { NewLine = "\n" };

    public void Dispose() => _output.Dispose();

    [Fact]
    public void The_seeds_of_each_hunt_run_in_order_until_one_fails()
    {
        var chosen = new List<string>();
        using var orders = new StringReader($"{SeedHunt.Order("first", [2, 3, 4, 5])}\n{SeedHunt.Order(null, [7, 8])}\n");
        SeedHunt.Run(orders, chosen.Add, seed => Result(seed, seed == 3 ? FailureKind.LostWrite : FailureKind.None), _output);

        Assert.Equal(["first", ""], chosen);
        Assert.Equal(
            ["2", "3", SeedHunt.End, "7", "8", SeedHunt.End],
            Lines.Select(line => line == SeedHunt.End ? line : line.Split(',')[0].Split(':')[1])
        );
    }

    [Fact]
    public void A_message_of_several_lines_is_still_one_line()
    {
        using var orders = new StringReader(SeedHunt.Order("one", [1]));
        SeedHunt.Run(orders, _ => { }, seed => Result(seed, FailureKind.LostWrite), _output);

        Assert.Contains("\"Kind\":\"LostWrite\"", Lines[0], StringComparison.Ordinal);
        Assert.Equal([SeedHunt.End], Lines[1..]);
    }

    [Fact]
    public async Task A_process_that_exits_early_counts_as_crashed()
    {
        var verdicts = new List<SeedVerdict>();
        using var hunter = new Hunter("there-is-no-such-program.dll", TimeSpan.FromMinutes(1));

        var found = await hunter.HuntAsync(null, [1, 2], verdicts.Add, TestContext.Current.CancellationToken);

        Assert.Equal((1UL, SeedVerdict.Crashed), (found!.Seed, found.Kind));
        Assert.Equal([found], verdicts);
    }

    private string[] Lines => _output.ToString().Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private static RunResult Result(ulong seed, FailureKind kind) =>
        new(seed, kind, "reader", "it saw less\nthan before", [], seed, TimeSpan.Zero, default, "", []);
}
