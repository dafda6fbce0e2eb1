using System.Text;
using Toystore.Node;
using Toystore.Simulation.Disks;
using Toystore.Simulation.Worlds;
using Toystore.Tests.Node.Collections;

namespace Toystore.Tests.Node.Quorum;

/// <summary>One of five nodes is stopped while forty clients write through the others: whole nodes over simulated wires.</summary>
public sealed class HandoverTests
{
    private const int Keys = 15;
    private const int SyncMicroseconds = 8_000; // so that some writes are always under way

    [Fact]
    public void No_plain_write_fails() =>
        Assert.All(Run(static (node, key) => node.Store.PutAsync(key, new Value(new byte[1]))), static answer =>
            Assert.IsType<WriteOutcome.Done>(answer.Result)
        );

    [Fact]
    public void No_increment_of_a_string_fails_and_no_number_is_given_out_twice() =>
        AssertCounted(
            Run(
                static async (node, key) =>
                {
                    var written = await node.Store.UpdateAsync(key, new Update.Add(1));
                    return written is WriteOutcome.Done { Update.Value: { } sum } ? Encoding.ASCII.GetString(sum.Bytes.Span) : $"{written}";
                }
            )
        );

    [Fact]
    public void No_increment_of_a_field_fails_and_no_number_is_given_out_twice() =>
        AssertCounted(Run(static async (node, key) => Asking.Text(await node.Commands.RunAsync(Asking.WordsOf($"hincrby {key} field 1")))));

    private static void AssertCounted(List<(string Key, string Result)> answers) =>
        Assert.All(answers.GroupBy(static answer => answer.Key, static answer => answer.Result), static numbers =>
            Assert.Equal(
                Enumerable.Range(1, numbers.Count()).Select(static number => $"{number}"),
                numbers.OrderBy(static number => number.Length).ThenBy(static number => number, StringComparer.Ordinal)
            )
        );

    private static List<(string Key, T Result)> Run<T>(Func<NodeEngine, string, ValueTask<T>> write)
    {
        var world = new World(
            1,
            new Shape
            {
                Members = 5,
                SiblingsMax = 1000,
                Work = new Shape().Work with { WaitTimeout = TimeSpan.FromSeconds(1) },
            }
        );
        var answers = new List<(string, T)>();
        var hasStopped = false;
        world.Loop.Run(async () =>
        {
            await world.StartAllAsync();
            await world.Loop.PassAsync(TimeSpan.FromSeconds(5));
            foreach (var node in world.Nodes)
            {
                node.Conditions.Sync = Latency.Microseconds(SyncMicroseconds);
            }

            var clients = Enumerable.Range(0, 40).Select(KeepWritingAsync).ToList();
            await world.Loop.PassAsync(TimeSpan.FromMilliseconds(300));
            await world.Nodes[4].StopAsync();
            await world.Loop.PassAsync(TimeSpan.FromMilliseconds(300));
            hasStopped = true;
            await Task.WhenAll(clients);
        });
        return answers;

        async Task KeepWritingAsync(int client)
        {
            for (var key = $"{client % Keys}"; !hasStopped; await world.Loop.PassAsync(TimeSpan.FromMilliseconds(1)))
            {
                answers.Add((key, await world.AskNodeAsync(client % 4, node => write(node, key), whenGone: default!)));
            }
        }
    }
}
