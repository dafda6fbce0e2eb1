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

    /// <summary>Reads the keys that were written over HTTP through a node, from <paramref name="r"/> copies; null for the default.</summary>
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

    /// <summary>Returns how many steps of each sequence plain reads show through a node. Fails if a step is lost, or half applied.</summary>
    public Task<List<int>> ReadStepsAsync(RealNode node) => ReadStepsAsync(node, (steps, redis) => steps.ReadAsync(redis, node));

    /// <summary>Does the same as <see cref="ReadStepsAsync(RealNode)"/> with one atomic operation for each sequence.</summary>
    public Task<List<int>> ReadStepsAtomicallyAsync(RealNode node) =>
        ReadStepsAsync(node, (steps, redis) => steps.ReadAtomicallyAsync(redis, node));

    /// <inheritdoc cref="StepSequence.DeleteAsync"/>
    public async Task DeleteStepsAsync(RealNode node)
    {
        using var redis = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
        foreach (var steps in Steps)
        {
            await steps.DeleteAsync(redis);
        }
    }

    private async Task<List<int>> ReadStepsAsync(RealNode node, Func<StepSequence, RawRedis, Task<int>> read)
    {
        Assert.Contains(Steps, static steps => steps.Acknowledged > 0);
        using var redis = await RawRedis.ConnectAsync(node.RedisPort, Cancel);
        var shown = new List<int>();
        foreach (var steps in Steps)
        {
            shown.Add(await read(steps, redis));
        }

        return shown;
    }
}
