using Toystore.Storage.Rocks;

namespace Toystore.Storage;

/// <summary>
/// Gathers the writes that a thread begins while it handles what has arrived together: requests of clients or nodes, or answers. Each shard
/// then writes them as one batch, on that thread. Without it, the first of them would be written alone, and so would the next.
/// </summary>
internal static class GatheredWrites
{
    [ThreadStatic]
    private static List<ShardWriter>? _current; // those that have something to write; null if this thread holds nothing back

    [ThreadStatic]
    private static Stack<List<ShardWriter>>? _spares;

    /// <summary>
    /// Holds back the writes that this thread begins, until the result is disposed of. Nothing may be awaited before that, or it could be
    /// one of these writes.
    /// </summary>
    public static Stretch Begin()
    {
        var outer = _current;
        _spares ??= [];
        _current = _spares.TryPop(out var spare) ? spare : [];
        return new Stretch(_current, outer);
    }

    /// <summary>Holds back no writes of this thread, until the result is disposed of.</summary>
    public static Stretch Pause()
    {
        var outer = _current;
        _current = null;
        return new Stretch(null, outer);
    }

    /// <summary>
    /// True if the current thread holds its writes back. The writer is then asked to write once the thread has begun them all.
    /// </summary>
    public static bool Includes(ShardWriter writer)
    {
        if (_current is { } writers && !writers.Contains(writer))
        {
            writers.Add(writer);
        }

        return _current is not null;
    }

    /// <summary>The time in which a thread holds its writes back.</summary>
    public readonly ref struct Stretch(List<ShardWriter>? writers, List<ShardWriter>? outer)
    {
        /// <summary>Writes what the thread has begun.</summary>
        public void Dispose()
        {
            _current = outer;
            if (writers is null)
            {
                return;
            }

            foreach (var writer in writers)
            {
                writer.WriteWaiting();
            }

            writers.Clear();
            _spares!.Push(writers);
        }
    }
}
