using Toystore.Client;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Bench;

/// <summary>
/// The cost of small calls of 32 callers at three nodes. No other test runs meanwhile, since this counts the process's memory.
/// </summary>
[Collection(nameof(TimedTests))]
public sealed class ClientBudgetTests : RealProcessTests
{
    private const int Callers = 32;
    private const int Calls = 3200;
    private const int RunsMax = 6; // the first ones open the connections
    private const int AllocatedBytesMax = 2048;

    [Fact]
    public async Task A_call_allocates_at_most_2_KB()
    {
        var cluster = await StartClusterAsync(new ClusterShape(3) { IsStandalone = true, Durability = "os" });
        using var client = new ToystoreHttpClient(ToystoreHttpOptions.Parse($"{cluster[2].HttpAddress},timeout=00:01:00"));
        var keys = Enumerable.Range(0, Calls).Select(static number => $"key:{number}").ToArray();
        var text = new string('x', 100);
        await CheckAsync(keys, async key => await client.IncrementAsync(key, cancellationToken: Cancel));
        await CheckAsync(keys, async key => await client.SetAsync(key, text, cancellationToken: Cancel));
        await CheckAsync(keys, async key => Assert.True(await client.GetStringAsync(key, Cancel) == text));
    }

    private static async Task CheckAsync(string[] keys, Func<string, Task> call)
    {
        var costs = new List<long>();
        while (costs.Count < RunsMax && !costs.Exists(static bytes => bytes <= AllocatedBytesMax))
        {
            var before = GC.GetTotalAllocatedBytes(precise: true);
            await Task.WhenAll(
                keys.Chunk(Calls / Callers)
                    .Select(async own =>
                    {
                        foreach (var key in own)
                        {
                            await call(key);
                        }
                    })
            );
            costs.Add((GC.GetTotalAllocatedBytes(precise: true) - before) / Calls);
        }

        Assert.Contains(costs, static bytes => bytes <= AllocatedBytesMax);
    }
}
