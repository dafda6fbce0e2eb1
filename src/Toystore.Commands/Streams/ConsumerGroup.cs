namespace Toystore.Commands.Streams;

/// <summary>
/// A consumer group, as a view of its stream's collection. A merge may leave consumers and pending entries without their group: nothing
/// shows them, and <see cref="Create"/> removes them. A pending entry without its consumer's element belongs to that name all the same.
/// </summary>
internal sealed class ConsumerGroup
{
    /// <summary>The value of <see cref="EntriesRead"/> that stands for an unknown number.</summary>
    public const long Unknown = -1;

    /// <summary>The time of activity of a consumer that has never been given an entry.</summary>
    public const long NeverActive = -1;

    // A consumer that keeps finding nothing is written at most so often. A write would abort the WATCH of its stream.
    private const long SeenEveryMs = 100;
    private const long WatchedSeenEveryMs = 3000;

    private readonly byte[] _ownName;
    private readonly byte[] _consumerPrefix;
    private readonly byte[] _pendingPrefix;

    private ConsumerGroup(StoredStream stream, ReadOnlyMemory<byte> name)
    {
        var counted = StoredBytes.Counted(name);
        Stream = stream;
        Name = name;
        _ownName = [StoredBytes.Group, .. name.Span];
        _consumerPrefix = [StoredBytes.Consumer, .. counted];
        _pendingPrefix = [StoredBytes.Pending, .. counted];
    }

    /// <summary>The stream.</summary>
    public StoredStream Stream { get; }

    /// <summary>The name.</summary>
    public ReadOnlyMemory<byte> Name { get; }

    /// <summary>The ID after which entries are new to the group.</summary>
    public StreamId LastDeliveredId => StreamId.At(Position, 0);

    /// <summary>The number of entries ever added up to <see cref="LastDeliveredId"/>, or <see cref="Unknown"/>.</summary>
    public long EntriesRead => Math.Max(Unknown, StoredBytes.NumberAt(Position, StreamId.Bytes));

    /// <summary>The elements of the consumers, by name; <see cref="ConsumerOf"/> reads them.</summary>
    public ElementRange Consumers => ElementRange.Named(Elements, _consumerPrefix);

    /// <summary>The elements of all pending entries, by ID.</summary>
    public ElementRange Pending => ElementRange.Named(Elements, _pendingPrefix);

    /// <summary>The element that <see cref="MoveTo"/> writes; null if there is none.</summary>
    public Element? OwnElement => Elements.Find(_ownName);

    private Collection Elements => Stream.Elements;

    private ReadOnlySpan<byte> Position => OwnElement!.Value.Span;

    /// <summary>Returns the elements of a stream's groups, by name.</summary>
    public static ElementRange ElementsOf(StoredStream stream) => ElementRange.Named(stream.Elements, [StoredBytes.Group]);

    /// <summary>Returns the groups of a stream, by name.</summary>
    public static IEnumerable<ConsumerGroup> AllOf(StoredStream stream) =>
        ElementsOf(stream).Walk().Select(element => new ConsumerGroup(stream, element.Name[1..]));

    /// <summary>Returns a group; null if it or its stream does not exist.</summary>
    public static ConsumerGroup? Find(StoredStream? stream, ReadOnlyMemory<byte> name) =>
        stream?.Elements.Find([StoredBytes.Group, .. name.Span]) is null ? null : new ConsumerGroup(stream, name);

    /// <summary>Creates a group that does not exist.</summary>
    public static void Create(StoredStream stream, ReadOnlyMemory<byte> name, StreamId lastDeliveredId, long entriesRead)
    {
        var group = new ConsumerGroup(stream, name);
        group.Destroy();
        group.MoveTo(lastDeliveredId, entriesRead);
    }

    /// <summary>Removes the group with its consumers and its pending entries.</summary>
    public void Destroy()
    {
        Remove(Pending);
        Remove(Consumers);
        Elements.Remove(_ownName);
    }

    /// <summary>Sets <see cref="LastDeliveredId"/> and <see cref="EntriesRead"/>.</summary>
    public void MoveTo(StreamId lastDeliveredId, long entriesRead) =>
        Elements.Put(_ownName, [.. lastDeliveredId.Stored, .. StoredBytes.Of(entriesRead)]);

    /// <summary>Reads one of <see cref="Consumers"/>. A single time stands for both.</summary>
    public (ReadOnlyMemory<byte> Name, long SeenAtMs, long ActiveAtMs) ConsumerOf(Element element) =>
        (
            element.Name[_consumerPrefix.Length..],
            StoredBytes.NumberAt(element.Value.Span, 0),
            StoredBytes.NumberAt(element.Value.Span, element.Value.Length > StoredBytes.NumberBytes ? StoredBytes.NumberBytes : 0)
        );

