using System.Buffers;
using Toystore.Core.Bytes;

namespace Toystore.Core.Versions;

/// <summary>
/// A counter that was added to without a strict quorum (docs/protocols/collections.md#counters): the value that the last atomic operation
/// or plain write left, and the shares that were added beside it. Concurrent versions show the latest value plus all shares that it lacks,
/// so neither side's increments are lost, and a delete on one side does not bring the old count back with those of the other.
/// </summary>
/// <param name="At">The reading of the write that left the value; 0 if none is known.</param>
/// <param name="Base">The value; null for none.</param>
/// <param name="Shares">The shares, ascending by their ids.</param>
internal sealed record MergingCounter(HybridTime At, Value? Base, IReadOnlyList<CounterShare> Shares)
{
    private const byte Format = 1;

    // A delete that notes shares has expired by every clock, so that it is hidden and swept as a tombstone is.
    private static readonly DateTimeOffset LongAgo = DateTimeOffset.UnixEpoch.AddMilliseconds(1);

    /// <summary>The value that readers see; null for none. Shares are left out beside a value that is no number.</summary>
    public Value? Shown =>
        Shares.Any(static share => share.Count > share.TakenCount)
        && new Update.AddFraction(Shares.Sum(static share => share.Total - share.Taken)).ApplyTo(Base, default).Value is { } sum
            ? sum
            : Base;

    /// <summary>Merges the versions of a record, which have to have their values.</summary>
    public static MergingCounter Of(Container container, UnixTime now)
    {
        var versions = container.Siblings.ToArray().Select(version => Read(version, now)).ToList();
        var shares = versions
            .SelectMany(static version => version.Shares)
            .GroupBy(static share => share.Id)
            .Select(static copies =>
            {
                var latest = copies.MaxBy(static share => share.Count);
                var taken = copies.MaxBy(static share => share.TakenCount);
                return taken with { Count = latest.Count, Total = latest.Total };
            });
        var last = versions.OrderBy(static version => version.At).LastOrDefault(new MergingCounter(default, null, []));
        return last with { Shares = [.. shares.OrderBy(static share => share.Id)] };
    }

    /// <summary>
    /// Returns the value of <see cref="ValueKind.Counter"/> that has to be written in the place of a value, or of a delete (null), which
    /// replaces a record: it notes the record's shares as taken, since a concurrent version may bring them again. Null if there are none.
    /// </summary>
    public static Value? Replacing(Container record, Value? value, HybridTime reading, UnixTime now) =>
        record.Has(ValueKind.Counter) && Of(record, now).After(value, reading, record.Context.Floor) is { Shares.Count: > 0 } counter
            ? value is null
                ? counter.ToValue() with
                {
                    ExpiresAt = LongAgo,
                }
                : counter.ToValue()
            : null;

    /// <summary>Returns this counter with a share added, or in the place of its earlier form.</summary>
    public MergingCounter With(CounterShare share) =>
        this with
        {
            Shares = [.. Shares.Where(other => other.Id != share.Id).Append(share).OrderBy(static each => each.Id)],
        };

    /// <summary>
    /// Returns the counter after a write has put a value, or none, in the place of <see cref="Shown"/>. A share is forgotten once the floor
    /// has passed its end and the write that took it in: no version can come then that has more of it, or does not know that it is taken.
    /// </summary>
    public MergingCounter After(Value? value, HybridTime reading, HybridTime floor)
    {
        var at = reading > At ? reading : At.Next;
        var kept = Shares.Select(share => share.AllTaken(at)).Where(share => share.TakenAt > floor || share.EndsAt > floor.Physical);
        return new MergingCounter(at, value, [.. kept]);
    }

    /// <summary>Returns the value of a version of <see cref="ValueKind.Counter"/>.</summary>
    public Value ToValue()
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new ByteWriter(bytes);
        to.U8(Format);
        to.U64(At.Value);
        to.Bool(Base is not null);
        to.Count(Shares.Count);
        foreach (var share in Shares)
        {
            to.U64(share.Id);
            to.Number((ulong)share.EndsAt.Milliseconds);
            Write(to, share.Count, share.Total);
            Write(to, share.TakenCount, share.Taken);
            to.U64(share.TakenAt.Value);
        }

        to.Bytes(Base.GetValueOrDefault().Bytes.Span);
        return Base.GetValueOrDefault() with { Bytes = bytes.WrittenMemory };
    }

    // A version that has expired has no value any more, and its shares have gone with that.
    private static MergingCounter Read(Sibling version, UnixTime now)
    {
        var value = Presentation.ValueOf(version);
        var counter =
            version.Kind == ValueKind.Counter
                ? Decode(value)
                : new MergingCounter(version.Dot.Time, version.Kind == ValueKind.Bytes ? value : null, []);
        return version.ExpiresAt <= now
            ? new MergingCounter(counter.At, null, [.. counter.Shares.Select(share => share.AllTaken(HybridTime.At(now)))])
            : counter;
    }

    private static MergingCounter Decode(Value value)
    {
        var from = new ByteReader(value.Bytes);
        from.Require(from.U8() == Format);
        var at = new HybridTime(from.U64());
        var hasBase = from.Bool();
        var shares = new CounterShare[from.Count(bytesEach: 48)];
        for (var index = 0; index < shares.Length; index++)
        {
            shares[index] = new CounterShare(from.U64(), new UnixTime((long)from.Number()), from.Number(), ReadDecimal(ref from))
            {
                TakenCount = from.Number(),
                Taken = ReadDecimal(ref from),
                TakenAt = new HybridTime(from.U64()),
            };
        }

        Invariant.Require(!from.HasFailed, "a counter whose checksum holds can be read");
        return new MergingCounter(at, hasBase ? value with { Bytes = from.Rest() } : null, shares);
    }

    private static void Write(ByteWriter to, ulong count, decimal sum)
    {
        to.Number(count);
        foreach (var part in decimal.GetBits(sum))
        {
            to.U32((uint)part);
        }
    }

    private static decimal ReadDecimal(ref ByteReader from) => new([(int)from.U32(), (int)from.U32(), (int)from.U32(), (int)from.U32()]);
}

/// <summary>The increments that one node has added to a counter within a short time.</summary>
/// <param name="Id">A random number.</param>
/// <param name="EndsAt">The time from which on the node adds no more to this share.</param>
/// <param name="Count">The number of increments, which says which of two copies is the later one.</param>
/// <param name="Total">Their sum.</param>
internal readonly record struct CounterShare(ulong Id, UnixTime EndsAt, ulong Count, decimal Total)
{
    /// <summary>The number of increments that an atomic operation has taken into the counter's value.</summary>
    public ulong TakenCount { get; init; }

    /// <summary>The sum of those.</summary>
    public decimal Taken { get; init; }

    /// <summary>The clock reading of that operation.</summary>
    public HybridTime TakenAt { get; init; }

    /// <summary>Returns the share with all of it taken: at this reading, unless it was before.</summary>
    public CounterShare AllTaken(HybridTime at) =>
        TakenCount == Count ? this : this with { TakenCount = Count, Taken = Total, TakenAt = at };
}
