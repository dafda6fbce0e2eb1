using Toystore.Node.Runtime;

namespace Toystore.Tests.Node.Operators;

public sealed class LatencyTests
{
    private readonly LatencyCounts _counts = new();

    [Theory]
    [InlineData(-1, 0, 0)]
    [InlineData(0, 0, 0)]
    [InlineData(15, 15, 15)]
    [InlineData(16, 16, 17)]
    [InlineData(17, 16, 17)]
    [InlineData(18, 17, 19)]
    [InlineData(31, 23, 31)]
    [InlineData(32, 24, 35)]
    [InlineData(1000, 63, 1023)]
    [InlineData(long.MaxValue, 271, (1L << 36) - 1)]
    public void A_bucket_ends_at_most_an_eighth_above_what_it_counts(long microseconds, int bucket, long top) =>
        Assert.Equal((bucket, top), (LatencyCounts.BucketOf(microseconds), LatencyCounts.TopOf(LatencyCounts.BucketOf(microseconds))));

    [Fact]
    public void Buckets_leave_nothing_out_and_do_not_overlap()
    {
        for (var bucket = 1; bucket < LatencyCounts.Buckets; bucket++)
        {
            Assert.Equal(
                (bucket - 1, bucket),
                (LatencyCounts.BucketOf(LatencyCounts.TopOf(bucket - 1)), LatencyCounts.BucketOf(LatencyCounts.TopOf(bucket - 1) + 1))
            );
        }
    }

    [Fact]
    public void Resetting_one_window_does_not_affect_another()
    {
        var one = new LatencyWindow(_counts);
        var other = new LatencyWindow(_counts);
        Take(99, 10);
        Take(1, 1000);
        Assert.Equal((100, 10, 10), Look(one));
        one.Turn();
        Assert.Equal((0, 0, 0), Look(one));
        Take(98, 10);
        Take(2, 1000);
        Assert.Equal((100, 10, 1023), Look(one));
        Assert.Equal((200, 10, 1023), Look(other));
    }

    private void Take(int requests, double microseconds)
    {
        for (var i = 0; i < requests; i++)
        {
            _counts.Count(TimeSpan.FromMicroseconds(microseconds));
        }
    }

    private static (long Requests, double Median, double P99) Look(LatencyWindow window) =>
        (window.Look(), window.AllButOneIn(2).TotalMicroseconds, window.AllButOneIn(100).TotalMicroseconds);
}
