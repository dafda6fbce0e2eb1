using System.Buffers;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Healing;
using Toystore.Core.Placement;

namespace Toystore.Node.Eviction;

/// <summary>The question of a <see cref="CacheSurvey"/> to one member.</summary>
/// <param name="Fingerprint">See <see cref="CacheSet.Fingerprint"/>.</param>
/// <param name="IsOver">True if a cache is too large, so that the member should survey too.</param>
/// <param name="ReadsFrom">The position in the member's log of reads.</param>
/// <param name="Slots">The slots to report on.</param>
/// <param name="WantedBytes">For each cache, the bytes of the oldest keys to list.</param>
internal sealed record SurveyQuestion(ulong Fingerprint, bool IsOver, long ReadsFrom, SlotSet Slots, long[] WantedBytes)
{
    public ReadOnlyMemory<byte> Encode()
    {
        var buffer = new ArrayBufferWriter<byte>();
        var to = new ByteWriter(buffer);
        to.U64(Fingerprint);
        to.Bool(IsOver);
        to.Number((ulong)ReadsFrom);
        to.Slots(Slots);
        to.Count(WantedBytes.Length);
        foreach (var bytes in WantedBytes)
        {
            to.Number((ulong)bytes);
        }

        return buffer.WrittenMemory;
    }

    /// <summary>Reads a question; null if the bytes are none.</summary>
    public static SurveyQuestion? Decode(ReadOnlySpan<byte> bytes)
    {
        var from = new ByteReader(bytes);
        var question = new SurveyQuestion(
            from.U64(),
            from.Bool(),
            SurveyAnswer.Amount(ref from),
            from.Slots(),
            new long[from.Count(1, CacheMarks.CountMax)]
        );
        foreach (ref var wanted in question.WantedBytes.AsSpan())
        {
            wanted = SurveyAnswer.Amount(ref from);
        }

        return from.IsWhole ? question : null;
    }
}

/// <summary>A member's answer to a <see cref="SurveyQuestion"/>. Times are sent as ages.</summary>
/// <param name="Now">The time of the answer.</param>
/// <param name="Behind">The members whose figures may be wrong: the sender while it scans, and those for which it has many hints.</param>
/// <param name="Reads">The reads of the sender's clients in the receiver's slots.</param>
/// <param name="ReadsNext">The position in the log after these reads.</param>
/// <param name="Shares">The sender's share of each cache.</param>
internal sealed record SurveyAnswer(UnixTime Now, NodeId[] Behind, (KeyId Key, UnixTime At)[] Reads, long ReadsNext, CachePortion[] Shares)
{
    public ReadOnlyMemory<byte> Encode()
    {
        var buffer = new ArrayBufferWriter<byte>();
        var to = new ByteWriter(buffer);
        to.Number((ulong)Now.Milliseconds);
        to.Count(Behind.Length);
        foreach (var member in Behind)
        {
            to.U64(member.Value);
        }

        to.Count(Reads.Length);
        foreach (var (key, at) in Reads)
        {
            to.U64(key.Value);
            to.Number(AgeOf(at));
        }

        to.Number((ulong)ReadsNext);
        to.Count(Shares.Length);
        foreach (var share in Shares)
        {
            to.Count(share.Oldest.Count);
            foreach (var key in share.Oldest)
            {
                to.Number(AgeOf(key.Used));
                to.Number((ulong)key.Bytes);
            }

            to.Number((ulong)share.Bytes);
            to.Bool(share.HasMore);
            to.Number((ulong)share.Evicted);
        }

        return buffer.WrittenMemory;
    }

    /// <summary>
    /// Reads an answer; null if the bytes are none. If the sender's clock is not between the moments at which this node has asked and
    /// heard, all times are shifted to this node's clock.
    /// </summary>
    public static SurveyAnswer? Decode(ReadOnlySpan<byte> bytes, UnixTime asked, UnixTime heard)
    {
        var from = new ByteReader(bytes);
        var now = Math.Min(Math.Max(Amount(ref from), asked.Milliseconds), heard.Milliseconds);
        var behind = new NodeId[from.Count(8)];
        foreach (ref var member in behind.AsSpan())
        {
            member = new NodeId(from.U64());
        }

        var reads = new (KeyId, UnixTime)[from.Count(9, RecentReads.LogLength)];
        foreach (ref var read in reads.AsSpan())
        {
            read = (new KeyId(from.U64()), new UnixTime(now - Amount(ref from)));
        }

        var next = Amount(ref from);
        var shares = new CachePortion[from.Count(4, CacheMarks.CountMax)];
        foreach (ref var share in shares.AsSpan())
        {
            var oldest = new OldKey[from.Count(2, CachePortion.KeysMax)];
            foreach (ref var key in oldest.AsSpan())
            {
                key = new OldKey(new UnixTime(now - Amount(ref from)), Amount(ref from), Own: null);
            }

            share = new CachePortion(Amount(ref from), oldest, from.Bool()) { Evicted = Amount(ref from) };
        }

        return from.IsWhole ? new SurveyAnswer(new UnixTime(now), behind, reads, next, shares) : null;
    }

    /// <summary>Reads a number, and caps it so that a sum over all members cannot overflow.</summary>
    public static long Amount(ref ByteReader from) => (long)Math.Min(from.Number(), 1UL << 50);

    private ulong AgeOf(UnixTime time) => (ulong)Math.Max(0, Now.Milliseconds - time.Milliseconds);
}

/// <summary>The part of a cache in the slots that are assigned to one member.</summary>
/// <param name="Bytes">The size of the part.</param>
/// <param name="Oldest">The least recently used keys, the oldest first.</param>
/// <param name="HasMore">True if the member could list further keys.</param>
internal sealed record CachePortion(long Bytes, IReadOnlyList<OldKey> Oldest, bool HasMore)
{
    /// <summary>The most keys that a member lists.</summary>
    public const int KeysMax = 1024;

    /// <summary>The number of keys that the member has evicted.</summary>
    public long Evicted { get; init; }
}

/// <summary>The last use and the size of a key. <paramref name="Own"/>: its candidate; null if another member has listed it.</summary>
internal readonly record struct OldKey(UnixTime Used, long Bytes, Candidate? Own);
