using Toystore.Core.Placement;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Clients;

/// <summary>A command of several keys is one operation.</summary>
public sealed class SeveralKeysTests
{
    private static readonly (string Request, string Reply)[] Story =
    [
        ("mset a 1 b 2 {a}c 3 a 4", "OK"),
        ("copy a d", "1"),
        ("copy b d", "0"),
        ("copy b d replace", "1"),
        ("del a b a none", "2"),
        ("unlink {a}c d", "2"),
        ("sadd {s}1 1 2", "2"),
        ("sadd {s}2 2 3", "2"),
        ("sunionstore u {s}1 {s}2", "3"),
        ("sinter u {s}1 {s}2", "[2]"),
        ("zunionstore z 2 u {s}1", "3"),
        ("zrangestore y z 0 1", "2"),
        ("sort u store {l}2", "3"),
        ("lmpop 3 none {l}1 {l}2 left", "[{l}2 [1]]"),
        ("blpop none {l}1 {l}2 0", "[{l}2 2]"),
        ("xadd {x}2 1-1 f v", "1-1"),
        ("xread streams none {x}1 {x}2 5 5 0", "[[{x}2 [[1-1 [f v]]]]]"),
        ("bitop or bits a b", "0"),
        ("pfmerge p a b", "OK"),
    ];

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Commands_across_slots_reply_alike_under_both_orders(bool ordersAll) => TestCluster.Run(ShapeOf(ordersAll), async cluster =>
        {
            foreach (var (request, reply) in Story)
            {
                Assert.Equal((request, reply), (request, await cluster.CallAsync(1, request)));
            }
        });

    [Theory]
    [InlineData(false, "{a}b")]
    [InlineData(false, "b")]
    [InlineData(true, "b")]
    public void Concurrent_MSETs_are_never_seen_mixed(bool ordersAll, string second) => TestCluster.Run(ShapeOf(ordersAll), async cluster =>
        {
            var random = new Random(1);
            foreach (var (from, to) in ((int, int)[])[(0, 1), (0, 2), (1, 0), (1, 2), (2, 0), (2, 1)])
            {
                cluster.Link(from, to).Delay = () => TimeSpan.FromMilliseconds(random.Next(5));
            }

            await Task.WhenAll(
                Enumerable
                    .Range(0, 3)
                    .Select(async node =>
                    {
                        for (var round = 0; round < 20; round++)
                        {
                            Assert.Equal("OK", await cluster.CallAsync(node, $"mset a {node} other 0 {second} {node}"));
                            Assert.Matches(@"^\[(\d) 0 \1\]$", await cluster.CallAsync(node, $"mget a other {second}"));
                        }
                    })
            );
        });

    [Theory]
    [InlineData("mget a b", @"^\[(nil 1|1 nil)\]$")]
    [InlineData("exists a b", "^1$")]
    public void A_read_of_several_keys_shows_no_write_in_part_that_comes_between_them(string request, string replies) =>
        TestCluster.Run(ShapeOf(ordersAll: true), async cluster =>
        {
            await cluster.CallAsync(0, "set a 1");
            cluster.Link(1, 0).Delay = cluster.Link(2, 0).Delay = static () => TimeSpan.FromMilliseconds(1);
            var renaming = RenameAsync();
            while (!renaming.IsCompleted)
            {
                Assert.Matches(replies, await cluster.CallAsync(1, request));
            }

            await renaming;

            async Task RenameAsync()
            {
                for (var round = 0; round < 20; round++)
                {
                    Assert.Equal("OK", await cluster.CallAsync(2, round % 2 == 0 ? "rename a b" : "rename b a"));
                }
            }
        });

    [Fact]
    public void A_copy_in_another_slot_keeps_the_content_type_and_the_encoding() =>
        TestCluster.Run(ShapeOf(ordersAll: false), async cluster =>
        {
            await cluster[0].PutAsync("a", new Value("x"u8.ToArray(), "text/plain") { ContentEncoding = "gzip" });
            Assert.Equal("1", await cluster.CallAsync(cluster.OwnersOf("a")[1], "copy a b"));
            var copy = Assert.Single(Assert.IsType<ReadOutcome.Found>(await cluster[0].GetAsync("b")).Values);
            Assert.Equal(("text/plain", "gzip"), (copy.ContentType, copy.ContentEncoding));
        });

    [Fact]
    public void A_request_with_too_many_keys_for_one_job_runs_in_parts() => TestCluster.Run(ShapeOf(ordersAll: true), async cluster =>
        {
            var keys = Enumerable.Range(0, 5000 + 1).Select(static index => $"{{t}}{index}").Append("other").ToList();
            var pairs = string.Join(' ', keys.Select(static key => $"{key} first"));
            Assert.Equal(["ERR", "nil"], [await cluster.CallAsync(1, $"mset {pairs} odd"), await cluster.CallAsync(1, "get other")]);
            Assert.Equal("OK", await cluster.CallAsync(1, $"mset {pairs} {{t}}0 last"));
            Assert.Equal("[last first]", await cluster.CallAsync(1, "mget {t}0 other"));
            Assert.Equal($"{keys.Count}", await cluster.CallAsync(1, $"del {string.Join(' ', keys)} {{t}}0"));
        });

    private static ClusterShape ShapeOf(bool ordersAll) =>
        new() { Settings = new ClusterSettings(ordersAll ? CommandOrder.All : CommandOrder.Slot, WithoutMajority.Merge) };
}
