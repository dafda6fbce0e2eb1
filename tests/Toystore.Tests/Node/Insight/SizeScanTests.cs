using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Insight;
using Toystore.Node.Peers.Messages;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Insight;

public sealed class SizeScanTests
{
    private static readonly ClusterShape Shape = new(Members: 5);

    [Fact]
    public void Live_keys_are_counted_once_by_prefix_type_and_database() => TestCluster.Run(Shape, async cluster =>
        {
            string[] requests =
            [
                "SET a:x:1 v",
                "SET a:x:2 v",
                "HSET a:y/1 f v",
                "SET bare v",
                "SET a:gone v",
                "DEL a:gone",
                "SET a:old v PX 5",
            ];
            foreach (var request in requests)
            {
                await cluster.AskAsync(0, request);
            }

            await cluster.PutAsync(0, Key.From(Databases.Join(3, new byte[] { (byte)'b', (byte)':', 0xFF })), new string('v', 100_000));
            await cluster.PassAsync(100);
            var report = await ScanAsync(cluster);
            Assert.Equal((5, Slot.Count, true), (report.Keys, report.SlotsScanned, report.Done));
            Assert.Equal(
                "b:=1 a:=3 =1; string=4 hash=1; 3=1 0=4",
                $"{Text(report.Prefixes)}; {Text(report.Types)}; {Text(report.Databases)}"
            );
            Assert.Equal((3, @"b:\xff"), (report.Largest[0].Database, report.Largest[0].Key));
            Assert.InRange(report.Largest[0].Bytes, 100_000, 100_200);
            Assert.Equal("a:x:=2 a:y/=1", Text((await ScanAsync(cluster, "a:")).Prefixes.OrderBy(static group => group.Name)));
        });

    [Fact]
    public void Another_owner_finishes_a_collection_without_loading_it() => TestCluster.Run(Shape, async cluster =>
        {
            var key = cluster.KeyWhere(static owners => owners is [1, 2, ..]);
            await cluster.AskAsync(0, $"RPUSH {key} {string.Join(' ', Enumerable.Range(0, 5000))}");
            await cluster.AskAsync(0, $"MSET {string.Join(' ', Enumerable.Range(0, 600).Select(number => $"{{{key}}}{number} v"))}");
            await cluster.PassAsync(100);
            var healthy = await ScanAsync(cluster);
            cluster.Link(0, 1).Rule = static request => ContinuesCollection(request) ? Passage.Refuse : Passage.Deliver;
            var report = await ScanAsync(cluster);
            Assert.Equal((601, healthy.Bytes, 0), (report.Keys, report.Bytes, report.SlotsMissed));
            Assert.InRange(report.Largest[0].Bytes, 5000 * 40, 5000 * 200);
            Assert.Equal("n2", Assert.Single(report.Missing).Id);
            Assert.Equal(0, cluster.Nodes[2].Engine.CollectionBytes);

            static bool ContinuesCollection(PeerRequest request) =>
                request is PeerRequest.Insight(var message)
                && InsightJson.Parse(message, InsightJson.Default.InsightQuestion) is { Sizes.From.Collection: not null };
        });

    [Fact]
    public void Slots_without_a_reachable_owner_are_reported() => TestCluster.Run(Shape, async cluster =>
        {
            cluster.Isolate(0);
            var own = cluster.Nodes[0].Engine.Snapshot.Ring.SlotsOf(cluster.Nodes[0].Id).Length;
            var report = await ScanAsync(cluster);
            Assert.Equal((own, Slot.Count - own, 4), (report.SlotsScanned, report.SlotsMissed, report.Missing.Count));
        });

    [Fact]
    public void A_scan_pauses_as_long_as_a_page_took_and_stops_when_cancelled() =>
        TestCluster.Run(new ClusterShape(1, 1, 1, 1), async cluster =>
        {
            await cluster.AskAsync(0, $"MSET {string.Join(' ', Enumerable.Range(0, 200).Select(static number => $"k{number} v"))}");
            var readingMilliseconds = 0;
            cluster.Nodes[0].Store.Paging = () =>
            {
                readingMilliseconds += 10;
                return cluster.PassAsync(10);
            };
            using var stop = new CancellationTokenSource();
            var scan = ScanAsync(cluster, "", stop.Token);
            await cluster.PassAsync(2000);
            stop.Cancel();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => scan);
            await cluster.PassAsync(2000);
            Assert.InRange(readingMilliseconds, 800, 1300);
        });

    [Fact]
    public void Too_many_prefixes_keep_the_large_ones_and_the_total()
    {
        var totals = new SizeTotals();
        foreach (var numbers in Enumerable.Range(0, 30_000).Chunk(1000))
        {
            var page = new SizeTotals();
            page.Add("large:k"u8, "string", 100, skip: 0, isEvictable: true);
            Array.ForEach(numbers, number => page.Add(Encoding.ASCII.GetBytes($"{number}:k"), "string", 1, skip: 0, isEvictable: true));
            totals.Add(page.ToReport(0, int.MaxValue));
        }

        var report = totals.ToReport(0, int.MaxValue);
        Assert.Equal((30_030, false, new SizeGroup("large:", 30, 3000)), (report.Keys, report.PrefixesAreExact, report.Prefixes[0]));
        Assert.InRange(report.Prefixes.Count, 1, SizeTotals.PrefixesMax);
    }

    private static async Task<BigReport> ScanAsync(TestCluster cluster, string prefix = "", CancellationToken? stop = null)
    {
        BigReport? last = null;
        await foreach (var report in cluster.Nodes[0].Engine.Insight.ScanAsync(null, Encoding.UTF8.GetBytes(prefix), 10, stop ?? default))
        {
            last = report;
        }

        return last!;
    }

    private static string Text(IEnumerable<SizeGroup> groups) =>
        string.Join(' ', groups.Select(static group => $"{group.Name}={group.Keys}"));
}
