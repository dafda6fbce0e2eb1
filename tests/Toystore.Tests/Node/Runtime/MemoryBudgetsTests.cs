namespace Toystore.Tests.Node.Runtime;

public sealed class MemoryBudgetsTests
{
    private const long Mebibyte = 1 << 20;

    /// <summary>What .NET may use in a container of 1 GiB: 60 %.</summary>
    private const long Least = 614 * Mebibyte;

    [Theory]
    [InlineData(96, 12, 2, 6, 12, 32, 6)]
    [InlineData(768, 96, 16, 48, 96, 128, 48)]
    [InlineData(65536, 256, 32, 64, 128, 128, 8192)]
    public void Each_consumer_has_its_share_up_to_a_limit(
        long available,
        long clientValues,
        long valuesBeingWritten,
        long peerQueue,
        long peerRequests,
        long diskQueue,
        long records
    )
    {
        var shares = new MemoryBudgets(available * Mebibyte);
        Assert.Equal(
            [clientValues, valuesBeingWritten, peerQueue, peerRequests, diskQueue, records],
            (
                (long[])
                    [
                        shares.ClientValues,
                        shares.ValuesBeingWritten,
                        shares.PeerQueue,
                        shares.PeerRequests,
                        shares.DiskQueue,
                        shares.Records,
                    ]
            ).Select(bytes => bytes / Mebibyte)
        );
    }

    [Fact]
    public void All_memory_shares_together_fit_into_the_smallest_node()
    {
        var shares = new MemoryBudgets(Least);

        // A value on its way is in memory about six times: as it came, as a record, as frames to the others, for the disk. One is let in
        // even if it is larger than the share. Since there are so few at a time, all connections together hold about the share of one.
        var onTheWay = 6 * Math.Max(shares.ValuesBeingWritten, 16 * Mebibyte);
        Assert.InRange(
            (shares.ClientValues * 3 / 2)
                + (2 * onTheWay) // to the owners, and from them
                + shares.PeerQueue
                + shares.PeerRequests
                + shares.DiskQueue
                + shares.Records,
            1,
            Least
        );
    }

    [Fact]
    public void Available_memory_is_known_before_the_first_garbage_collection() =>
        Assert.InRange(MemoryBudgets.OfProcess.Available, 64 * Mebibyte, long.MaxValue);
}