    /// <summary>True if the group has a consumer of this name.</summary>
    public bool Has(ReadOnlyMemory<byte> consumer) => Elements.Find([.. _consumerPrefix, .. consumer.Span]) is not null;

    /// <summary>Notes that a consumer is given entries, and creates it if it is new.</summary>
    public void NoteActive(ReadOnlyMemory<byte> consumer, long nowMs) =>
        Elements.Put([.. _consumerPrefix, .. consumer.Span], StoredBytes.Of(nowMs));

    /// <summary>Notes that a consumer has asked for entries, and creates it if it is new. Writes nothing if it was seen just now.</summary>
    public void NoteSeen(Keyspace keys, ReadOnlyMemory<byte> consumer)
    {
        byte[] name = [.. _consumerPrefix, .. consumer.Span];
        var nowMs = keys.Now.ToUnixTimeMilliseconds();
        var activeAtMs = NeverActive;
        if (Elements.Find(name) is { } known)
        {
            (_, var seenAtMs, activeAtMs) = ConsumerOf(known);
            var isWatched = Elements.OpenAs is { } open && keys.IsWatched(open.Key);
            if (seenAtMs > nowMs - (isWatched ? WatchedSeenEveryMs : SeenEveryMs))
            {
                return;
            }
        }

        Elements.Put(name, [.. StoredBytes.Of(nowMs), .. StoredBytes.Of(activeAtMs)]);
    }

    /// <summary>Removes a consumer with its pending entries, and returns their number.</summary>
    public int RemoveConsumer(ReadOnlyMemory<byte> consumer)
    {
        Elements.Remove([.. _consumerPrefix, .. consumer.Span]);
        return Remove(PendingOf(consumer));
    }

    /// <summary>Returns the pending entry with an ID; null if there is none.</summary>
    public PendingEntry? FindPending(StreamId id) => Elements.Find(NameOf(id)) is { } element ? PendingEntry.Of(element) : null;

    /// <summary>Returns the elements of the pending entries from one ID to another, both included.</summary>
    public ElementRange PendingBetween(StreamId first, StreamId last) => ElementRange.Named(Elements, NameOf(first), NameOf(last));

    /// <summary>Returns the elements of one consumer's pending entries, by ID.</summary>
    public ElementRange PendingOf(ReadOnlyMemory<byte> consumer) => PendingOf(consumer, StreamId.Min, StreamId.Max);

    /// <summary>Returns the elements of one consumer's pending entries from one ID to another, both included.</summary>
    public ElementRange PendingOf(ReadOnlyMemory<byte> consumer, StreamId first, StreamId last)
    {
        var order = Elements.OrderOf(PendingEntry.ByConsumer);
        var isLastThere = FindPending(last) is { } found && found.Consumer.Span.SequenceEqual(consumer.Span);
        return new ElementRange(order, RankOf(first), RankOf(last) + (isLastThere ? 1 : 0));

        int RankOf(StreamId id) => order.RankOf(new PendingEntry(id, consumer, 0, 0).ToElement(_pendingPrefix));
    }

    /// <summary>Returns the names that have pending entries, in their order, each with the number of these.</summary>
    public IEnumerable<(ReadOnlyMemory<byte> Consumer, int Count)> PendingCounts()
    {
        var (order, rank, _) = PendingOf(ReadOnlyMemory<byte>.Empty);
        while (rank < order.Count && order[rank].Name.Span.StartsWith(_pendingPrefix))
        {
            var consumer = PendingEntry.Of(order[rank]).Consumer;
            var count = Math.Max(1, PendingOf(consumer).Count); // a malformed element is found by no name, and must be passed all the same
            rank += count;
            yield return (consumer, count);
        }
    }

    /// <summary>Writes a pending entry, in the place of any other with its ID.</summary>
    public void Put(PendingEntry pending)
    {
        var element = pending.ToElement(_pendingPrefix);
        Elements.Put(element.Name.Span, element.Value.Span);
    }

    /// <summary>Removes the pending entry with an ID. Returns false if there is none.</summary>
    public bool Acknowledge(StreamId id) => Elements.Remove(NameOf(id));

    private byte[] NameOf(StreamId id) => [.. _pendingPrefix, .. id.Stored];

    private int Remove(ElementRange range) => range.Take().Count(element => Elements.Remove(element.Name.Span));
}
