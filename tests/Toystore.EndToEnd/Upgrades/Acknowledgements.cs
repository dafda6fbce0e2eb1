using System.Text.Json;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;
using Toystore.EndToEnd.Workloads;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>What a cluster had acknowledged to its clients when it was killed. It is stored beside the nodes' directories.</summary>
/// <param name="Values">The values of the keys that were written over HTTP; none for a key that was deleted.</param>
/// <param name="Steps">The atomic operations of Redis clients.</param>
internal sealed record Acknowledgements(IReadOnlyDictionary<string, string[]> Values, IReadOnlyList<StepSequence> Steps)
{
    private const string FileName = "acknowledged.json";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static Acknowledgements Read(RealCluster cluster) =>
        JsonSerializer.Deserialize<Acknowledgements>(File.ReadAllText(Path.Combine(cluster.Folder, FileName)))!;

    public void Write(RealCluster cluster) => File.WriteAllText(Path.Combine(cluster.Folder, FileName), JsonSerializer.Serialize(this));

    /// <summary>Reads the keys that were written over HTTP through a node, from so many copies; null for the default.</summary>
    public Task CheckValuesAsync(RealNode node, int? r)
    {
        Assert.NotEmpty(Values);
        var history = new WriteHistory();
        foreach (var (key, values) in Values)
        {
            history.BeginDelete(key, "delete", []); // so that a key without values is read too
            foreach (var value in values)
            {
                history.Begin(key, value, []);
                history.Acknowledge(key, value);
            }
        }

        return Copies.CheckAsync(node, history, r);
    }

    /// <summary>Returns how many steps of each sequence plain reads show. Fails if a step is lost, or half applied.</summary>
    public Task<int[]> ReadStepsAsync(RealNode node) => ForEachAsync(node, (steps, redis) => steps.ReadAsync(redis, node));

    /// <summary>Does the same as <see cref="ReadStepsAsync"/> with one atomic operation for each sequence.</summary>
    public Task<int[]> ReadStepsAtomicallyAsync(RealNode node) =>
        ForEachAsync(node, (steps, redis) => steps.ReadAtomicallyAsync(redis, node));

    /// <summary>Deletes the keys of each sequence in one atomic operation, which shows that none of their slots is left blocked.</summary>
    public async Task DeleteStepsAsync(RealNode node) =>
        Assert.All(await ForEachAsync(node, static (steps, redis) => steps.DeleteAsync(redis)), Assert.Empty);

    // Requests that arrive together cost the nodes less. Each connection blocks a thread.
    private Task<T[]> ForEachAsync<T>(RealNode node, Func<StepSequence, RawRedis, Task<T>> ask)
    {
        Assert.Contains(Steps, static steps => steps.Acknowledged > 0);
        return Task.WhenAll(Steps.Select(steps => Task.Run(() => AskAsync(steps), Cancel)));

        async Task<T> AskAsync(StepSequence steps)
        {
            using var redis = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
            return await ask(steps, redis);
        }
    }
}
