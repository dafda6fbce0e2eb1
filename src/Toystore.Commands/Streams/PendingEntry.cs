namespace Toystore.Commands.Streams;

/// <summary>An entry that was delivered to a consumer and is not acknowledged. Twins share one.</summary>
/// <param name="Id">The ID of the entry, which may have been deleted since.</param>
/// <param name="Consumer">The name of the consumer that has it.</param>
/// <param name="DeliveredAtMs">The time of the last delivery, in milliseconds since 1970.</param>
/// <param name="Deliveries">The number of deliveries.</param>
internal readonly record struct PendingEntry(StreamId Id, ReadOnlyMemory<byte> Consumer, long DeliveredAtMs, long Deliveries)
{
    /// <summary>
    /// The order by group, consumer and ID. It is derived in memory, since a second stored element could disagree with the first after a
    /// merge. Elements of other kinds come first.
    /// </summary>
    public static IComparer<Element> ByConsumer { get; } = Comparer<Element>.Create(Compare);

    /// <summary>Reads a stored pending entry.</summary>
    public static PendingEntry Of(Element element)
    {
        var value = element.Value.Span;
        var id = StreamId.At(element.Name.Span, GroupOf(element).Length);
        return new PendingEntry(
            id,
            ConsumerOf(element),
            StoredBytes.NumberAt(value, 0),
            StoredBytes.NumberAt(value, StoredBytes.NumberBytes)
        );
    }

    /// <summary>Returns a number of deliveries plus one. The largest number stays, which an import or <c>RETRYCOUNT</c> can set.</summary>
    public static long OneMore(long deliveries) => deliveries == long.MaxValue ? deliveries : deliveries + 1;

    /// <summary>Returns the stored form, with a name that begins with the prefix of a group's pending entries.</summary>
    public Element ToElement(ReadOnlySpan<byte> prefix) =>
        Element.Of(
            [.. prefix, .. Id.Stored],
            [.. StoredBytes.Of(DeliveredAtMs), .. StoredBytes.Of(Deliveries), .. StoredBytes.Counted(Consumer)]
        );

    /// <summary>Returns the milliseconds since the last delivery; 0 if a clock that is ahead has timed it.</summary>
    public long IdleMs(long nowMs) => nowMs - Math.Clamp(DeliveredAtMs, 0, nowMs);

    private static ReadOnlySpan<byte> GroupOf(Element element) => element.Name.Span[..Math.Max(0, element.Name.Length - StreamId.Bytes)];

    private static ReadOnlyMemory<byte> ConsumerOf(Element element)
    {
        var offset = 2 * StoredBytes.NumberBytes;
        return StoredBytes.TakeCounted(element.Value, ref offset);
    }

    private static int Compare(Element x, Element y)
    {
        var isX = x.Name.Span is [StoredBytes.Pending, ..];
        var isY = y.Name.Span is [StoredBytes.Pending, ..];
        return isX != isY ? isX.CompareTo(isY)
            : !isX ? Element.ByName.Compare(x, y)
            : GroupOf(x).SequenceCompareTo(GroupOf(y)) is not 0 and var byGroup ? byGroup
            : ConsumerOf(x).Span.SequenceCompareTo(ConsumerOf(y).Span) is not 0 and var byConsumer ? byConsumer
            : Element.ByName.Compare(x, y);
    }
}
