using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Abstractions;

/// <summary>Workers whose commands fail. The test cluster only provides the virtual clock.</summary>
public sealed class ToystoreQueueTests
{
    private static readonly CommandOutcome Lost = new CommandOutcome.Unknown("The connection broke.");
    private static readonly CommandOutcome Refused = new CommandOutcome.NotDone(NotDoneReason.Unavailable, "There is no leader.");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_idle_worker_outlasts_a_failover_and_loses_no_item(bool runsDespiteFailure) =>
        TestCluster.Run(async cluster =>
        {
            var store = new InMemoryToystore(cluster.Time);
            var failing = new Failing(store, cluster.Time) { Failure = runsDespiteFailure ? Lost : Refused };
            var worker = failing.GetQueue<int>("jobs").DequeueAsync().AsTask();
            await cluster.PassAsync(5_000);
            await store.GetQueue<int>("jobs").EnqueueAsync(7);
            await cluster.PassAsync(5_000);
            failing.Failure = null;
            Assert.Equal(7, await worker);
        });

    [Fact]
    public void A_lasting_outage_is_an_error_and_not_an_empty_queue() =>
        TestCluster.Run(async cluster =>
        {
            var queue = new Failing(new InMemoryToystore(cluster.Time), cluster.Time) { Failure = Lost }.GetQueue<int>("jobs");
            foreach (var wait in new[] { TimeSpan.FromSeconds(3), Timeout.InfiniteTimeSpan })
            {
                var problem = await Assert.ThrowsAsync<ToystoreException>(() =>
                    queue.TryDequeueAsync(wait, cancellationToken: CancellationToken.None).AsTask()
                );
                Assert.Equal((ToystoreError.Unavailable, false), (problem.Reason, problem.MayBeDone));
            }
        });

    [Fact]
    public void An_unknown_pop_and_an_unreachable_store_are_reported_at_once() =>
        TestCluster.Run(async _ =>
        {
            var store = new InMemoryToystore(new FakeTimeProvider());
            var queue = store.GetQueue<int>("jobs");
            await queue.EnqueueAsync(7);
            store.AnswerUnknown();
            Assert.Equal(
                ToystoreError.OutcomeUnknown,
                (
                    await Assert.ThrowsAsync<ToystoreException>(() =>
                        queue.DequeueAsync(cancellationToken: CancellationToken.None).AsTask()
                    )
                ).Reason
            );
            store.IsAvailable = false;
            Assert.Equal(
                ToystoreError.Unavailable,
                (
                    await Assert.ThrowsAsync<ToystoreException>(() =>
                        queue.DequeueAsync(cancellationToken: CancellationToken.None).AsTask()
                    )
                ).Reason
            );
        });

    [Fact]
    public void A_worker_gets_items_from_a_node_that_refuses_BLMOVE() =>
        TestCluster.Run(async cluster =>
        {
            var store = new Failing(new InMemoryToystore(cluster.Time), cluster.Time)
            {
                Only = "BLMOVE",
                Failure = new CommandOutcome.Invalid("No."),
            };
            var worker = store.GetQueue<int>("jobs").DequeueAsync().AsTask();
            await cluster.PassAsync(2_500);
            await store.GetQueue<int>("jobs").EnqueueAsync(7);
            Assert.Equal(7, await worker);
        });

    [Fact]
    public void A_bad_item_that_cannot_be_put_back_is_in_the_exception() =>
        TestCluster.Run(async cluster =>
        {
            var store = new InMemoryToystore(cluster.Time);
            await store.GetQueue<string>("jobs").EnqueueAsync("seven");
            var queue = new Failing(store, cluster.Time) { Only = "RPUSH", Failure = Refused }.GetQueue<int>("jobs");
            var problem = await Assert.ThrowsAsync<ToystoreException>(() =>
                queue.DequeueAsync(cancellationToken: CancellationToken.None).AsTask()
            );
            Assert.True(problem.MayBeDone);
            Assert.Equal("seven"u8, problem.UnreadableBytes.Span);
        });

    private sealed class Failing(IToystore store, TimeProvider time) : DelegatingToystore(store)
    {
        public string? Only { get; init; }

        public CommandOutcome? Failure { get; set; }

        public override async ValueTask<CommandOutcome> ExecuteAsync(KeyCommand command, CancellationToken cancellationToken = default)
        {
            var failure = Only is null || Only == command.Name ? Failure : null;
            if (failure is CommandOutcome.Unknown)
            {
                await RunAsync(command, cancellationToken);
            }

            return failure ?? await RunAsync(command, cancellationToken);
        }

        // The store wakes a blocked command on the thread pool, which the virtual clock forbids. So the wait happens here.
        private async ValueTask<CommandOutcome> RunAsync(KeyCommand command, CancellationToken cancellationToken)
        {
            if (
                command.Name is "BLMOVE" or "BLPOP"
                && await base.ExecuteAsync(KeyCommand.Of("LLEN", command.Key), cancellationToken) is CommandOutcome.Number { Value: 0 }
            )
            {
                await Task.Delay(TimeSpan.FromSeconds(1), time, cancellationToken);
                return new CommandOutcome.Nothing();
            }

            return await base.ExecuteAsync(command, cancellationToken);
        }
    }
}
