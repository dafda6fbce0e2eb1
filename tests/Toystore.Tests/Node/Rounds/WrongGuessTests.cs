using Toystore.Commands;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>Five nodes, N = 3: a script at the hub guesses a key that it turns out not to need.</summary>
public sealed class WrongGuessTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_needless_key_in_a_slot_without_a_quorum_does_not_fail_the_script(bool isBorrowed) =>
        TestCluster.Run(new ClusterShape(Members: 5), async cluster =>
        {
            const string Script =
                "if redis.call('exists', ARGV[1]) == 0 then redis.call('get', ARGV[2]) end return redis.call('incr', KEYS[1])";
            var counter = cluster.KeyWhere(static owners => owners.Max() == 2, "counter");
            var present = cluster.KeyWhere(static owners => owners.Max() == 2, "present");
            var needless = cluster.KeyWhere(static owners => owners.Min() == 2, "needless");
            await cluster.ExecAsync(0, $"incr {counter}", $"incr {present}", $"incr {(isBorrowed ? needless : present)}");
            cluster.Part(3, 4);

            var reply = await cluster.Nodes[0].Engine.Commands.RunAsync(Words.Of("eval", Script, 1, counter, present, needless));

            Assert.Equal("2", Asking.Text(reply));
        });
}
