using System.Diagnostics;

namespace Toystore.Simulation.Mutations;

/// <summary>Hunts a mutation with its unit test.</summary>
internal static class TestHunt
{
    /// <summary>Runs a test of <see cref="MutatedTree.Tests"/> with a mutation chosen. Returns null unless the test fails.</summary>
    /// <exception cref="PlantingException">The test also fails without the mutation.</exception>
    public static async Task<SeedVerdict?> RunAsync(string tests, string mutation, string test, CancellationToken cancellationToken)
    {
        if (await FailsAsync(tests, mutation: "", test, cancellationToken))
        {
            throw new PlantingException($"With no mutation chosen {test} fails in the copy.");
        }

        var isFound = await FailsAsync(tests, mutation, test, cancellationToken);
        return isFound ? new SeedVerdict(0, "UnitTest", test.Split('.')[0], test, 0) : null;
    }

    private static async Task<bool> FailsAsync(string tests, string mutation, string test, CancellationToken cancellationToken)
    {
        var start = new ProcessStartInfo(DotNet.Path, [tests, "-noColor", "-method", $"*.{test}"]) { RedirectStandardOutput = true };
        start.Environment[Planting.Variable] = mutation;
        using var process = Process.Start(start) ?? throw new PlantingException($"{DotNet.Path} could not be started.");
        await using var killing = cancellationToken.Register(process.Kill);
        var output = await process.StandardOutput.ReadToEndAsync(cancellationToken);
        return output.Contains("[FAIL]", StringComparison.Ordinal);
    }
}
