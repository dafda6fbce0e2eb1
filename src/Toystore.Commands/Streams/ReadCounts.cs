namespace Toystore.Commands.Streams;

/// <summary>
/// The arithmetic of a group's <c>entries-read</c> and <c>lag</c>, from one look at a stream. Both count deleted entries too, so they are
/// unknown where a deleted entry may lie on either side of the group's position. Ranks could tell more, but clients expect what Redis says.
/// </summary>
internal sealed class ReadCounts(StoredStream stream)
{
    private readonly StreamId _first = stream.FirstId;
    private readonly StreamId _last = stream.LastId;
    private readonly StreamId _maxDeleted = stream.MaxDeletedId;
    private readonly long _added = stream.Added;
    private readonly long _removed = stream.Removed;

    private bool IsEmpty => _added == _removed;

    private bool HasGaps => !IsEmpty && _maxDeleted != StreamId.Min && _maxDeleted >= _first;

    /// <summary>Returns <see cref="ConsumerGroup.EntriesRead"/> after the delivery of some more entries.</summary>
    public long After(ConsumerGroup group, IEnumerable<StreamId> delivered)
    {
        var read = group.EntriesRead;
        var position = group.LastDeliveredId;
        foreach (var id in delivered)
        {
            read = position >= _first && Holds(read, position) ? long.CreateSaturating((Int128)read + 1) : AddedUpTo(id);
            position = id;
        }

        return read;
    }

    /// <summary>Returns the number of entries that a group has not read; null if it is unknown.</summary>
    public long? LagOf(ConsumerGroup group)
    {
        var position = group.LastDeliveredId;
        var read =
            IsEmpty || (position < _first && !HasGaps) ? _removed
            : Holds(group.EntriesRead, position) ? group.EntriesRead
            : AddedUpTo(position);

        // After a merge the stream may have counted fewer removals than there were.
        return read == ConsumerGroup.Unknown ? null : Math.Max(0, _added - read);
    }

    private bool Holds(long entriesRead, StreamId position) =>
        entriesRead != ConsumerGroup.Unknown && (_maxDeleted == StreamId.Min || position > _maxDeleted);

    private long AddedUpTo(StreamId id) =>
        _added == 0 || id == _last || (IsEmpty && id < _last) ? _added
        : id > _last || id > _first || HasGaps || (id != StreamId.Min && id < _maxDeleted) ? ConsumerGroup.Unknown
        : _removed + (id == _first ? 1 : 0);
}
