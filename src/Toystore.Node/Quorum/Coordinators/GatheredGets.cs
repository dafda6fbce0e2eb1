using System.Buffers;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Versions;
using Toystore.Node.Runtime;
using Toystore.Node.Sockets;
using Toystore.Tasks;

namespace Toystore.Node.Quorum;

/// <summary>
/// <c>GET</c>s that go to the log's leader as one operation, since an operation for each would cost ten times as much. The request is their
/// keys. The reply has, for each, a count and then a value's bytes, or a digest.
/// </summary>
/// <remarks>
/// During an iteration of a <see cref="SocketLoop"/>, the operation stays open until all sockets have been read. So fifty clients with one
/// request each cost as little as one pipeline.
/// </remarks>
internal sealed class GatheredGets(IWays ways, Deadline deadline)
{
    /// <summary>The count for a key that needs an operation of its own, such as one with a large value or a collection.</summary>
    public const int Unread = 0;

    /// <summary>The count for a key without a value.</summary>
    public const int Absent = 1;

    /// <summary>The count before the digest of a record with one large value, which this node takes from its own copy if it can.</summary>
    public const int Named = 2;

    /// <summary>The count for an empty value. That of any other is higher by its length.</summary>
    public const int Empty = 3;

    /// <summary>The size of the largest value in a reply, in bytes.</summary>
    public const int ValueBytesMax = 32 << 10;

    /// <summary>The size of the largest value that is <see cref="Named"/>, in bytes. A larger one has to wait for free memory.</summary>
    public const int NamedBytesMax = 256 << 10;

    /// <summary>The size of a reply and its named values, in bytes, from which its remaining keys stay unread.</summary>
    public const int ReplyBytesMax = 1 << 20;

    private const int EnoughKeys = 224; // no further connection joins so many

    [ThreadStatic]
    private static GatheredGets? _open;

    private readonly ArrayBufferWriter<byte> _keys = new();
    private readonly TaskCompletionSource _ended = new();
    private (int Count, ReadOnlyMemory<byte> Value)[]? _results; // null unless the leader has answered
    private bool _isBegun;

    /// <summary>The number of keys.</summary>
    public int Count { get; private set; }

    /// <summary>True if the leader has answered.</summary>
    public bool IsAnswered => _results is not null;

    private IWays Ways => ways;

    /// <summary>
    /// Returns the operation that the thread's next keys join. The caller adds them, and calls <see cref="RunAsync"/> before it awaits.
    /// </summary>
    public static GatheredGets Open(IWays ways, TimeSpan timeout, TimeProvider time) =>
        _open is { Count: < EnoughKeys } open && open.Ways == ways ? open : _open = new GatheredGets(ways, Deadline.After(timeout, time));

    /// <summary>Returns the keys of a request.</summary>
    public static List<Key> KeysIn(ReadOnlyMemory<byte> request)
    {
        var keys = new List<Key>();
        var from = new ByteReader(request);
        while (!from.IsAtEnd && !from.HasFailed)
        {
            keys.Add(from.Key());
        }

        return keys;
    }

    /// <summary>Reads one key's part of a reply.</summary>
    public static (int Count, ReadOnlyMemory<byte> Bytes) ReadResult(ref ByteReader from)
    {
        var count = from.Number(limit: Empty + ValueBytesMax + 1);
        return (count, from.Memory(count == Named ? sizeof(ulong) : Math.Max(0, count - Empty)));
    }

    /// <summary>Adds a copy of a key.</summary>
    public void Add(Key key)
    {
        new ByteWriter(_keys).Key(key);
        Count++;
    }

    /// <summary>Completes when the leader has answered, or the time is up.</summary>
    public Task RunAsync()
    {
        if (!_isBegun)
        {
            _isBegun = true;
            _ = AskAsync();
        }

        return _ended.Task;
    }

    /// <summary>Returns true if the leader has read the key at a place. <paramref name="value"/>: null if it has none.</summary>
    public bool TryValueOf(int place, out ReadOnlyMemory<byte>? value)
    {
        var (count, bytes) = _results?[place] ?? (Unread, default);
        value = count >= Empty ? bytes : default(ReadOnlyMemory<byte>?);
        return count != Unread;
    }

    private async Unawaited AskAsync()
    {
        await SocketLoop.EndOfIteration;
        if (_open == this)
        {
            _open = null;
        }

        try
        {
            var results = ResultsOf(await ways.GetAsync(_keys.WrittenMemory, deadline));
            if (results is not null && Array.Exists(results, static result => result.Count == Named))
            {
                await ReadNamedAsync(results);
            }

            _results = results;
        }
        catch (Exception problem)
        {
            _ended.SetException(problem);
            return;
        }

        _ended.SetResult();
    }

    private (int Count, ReadOnlyMemory<byte> Value)[]? ResultsOf(ReadOnlyMemory<byte> reply)
    {
        var from = new ByteReader(reply);
        var results = new (int, ReadOnlyMemory<byte>)[Count];
        for (var place = 0; place < results.Length && !from.HasFailed; place++)
        {
            results[place] = ReadResult(ref from);
        }

        return from.IsWhole ? results : null;
    }

    // Replaces each digest by its value. A key stays unread if this node's copy has another version.
    private Task ReadNamedAsync((int Count, ReadOnlyMemory<byte> Value)[] results)
    {
        var named = KeysIn(_keys.WrittenMemory).Index().Where(each => results[each.Index].Count == Named).ToList();
        return Task.WhenAll(named.Select(each => ReadAsync(each.Index, each.Item)));

        async Task ReadAsync(int place, Key key)
        {
            var copy = await ways.TryReadCopyAsync(key, new ByteReader(results[place].Value).U64(), deadline);
            results[place] = copy is { Siblings: [{ Value: var value }] } ? (Empty + value.Length, value) : (Unread, default);
        }
    }
}
