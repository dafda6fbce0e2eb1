using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Jobs;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Voting;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Rounds;

/// <summary>Transactions that roll back, sent to a leader at another node. Their two keys have no owner in common.</summary>
public sealed class AllOrNothingTests
{
    [Fact]
    public void Errors_and_failed_conditions_reach_the_sender_and_leave_nothing_behind() =>
        Run(
            async (cluster, a, b) =>
            {
                var set = ToystoreCommand.Of("SET", a, "v") with { ContentType = "text/plain" };
                var add = ToystoreCommand.Of("SADD", b, "m");
                var wrongType = await CommitAsync(cluster, set, add, ToystoreCommand.Of("INCR", b));
                Assert.True(Assert.IsType<CommandOutcome.Invalid>(wrongType).IsWrongType);
                var imitated = await CommitAsync(cluster, set, add, ToystoreCommand.Of("EVAL", "return {err='UNKNOWN item'}", 0));
                Assert.Equal(new CommandOutcome.Invalid("UNKNOWN item"), imitated);
                var unexpected = await CommitAsync(cluster, set, add with { Expected = new CommandOutcome.Number(0) });
                Assert.Equal(new CommandOutcome.ConditionFailed(1), unexpected);
                Assert.Equal("[0 0]", await cluster.ExecAsync(0, $"exists {a}", $"exists {b}"));

                Assert.IsType<CommandOutcome.Many>(await CommitAsync(cluster, set, add));
                Assert.Equal("text/plain", Assert.IsType<ReadOutcome.Found>(await cluster[5].GetAsync(a)).Values[0].ContentType);
            }
        );

    [Fact]
    public void Merging_writes_are_refused_together_without_a_majority() =>
        Run(
            async (cluster, a, b) =>
            {
                cluster.Part(0, 1, 2, 4);
                var first = ToystoreCommand.Of("SADD", a, "m");
                var second = ToystoreCommand.Of("SADD", b, "m");
                Assert.IsType<CommandOutcome.NotDone>(await CommitAsync(cluster, first, second));
                Assert.IsType<CommandOutcome.NotDone>(await CommitAsync(cluster, second));
                cluster.Heal();
                await cluster.PassAsync(10_000);
                Assert.Equal("[0 0]", await cluster.ExecAsync(0, $"exists {a}", $"exists {b}"));
            }
        );

    [Fact]
    public void A_transaction_and_a_concurrent_write_that_exceed_one_write_set_both_succeed() =>
        TestCluster.Run(async cluster =>
        {
            var members = string.Join(' ', Enumerable.Range(0, 10_100));
            var first = cluster.ExecAsync(2, "incr {t}first"); // the next two queue up behind it
            var transaction = CommitAsync(cluster, ToystoreCommand.Of("INCR", "{t}n"), ToystoreCommand.Of("DEL", "{t}first"));
            var large = cluster.ExecAsync(2, "sadd {t}set " + members);
            Assert.Equal("[1]", await first);
            Assert.IsType<CommandOutcome.Many>(await transaction);
            Assert.Equal("[10100]", await large);

            var copy = await CommitAsync(cluster, ToystoreCommand.Of("INCR", "{t}n"), ToystoreCommand.Of("COPY", "{t}set", "{t}copy"));
            Assert.Equal(NotDoneReason.TooLarge, Assert.IsType<CommandOutcome.NotDone>(copy).Reason);
            Assert.Equal("[2 0]", await cluster.ExecAsync(2, "incr {t}n", "exists {t}copy"));
        });

    [Fact]
    public void A_transaction_whose_overhead_exceeds_one_write_set_writes_nothing() =>
        TestCluster.Run(async cluster =>
        {
            var strings = Enumerable.Range(0, 32).Select(static n => ToystoreCommand.Of("SETRANGE", $"{{t}}{n}", (1 << 20) - 200, "x"));
            var members = Enumerable.Range(0, 700).Select(static n => ToystoreCommand.Of("SADD", "{t}s", n));
            var refusal = Assert.IsType<CommandOutcome.NotDone>(await CommitAsync(cluster, [.. strings, .. members]));
            Assert.Equal(NotDoneReason.TooLarge, refusal.Reason);
            Assert.Contains("overhead", refusal.Detail, StringComparison.Ordinal);
            Assert.Equal("[0 0]", await cluster.ExecAsync(2, "exists {t}0", "exists {t}s"));
        });

    private static async Task<CommandOutcome> CommitAsync(TestCluster cluster, params ToystoreCommand[] commands)
    {
        var parsed = ParsedRequest.Of(new CommandRequest(commands) { IsTransaction = true });
        return parsed.OutcomeOf(
            await cluster.Nodes[2].Engine.Commands.RunAsync(new Job(parsed.Transaction!) { IsTransaction = true }),
            valueBytesMax: 16 << 20
        );
    }

    private static void Run(Func<TestCluster, Key, Key, Task> scenario) =>
        TestCluster.Run(VotingWorld.Five with { Members = 7 }, cluster =>
            scenario(cluster, cluster.KeyOf(1, 2, 3), cluster.KeyOf(4, 5, 6))
        );
}
