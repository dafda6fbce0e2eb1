using System.Buffers;
using System.Buffers.Binary;
using Microsoft.Extensions.Caching.Distributed;

namespace Toystore.Caching;

/// <summary>The header that precedes the bytes of a cache entry in the store, 17 bytes: its sliding and absolute expiration.</summary>
/// <remarks>
/// Not every use is written to the store: within a tenth of the sliding time after the last such write, uses write nothing. In return the
/// entry lives a tenth longer. It never expires early, and at most a tenth late.
/// <code>
/// used            used, written down                    last use                       a sliding time later   ends
/// |---------------|--- up to a tenth of it: nothing ---|-------------------------------|--- up to a tenth ----|
/// </code>
/// </remarks>
/// <param name="Sliding">The time that the entry lives after each use; zero for no such limit.</param>
/// <param name="Absolute">The time at which the entry expires in any case; null for never.</param>
internal readonly record struct CacheEntry(TimeSpan Sliding, DateTimeOffset? Absolute)
{
    private const byte Format = 1;
    private const int HeaderBytes = 1 + sizeof(long) + sizeof(long);

    /// <summary>
    /// Creates an entry with the expiration that the caller asks for. A time span that leads past the end of the calendar, as
    /// <see cref="TimeSpan.MaxValue"/> does, is no limit.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The entry would expire before it begins.</exception>
    public static CacheEntry Of(DistributedCacheEntryOptions options, DateTimeOffset now)
    {
        var left = DateTimeOffset.MaxValue - now;
        var absolute = options.AbsoluteExpirationRelativeToNow is { } span ? (span < left ? now + span : null) : options.AbsoluteExpiration;
        var sliding = options.SlidingExpiration is { } pause && pause < left / 2 ? pause : TimeSpan.Zero;
        return absolute <= now
            ? throw new ArgumentOutOfRangeException(
                nameof(options),
                options.AbsoluteExpiration,
                "The absolute expiration must be in the future."
            )
            : new CacheEntry(sliding, absolute is { } end ? DateTimeOffset.FromUnixTimeMilliseconds(end.ToUnixTimeMilliseconds()) : null); // in milliseconds, as the store has it
    }

    /// <summary>Returns the time at which the store deletes the entry if it is used now; null for never.</summary>
    public DateTimeOffset? ExpiresAt(DateTimeOffset now)
    {
        if (Sliding == TimeSpan.Zero)
        {
            return Absolute;
        }

        var end = now + (Sliding * 1.1);
        return end >= Absolute ? Absolute : end;
    }

    /// <summary>
    /// Returns the later time at which the store deletes the entry because it is used now; null if the present time is late enough.
    /// </summary>
    public DateTimeOffset? Renews(DateTimeOffset? expiresAt, DateTimeOffset now) =>
        Sliding > TimeSpan.Zero && expiresAt != Absolute && expiresAt - now < Sliding ? ExpiresAt(now) : null;

    /// <summary>Returns the value to store: the header and the entry's bytes.</summary>
    public Value Store(ReadOnlySequence<byte> bytes, DateTimeOffset now)
    {
        var all = GC.AllocateUninitializedArray<byte>(checked(HeaderBytes + (int)bytes.Length));
        all[0] = Format;
        BinaryPrimitives.WriteInt64LittleEndian(all.AsSpan(1), Sliding.Ticks);
        BinaryPrimitives.WriteInt64LittleEndian(all.AsSpan(1 + sizeof(long)), Absolute?.UtcTicks ?? 0);
        bytes.CopyTo(all.AsSpan(HeaderBytes));
        return new Value(all, ExpiresAt: ExpiresAt(now));
    }

    /// <summary>Reads an entry and its bytes; false if the stored value is no cache entry.</summary>
    public static bool TryRead(ReadOnlyMemory<byte> stored, out CacheEntry entry, out ReadOnlyMemory<byte> bytes)
    {
        entry = default;
        bytes = default;
        if (stored.Length < HeaderBytes || stored.Span[0] != Format)
        {
            return false;
        }

        var sliding = BinaryPrimitives.ReadInt64LittleEndian(stored.Span[1..]);
        var absolute = BinaryPrimitives.ReadInt64LittleEndian(stored.Span[(1 + sizeof(long))..]);
        if (sliding < 0 || absolute < 0 || absolute > DateTimeOffset.MaxValue.UtcTicks)
        {
            return false;
        }

        entry = new CacheEntry(new TimeSpan(sliding), absolute == 0 ? null : new DateTimeOffset(absolute, TimeSpan.Zero));
        bytes = stored[HeaderBytes..];
        return true;
    }
}
