using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Tests.Node.Collections;

namespace Toystore.Tests.Node.Worlds;

/// <summary>Sends each kind of atomic request through each node, and checks the replies. Nodes 0, 1 and 2 own the keys.</summary>
internal sealed class EveryRequest(TestCluster cluster)
{
    private readonly string _a = TagOf(cluster, "a");
    private readonly string _b = TagOf(cluster, "b");
    private int _runs;

    public async Task RunAsync()
    {
        for (var node = 0; node < cluster.Nodes.Count; node++)
        {
            _runs++;
            Assert.Equal($"[{_runs} {_runs}]", await cluster.ExecAsync(node, $"incr {_a}both", $"incr {_b}both"));
            Assert.Equal($"[{_runs} {_runs}]", await cluster.ExecAsync(node, $"get {_a}both", $"get {_b}both"));
            Assert.Equal($"{_runs}", await cluster.AskAsync(node, $"eval return(redis.call('incr',ARGV[1])) 1 {_a} {_b}unnamed"));
            await RunInSlotAsync(node, _a);
        }
    }

    private static string TagOf(TestCluster cluster, string prefix) =>
        $"{{{cluster.KeyWhere(static owners => owners[0] == 0 && owners.Max() == 2, prefix)}}}";

    private async Task RunInSlotAsync(int node, string tag)
    {
        Assert.Equal($"{(2 * _runs) - 1}", await cluster.AskAsync(node, $"incr {tag}count"));
        var lastWrite = new WriteOptions { Policy = ConflictPolicy.LastWriteWins };
        Assert.IsType<WriteOutcome.Done>(await cluster[node].UpdateAsync((Key)$"{tag}count", new Update.Add(1), lastWrite));
        var ifAbsent = new WriteOptions { Precondition = new Precondition.Absent() };
        Assert.IsType<WriteOutcome.Done>(await cluster[node].PutAsync((Key)$"{tag}{_runs}", TestCluster.Value("v"), ifAbsent));

        var commands = cluster.Nodes[node].Engine.Commands;
        var popping = commands.WaitAsync(Asking.WordsOf($"blpop {tag}list{_runs} 0"), new TaskCompletionSource().Task).AsTask();
        await cluster.PassAsync(20);
        Assert.Equal("1", await cluster.AskAsync((node + 1) % cluster.Nodes.Count, $"rpush {tag}list{_runs} job"));
        await cluster.PassAsync(20);
        Assert.True(popping.IsCompleted);
        Assert.Equal($"[{tag}list{_runs} job]", Asking.Text(await popping));
    }
}
