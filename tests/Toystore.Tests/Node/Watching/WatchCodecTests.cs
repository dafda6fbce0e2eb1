using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Watching;
using Toystore.Tests.Core.Healing;

namespace Toystore.Tests.Node.Watching;

/// <summary>The messages of watches, whole and damaged.</summary>
public sealed class WatchCodecTests
{
    private static readonly SlotSet Slots = new([Slot.Of((Key)"a"), Slot.Of((Key)"b")]);
    private static readonly Observation[] Observations = [new("a", Container.Empty, ObservationKind.Expired)];

    private static readonly WatchRequest[] Requests =
    [
        new WatchRequest.Poll(7, 1, null),
        new WatchRequest.Poll(7, 0, new Interests(["cart:"u8.ToArray(), default], WantsEvents: true)),
        new WatchRequest.Wake(7, Closes: true),
        new WatchRequest.Scan(Slots, "cart:"u8.ToArray(), new SlotReadings(), ListsAll: true, "a"),
    ];

    private static readonly WatchReply[] Replies =
    [
        new WatchReply.Broken(),
        new WatchReply.Purged(),
        new WatchReply.Polled(Observations, [new KeyEvent("a", "set", default)], new OwnerReport(Slots, new SlotReadings())),
        new WatchReply.Page(Observations, "a"),
    ];

    [Fact]
    public void A_message_is_read_as_it_was_written()
    {
        Assert.All(Requests.Select(WatchCodec.Encode), bytes => Assert.Equal(bytes, WatchCodec.Encode(WatchCodec.ReadRequest(bytes)!)));
        Assert.All(Replies.Select(WatchCodec.Encode), bytes => Assert.Equal(bytes, WatchCodec.Encode(WatchCodec.ReadReply(bytes)!)));
    }

    [Fact]
    public void A_damaged_message_neither_throws_nor_allocates_much()
    {
        var random = new Random(1);
        byte[][] samples =
        [
            .. Requests.Select(WatchCodec.Encode).Concat(Replies.Select(WatchCodec.Encode)).Select(static bytes => bytes.ToArray()),
        ];
        for (var left = 50_000; left > 0; left--)
        {
            var bytes = ExchangeCodecTests.Mutate(samples[random.Next(samples.Length)], random);
            var before = GC.GetAllocatedBytesForCurrentThread();
            _ = (WatchCodec.ReadRequest(bytes), WatchCodec.ReadReply(bytes));
            Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 1 << 20);
        }
    }
}
