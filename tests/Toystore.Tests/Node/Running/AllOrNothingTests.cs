using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Running;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Running;

/// <summary>Operations that are done whole or not at all. Node 2 sends them.</summary>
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
                cluster.Part(1, 2);
                var first = ToystoreCommand.Of("SADD", a, "m");
                var second = ToystoreCommand.Of("SADD", b, "m");
                Assert.IsType<CommandOutcome.NotDone>(await CommitAsync(cluster, first, second));
                Assert.IsType<CommandOutcome.NotDone>(await CommitAsync(cluster, second));
                cluster.Heal();
                await cluster.PassAsync(10_000);
                Assert.Equal("[0 0]", await cluster.ExecAsync(0, $"exists {a}", $"exists {b}"));
            }
        );

    [Theory]
    [Slow]
    [InlineData("rename new live")]
    [InlineData("eval redis.call('sunionstore','live','new')redis.call('del','new') 0")]
    [InlineData("del live;copy new live;del new")]
    public void A_large_operation_is_whole_or_absent_wherever_its_leader_crashes(string operation)
    {
        const int Count = 12_000;
        var found = new HashSet<string>();
        foreach (var crash in Enum.GetValues<CrashPoint>())
        {
            LogWorld.Run(async cluster =>
            {
                await cluster.ExecAsync(0, "sadd live old", $"sadd new {ThreeOwners.Members(Count)}");
                await CrashDuringAsync(cluster, crash, () => cluster.ExecAsync(0, operation.Split(';')));

                var counts = await cluster.ExecAsync(2, "scard live", "scard new");
                found.Add(counts);
                await cluster.PassAsync(LogWorld.Settling);
                cluster.Crash(cluster.Leader()); // the next one has to load the sets from the copies
                await cluster.StartAsync(0);
                await cluster.PassAsync(LogWorld.Settling);
                Assert.Equal(counts, await cluster.ExecAsync(0, "scard live", "scard new"));
            });
        }

        Assert.Equal([$"[1 {Count}]", $"[{Count} 0]"], found);
    }

    [Fact]
    public void An_MSET_of_thousands_of_keys_is_whole_or_absent_wherever_its_leader_crashes()
    {
        var keys = Enumerable.Range(0, 6000).Select(static number => $"key{number}").ToList();
        var value = new string('v', 300);
        var found = new HashSet<string>();
        foreach (var crash in Enum.GetValues<CrashPoint>())
        {
            LogWorld.Run(async cluster =>
            {
                await CrashDuringAsync(cluster, crash, () => cluster.AskAsync(0, $"mset {string.Join($" {value} ", keys)} {value}"));
                found.Add(await cluster.AskAsync(2, $"exists {string.Join(' ', keys)}"));
            });
        }

        Assert.Equal(["0", $"{keys.Count}"], found);
    }

    [Fact]
    public void A_transaction_is_refused_for_its_own_size_and_not_for_that_of_its_batch() =>
        LogWorld.Run(async cluster =>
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

    // Node 0 leads, and the operation is that of its own client, so nobody sends it again.
    private static async Task CrashDuringAsync(TestCluster cluster, CrashPoint crash, Func<Task> operation)
    {
        await cluster.PassAsync(LogWorld.Settling);
        foreach (var link in (Link[])[cluster.Link(0, 1), cluster.Link(0, 2)])
        {
            var messages = 0;
            link.Rule = request =>
            {
                var isLost = (crash, request) switch
                {
                    (CrashPoint.WithinEntry, PeerRequest.ToVoter({ Length: > 1000 } bytes)) => bytes.Length < 1 << 20 || messages++ > 0,
                    (CrashPoint.WithinRecords, PeerRequest.ToOwner(var bytes)) => bytes.Length > 100_000 && messages++ > 0,
                    _ => false,
                };
                return isLost ? Passage.LoseRequest : Passage.Deliver;
            };
        }

        _ = operation();
        await cluster.PassAsync(crash == CrashPoint.WithinRecords ? 5500 : 100);
        cluster.Crash(0);
        cluster.Heal();
    }

    private static async Task<CommandOutcome> CommitAsync(TestCluster cluster, params ToystoreCommand[] commands)
    {
        var parsed = ParsedRequest.Of(new CommandRequest(commands) { IsTransaction = true });
        return parsed.OutcomeOf(
            await cluster.Nodes[2].Engine.Commands.RunAsync(new Operation(parsed.Transaction!) { IsTransaction = true }),
            valueBytesMax: 16 << 20
        );
    }

    private static void Run(Func<TestCluster, Key, Key, Task> scenario) =>
        LogWorld.Run(LogWorld.Five with { Members = 7 }, cluster => scenario(cluster, cluster.KeyOf(1, 2, 3), cluster.KeyOf(4, 5, 6)));

    private enum CrashPoint
    {
        WithinEntry, // the followers have at most its first piece
        AfterCommit,
        WithinRecords, // the other owners have only the first message of records
    }
}
