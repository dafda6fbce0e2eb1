using System.Buffers;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Versions;
using Toystore.Node.Runtime;

namespace Toystore.Node.Requests;

/// <summary>
/// The <c>GET</c>s of a batch that go to the log's leader as one operation, since an operation for each would cost ten times as much. The
/// request is their keys. The reply has, for each, a count and then a value's bytes.
/// </summary>
internal sealed class GatheredGets
{
    /// <summary>The count for a key that needs an operation of its own, such as one with a large value or a collection.</summary>
    public const int Unread = 0;

    /// <summary>The count for a key without a value.</summary>
    public const int Absent = 1;

    /// <summary>The count for an empty value. That of any other is higher by its length.</summary>
    public const int Empty = 2;

    /// <summary>The size of the largest value in a reply, in bytes.</summary>
    public const int ValueBytesMax = 4096;

    private readonly ArrayBufferWriter<byte> _keys = new();
    private readonly List<(int Count, ReadOnlyMemory<byte> Value)> _results = [];

    /// <summary>The number of keys.</summary>
    public int Count { get; private set; }

    /// <summary>Adds a copy of a key.</summary>
    public void Add(Key key)
    {
        new ByteWriter(_keys).Key(key);
        Count++;
    }

    /// <summary>Asks the leader. If that fails, all keys stay unread.</summary>
    public async ValueTask RunAsync(IWays ways, Deadline deadline)
    {
        // The operation may outlive its deadline, and so needs bytes of its own.
        var from = new ByteReader(await ways.GetAsync(_keys.WrittenSpan.ToArray(), deadline));
        while (!from.IsAtEnd && !from.HasFailed)
        {
            var count = from.Number(limit: Empty + ValueBytesMax + 1);
            _results.Add((count, from.Memory(Math.Max(0, count - Empty))));
        }

        if (from.HasFailed)
        {
            _results.Clear();
        }
    }

    /// <summary>True if the leader has read a key, by its place.</summary>
    public bool IsRead(int place) => place < _results.Count && _results[place].Count != Unread;

    /// <summary>Returns the value of a key; null if it has none, or was not read.</summary>
    public ReadOnlyMemory<byte>? ValueOf(int place) =>
        place < _results.Count && _results[place].Count >= Empty ? _results[place].Value : default(ReadOnlyMemory<byte>?);

    /// <summary>Removes all keys.</summary>
    public void Clear()
    {
        _keys.ResetWrittenCount();
        _results.Clear();
        Count = 0;
    }
}
