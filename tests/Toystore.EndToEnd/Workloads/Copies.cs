using System.Text;
using Toystore.Client;
using Toystore.Core.Placement;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Workloads;

/// <summary>What tests write before anything happens, and what has to be true of all copies once nobody writes any more.</summary>
internal static class Copies
{
    private const int DeletedOfThem = 3; // every third
    private const int Together = 64; // requests that arrive together cost the nodes less
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(15);

    // The first requests of a new process on a busy machine take longer than a node waits by default.
    private static readonly WriteOptions Patient = new() { Timeout = TimeSpan.FromSeconds(60) };

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Writes so many keys with values of up to so many characters, and deletes every third.</summary>
    public static async Task WriteAsync(RealNode node, WriteHistory history, int keys, int longest)
    {
        using var client = node.Connect();
        await Parallel.ForAsync(
            0,
            keys,
            new ParallelOptions { MaxDegreeOfParallelism = Together, CancellationToken = Cancel },
            async (i, cancellationToken) =>
            {
                var key = $"before/{i}";
                var value = $"{i}:{new string('x', i % longest)}";
                history.Begin(key, value, []);
                var written = Expect.Done(await client.PutAsync(key, new Value(Encoding.UTF8.GetBytes(value)), Patient, cancellationToken));
                history.Acknowledge(key, value);
                if (i % DeletedOfThem == 0)
                {
                    history.BeginDelete(key, $"delete {i}", [value]);
                    Expect.Done(await client.DeleteAsync(key, Patient with { Context = written.Context }, cancellationToken));
                    history.Acknowledge(key, $"delete {i}");
                }
            }
        );
    }

    /// <summary>Waits until nothing is kept for an owner, or for any.</summary>
    public static async Task UntilNoHintsAsync(RealNode node, string? target = null)
    {
        using var client = node.Connect();
        await Polling.UntilAsync(
            $"no hints are kept for {target ?? "anybody"}",
            async () => !(await client.HintsAsync(Cancel)).Kept.Any(kept => target is null || kept.Target == target),
            Cancel,
            Limit
        );
    }

    /// <summary>Waits until all owners of each slot hold the same.</summary>
    public static async Task UntilEqualAsync(RealNode node)
    {
        using var client = node.Connect();
        await UntilEqualAsync(client);
    }

    /// <inheritdoc cref="UntilEqualAsync(RealNode)"/>
    public static async Task UntilEqualAsync(ToystoreHttpClient client)
    {
        RepairReport? last = null;
        try
        {
            await Polling.UntilAsync(
                "all trees are equal",
                async () =>
                    (last = await client.RepairAsync(cancellationToken: Cancel))
                        is { PairsDiffering: 0, PairsUnknown: 0, Unknown.Count: 0 },
                Cancel,
                Limit
            );
        }
        finally
        {
            TestContext.Current.TestOutputHelper?.WriteLine(
                $"{last?.PairsEqual} pairs of nodes have equal trees, {last?.PairsDiffering} differ, {last?.PairsUnknown} are not known"
            );
        }
    }

    /// <summary>
    /// Reads every key through this node, from one copy: each alone has to be right. With another <paramref name="r"/> from so many; null
    /// for as many as the cluster asks.
    /// </summary>
    public static async Task CheckAsync(RealNode node, WriteHistory history, int? r = 1, ConflictPolicy? policy = null)
    {
        using var client = node.Connect();
        await Parallel.ForEachAsync(
            history.Keys(),
            new ParallelOptions { MaxDegreeOfParallelism = Together, CancellationToken = Cancel },
            async (key, cancellationToken) =>
            {
                var outcome = await client.GetAsync(
                    key,
                    new ReadOptions
                    {
                        R = r,
                        Policy = policy,
                        Timeout = TimeSpan.FromSeconds(60),
                    },
                    cancellationToken
                );
                var shown = outcome switch
                {
                    ReadOutcome.Found found => found.Values.Select(value => Encoding.UTF8.GetString(value.Bytes.Span)).ToHashSet(),
                    ReadOutcome.NotFound => [],
                    _ => throw new InvalidOperationException($"{key} through {node.Id}: {outcome}"),
                };
                Assert.True(history.Explain(key, shown) is null, $"{key} through {node.Id}: {history.Explain(key, shown)}");
            }
        );
    }
}
