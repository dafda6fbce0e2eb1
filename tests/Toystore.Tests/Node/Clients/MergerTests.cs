using Toystore.Core;
using Toystore.Node.Collections;
using Toystore.Node.Running;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Clients;

/// <summary>The memory and the limits of merged operations. Nodes 3 and 4 are cut off from the log, and one of them owns the key.</summary>
public sealed class MergerTests
{
    private const int OpenBytesMax = 3 << 20;
    private const int Mebibyte = 1 << 20;

    [Fact]
    public void A_write_that_throws_leaves_no_element_in_memory() =>
        Run(
            async (cluster, key) =>
            {
                await cluster.CallAsync(3, $"sadd {key} a");
                cluster.Nodes[3].Store.WhenAsked = static batch =>
                {
                    if (batch.Elements() > 0)
                    {
                        throw new InsufficientMemoryException();
                    }
                };
                await Assert.ThrowsAsync<InsufficientMemoryException>(() => cluster.CallAsync(3, $"sadd {key} b"));
                cluster.Nodes[3].Store.WhenAsked = null;

                Assert.Equal("[a]", await cluster.CallAsync(3, $"smembers {key}"));
            }
        );

    [Fact]
    public void A_transaction_whose_reply_is_too_large_writes_nothing() =>
        Run(
            async (cluster, key) =>
            {
                await cluster.CallAsync(3, $"set {key} {new string('x', Mebibyte)}");
                var reads = Enumerable.Repeat($"get {key}", (OperationCodec.BytesMax / Mebibyte) + 1);

                Assert.Equal("ERR", await cluster.ExecAsync(4, [$"set {key} {new string('y', Mebibyte)}", .. reads]));
                Assert.Equal("x", await cluster.CallAsync(3, $"getrange {key} 0 0"));
            }
        );

    [Fact]
    public void An_operation_whose_keys_are_too_large_together_is_split_or_refused() =>
        Run(
            async (cluster, key) =>
            {
                var keys = Enumerable.Range(0, 4).Select(number => $"{{{key}}}{number}").ToList();
                foreach (var each in keys)
                {
                    await cluster.CallAsync(3, $"set {each} {new string('x', Mebibyte)}");
                }

                Assert.Equal("OOM", await cluster.ExecAsync(4, [.. keys.Select(static each => $"strlen {each}")]));
                Assert.Equal("4", await cluster.CallAsync(4, $"exists {string.Join(' ', keys)}"));
            }
        );

    [Fact]
    public void A_delete_plans_only_the_first_removals_of_a_large_set_before_it_writes() =>
        Run(
            async (cluster, key) =>
            {
                const int Members = 5000;
                await cluster.CallAsync(3, $"sadd {key} {ThreeOwners.Members(Members)}");
                var allocated = 0L;
                var before = GC.GetAllocatedBytesForCurrentThread();
                cluster.Nodes[3].Store.WhenAsked = _ =>
                {
                    allocated = GC.GetAllocatedBytesForCurrentThread() - before;
                    cluster.Nodes[3].Store.WhenAsked = null;
                };

                Assert.Equal("1", await cluster.CallAsync(3, $"del {key}"));
                Assert.InRange(allocated, 1, 350 * Members); // a planned removal takes more than that
            }
        );

    private static void Run(Func<TestCluster, Key, Task> scenario) =>
        LogWorld.Run(
            LogWorld.Five with
            {
                Set = static options => options.StaleReads = true,
                Seams = static seams => seams with { Packing = PackingLimits.None, OpenBytesMax = OpenBytesMax },
            },
            async cluster =>
            {
                cluster.Part(3, 4);
                await cluster.PassAsync(3000);
                await scenario(cluster, cluster.KeyOf(1, 2, 3));
            }
        );
}
