using Toystore.Caching.Hybrid;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Caching;

public sealed class InvalidationLogTests
{
    [Fact]
    public void Each_other_instance_receives_an_invalidation_once() =>
        TestCluster.Run(async cluster =>
        {
            var logs = Enumerable.Range(0, 3).Select(node => new InvalidationLog(cluster[node], "cache:", cluster.Time)).ToList();
            Assert.Empty((await logs[1].ReadAsync(default))!);
            await Task.WhenAll(
                logs[0].TellAsync(InvalidationKind.Entry, "key"),
                logs[0].TellAsync(InvalidationKind.Tag, "täg"),
                logs[2].TellAsync(InvalidationKind.Entry, "other")
            );
            Assert.Equal(["Entry key", "Entry other", "Tag täg"], await HearAsync(logs[1]));
            Assert.Equal(["Entry other"], await HearAsync(logs[0]));
            Assert.Equal([], await HearAsync(logs[1]));
            await logs[0].TellAsync(InvalidationKind.Entry, "key");
            Assert.Equal(["Entry key"], await HearAsync(logs[1]));
        });

    [Fact]
    public void A_listener_misses_no_invalidation_from_concurrent_senders() =>
        TestCluster.Run(async cluster =>
        {
            var heard = new List<string>();
            var isOver = false;
            var telling = Task.WhenAll(
                Enumerable
                    .Range(0, 2)
                    .Select(async node =>
                    {
                        var log = new InvalidationLog(cluster[node], "cache:", cluster.Time);
                        for (var i = 0; i < 300; i++)
                        {
                            await log.TellAsync(InvalidationKind.Entry, $"{node}-{i}");
                            await Task.Delay(TimeSpan.FromMilliseconds(300), cluster.Time);
                        }

                        isOver = true;
                    })
            );
            var listener = new InvalidationLog(cluster[2], "cache:", cluster.Time);
            while (!isOver || !telling.IsCompleted)
            {
                heard.AddRange(await HearAsync(listener));
                await Task.Delay(TimeSpan.FromMilliseconds(500), cluster.Time);
            }

            heard.AddRange(await HearAsync(listener));
            Assert.Equal(600, heard.Count);
            Assert.Equal(600, heard.Distinct().Count());
        });

    [Fact]
    public void Too_many_invalidations_clear_the_whole_local_cache() =>
        TestCluster.Run(async cluster =>
        {
            var teller = new InvalidationLog(cluster[0], "cache:", cluster.Time);
            var listener = new InvalidationLog(cluster[1], "cache:", cluster.Time);
            await Task.WhenAll(
                Enumerable.Range(0, 10_000).Select(i => teller.TellAsync(InvalidationKind.Entry, $"a longer name of an entry {i}"))
            );
            Assert.Equal(10_000, (await HearAsync(listener)).Count);
            await teller.TellAsync(InvalidationKind.Entry, "one more");
            await teller.TellAsync(InvalidationKind.Tag, "and one more");
            Assert.Equal(["All ", "All "], await HearAsync(listener));
            await Task.Delay(InvalidationLog.Span, cluster.Time);
            await teller.TellAsync(InvalidationKind.Entry, "key");
            Assert.Equal(["Entry key"], await HearAsync(listener));
        });

    [Fact]
    public void Invalidation_records_expire() =>
        TestCluster.Run(async cluster =>
        {
            await new InvalidationLog(cluster[0], "cache:", cluster.Time).TellAsync(InvalidationKind.Entry, "key");
            Assert.Single(Assert.IsType<ListOutcome.Page>(await cluster[0].ListAsync()).Keys);
            await Task.Delay(4 * InvalidationLog.Span, cluster.Time);
            Assert.Empty(Assert.IsType<ListOutcome.Page>(await cluster[0].ListAsync()).Keys);
        });

    private static async Task<List<string>> HearAsync(InvalidationLog log) =>
        [.. (await log.ReadAsync(default))!.Select(each => $"{each.Kind} {each.Name}").Order(StringComparer.Ordinal)];
}
