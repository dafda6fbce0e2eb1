namespace Toystore.Commands;

/// <summary>
/// Reads many values in parallel, and returns them in order. The memory for values that were read and not yet returned is bounded: first by
/// their number, then by the size of the largest value so far. So a node can send an array that is larger than its memory.
/// </summary>
/// <param name="count">The number of values.</param>
/// <param name="read">Reads the value with an index from 0 to <paramref name="count"/> - 1.</param>
internal sealed class OrderedReads(int count, Func<int, ValueTask<Reply>> read)
{
    /// <summary>The approximate number of bytes that one reply may hold.</summary>
    public const int BytesMax = 32 << 20;

    private const int AtOnceFirst = 16;
    private const int AtOnceMax = 64;

    private readonly Queue<Task<Reply>> _underway = new();
    private int _begun;
    private int _atOnce = AtOnceFirst;
    private long _longest;

    /// <summary>
    /// Returns an array of all values if it is small enough, and otherwise a <see cref="Reply.Long"/>, which gets the remaining values from
    /// this object. Returns the error instead if a read fails before that.
    /// </summary>
    public async ValueTask<Reply> ReplyAsync()
    {
        var values = new List<Reply>();
        for (var bytes = 0L; values.Count < count; )
        {
            var value = await NextAsync();
            if (value is Reply.Error)
            {
                await EndAsync();
                return value;
            }

            values.Add(value);
            bytes += value is Reply.Bulk(var its) ? its.Length : 0;
            if (bytes > BytesMax)
            {
                return new Reply.Long(count, values, this);
            }
        }

        return new Reply.Array(values);
    }

    /// <summary>
    /// Returns an array of all values, beginning with those that were returned before. Returns an error instead if a read fails, or if the
    /// values exceed the <see cref="ReplyLimit"/> before the last one.
    /// </summary>
    public async ValueTask<Reply> WholeAsync(IReadOnlyList<Reply> first, ReplyLimit? limit = null)
    {
        limit ??= new ReplyLimit();
        var values = first.Select(limit.Count).ToList();
        while (values.Count < count)
        {
            var value = limit.IsExceeded ? limit.Refusal : limit.Count(await NextAsync());
            if (value is Reply.Error)
            {
                await EndAsync();
                return value;
            }

            values.Add(value);
        }

        return new Reply.Array(values);
    }

    /// <summary>Returns the next value. There must be one left.</summary>
    public async ValueTask<Reply> NextAsync()
    {
        for (; _begun < count && _underway.Count < _atOnce; _begun++)
        {
            _underway.Enqueue(read(_begun).AsTask());
        }

        var value = await _underway.Dequeue();
        _longest = Math.Max(_longest, value is Reply.Bulk(var bytes) ? bytes.Length : ReplyLimit.MemoryOf(value));
        _atOnce = (int)Math.Clamp(BytesMax / Math.Max(1, _longest), 1, AtOnceMax);
        return value;
    }

    /// <summary>Starts no more reads, and waits for those in progress, whether they succeed or fail.</summary>
    public async ValueTask EndAsync()
    {
        _begun = count;
        await Task.WhenAny(Task.WhenAll(_underway));
    }
}
