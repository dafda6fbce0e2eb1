using System.Buffers;
using Toystore.Commands;
using Toystore.Node;
using Toystore.Node.Running;

namespace Toystore.Server.Resp;

/// <summary>
/// One request: the name of a command and its arguments, one after the other in rented memory. They must not be used after the request is
/// disposed of.
/// </summary>
internal sealed class RespRequest : Words, IDisposable
{
    /// <summary>The greatest total length of a request's words, in bytes; the same limit as in Redis.</summary>
    public const int BytesMax = 1 << 30;

    private const int BytesMin = 256;
    private const int RentedBytesMax = 1 << 20; // the pool would keep larger arrays, too
    private const int SparesMax = 2048;

    private const int SharedBytesMax = 512;
    private static readonly long BytesWithoutRoomMax = MemoryBudgets.OfProcess.OneRequest;

    [ThreadStatic]
    private static Stack<RespRequest>? _spares; // for all connections of a thread, so that the same few stay in the processor's cache

    private List<ValuePlace>? _places;
    private byte[] _bytes = []; // kept for the next request if it is of the least size
    private bool _isRented;
    private int _expected; // bytes, including the large argument that has begun
    private int _length;
    private int _bytesWithRoom;
    private int _dropped; // bytes that were dropped after a problem
    private int[] _ends = new int[4];

    /// <summary>
    /// The reason to refuse the request, although it could be parsed; null if there is none. Arguments after the problem are not kept.
    /// </summary>
    public string? Problem { get; private set; }

    /// <summary>
    /// True if the request may have a password in it. One that wraps another request counts too, though it refuses these.
    /// </summary>
    public bool MayHaveSecret
    {
        get
        {
            var name = this.Is(0, "TOY.CONSISTENCY"u8) && Count > 3 ? 3 : 0;
            return (this.Is(name, "AUTH"u8) || this.Is(name, "HELLO"u8) || this.Is(name, "ACL"u8));
        }
    }

    /// <summary>The request as client-side caches see it; null if it does not matter to any.</summary>
    public TrackedRequest? Tracked { get; set; }

    /// <summary>The place of the request among those of its connection.</summary>
    public PipelinePlace Place { get; set; }

    /// <summary>The operation that an <c>EXEC</c> has run; null for other requests.</summary>
    public Operation? Transaction { get; set; }

    /// <summary>The total length of the words, in bytes.</summary>
    public int Length => _length;

    /// <summary>The memory that the request takes beyond the room that it holds, in bytes.</summary>
    public int BytesWithoutRoom => Math.Max(0, _bytes.Length - _bytesWithRoom);

    /// <inheritdoc/>
    public override ReadOnlyMemory<byte> this[int index]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count, nameof(index));
            var start = index == 0 ? 0 : _ends[index - 1];
            return _bytes.AsMemory(start, _ends[index] - start);
        }
    }

    /// <summary>Returns an empty request, rather one that was recycled.</summary>
    public static RespRequest Rent() => _spares?.TryPop(out var spare) == true ? spare : new RespRequest();

    /// <summary>Returns a request with copies of these words.</summary>
    public static RespRequest Of(IEnumerable<ReadOnlyMemory<byte>> words, int database = 0)
    {
        var request = new RespRequest { Database = database };
        foreach (var word in words)
        {
            request.Append(word.Span);
            request.Complete();
        }

        return request;
    }

    /// <summary>Disposes of a request that nobody uses any more, and keeps it for <see cref="Rent"/>.</summary>
    public void Recycle()
    {
        Dispose();
        _spares ??= [];
        if (_spares is { Count: < SparesMax } spares)
        {
            spares.Push(this);
        }
    }

    /// <inheritdoc/>
    public override ReadOnlySpan<byte> Word(int index)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count, nameof(index));
        var start = index == 0 ? 0 : _ends[index - 1];
        return _bytes.AsSpan(start, _ends[index] - start);
    }

    /// <summary>
    /// Returns an argument in memory that stays valid after the request is gone: a large one as it is, a small one as a copy.
    /// </summary>
    public override ReadOnlyMemory<byte> Take(int index) =>
        _isRented || ValueMemory.IsSmall(this[index].Length) ? this[index].ToArray() : this[index];

    /// <inheritdoc/>
    /// <remarks>The words of a short request share one copy.</remarks>
    public override WordList Kept()
    {
        if (_length > SharedBytesMax)
        {
            return base.Kept();
        }

        var bytes = _bytes[.._length];
        var words = new ReadOnlyMemory<byte>[Count];
        for (int index = 0, start = 0; index < words.Length; start = _ends[index++])
        {
            words[index] = bytes.AsMemory(start, _ends[index] - start);
        }

        return new WordList(words) { Database = Database };
    }

    /// <summary>
    /// Notes a problem, unless there is one already. What comes after it is counted but not kept, so that the next request can be read.
    /// </summary>
    public void Refuse(string problem) => Problem ??= problem;

    /// <summary>True if the first argument is a local key. That decides which limits the request is under.</summary>
    public bool HasLocalKey(ToystoreNode? node) => this is { Problem: null, Count: > 1 } && node?.IsLocal(Word(1)) == true;

    /// <summary>True if the request holds room for large arguments.</summary>
    public bool HasRoom => _places is not null;

    /// <summary>Holds room until the request is disposed of. <paramref name="bytes"/> of it are for the argument that comes next.</summary>
    public void Keep(ValuePlace place, int bytes)
    {
        (_places ??= []).Add(place);
        _expected = Math.Min(BytesMax, _length + bytes);
        _bytesWithRoom += bytes;
    }

    /// <summary>Adds bytes to the word that is not complete yet.</summary>
    /// <exception cref="RespException">The request is too long.</exception>
    public void Append(ReadOnlySpan<byte> bytes)
    {
        if (_length + _dropped > BytesMax - bytes.Length)
        {
            throw new RespException("too big request");
        }

        if (_length + bytes.Length - _bytesWithRoom > BytesWithoutRoomMax)
        {
            Refuse($"ERR A request has at most {BytesWithoutRoomMax >> 20} MiB in arguments of up to 64 KiB. Send several smaller ones.");
        }

        if (Problem is not null)
        {
            _dropped += bytes.Length;
            return;
        }

        if (_length + bytes.Length > _bytes.Length)
        {
            Grow(_length + bytes.Length);
        }

        bytes.CopyTo(_bytes.AsSpan(_length));
        _length += bytes.Length;
    }

    /// <summary>Completes the current word.</summary>
    public void Complete()
    {
        if (Count == _ends.Length)
        {
            Array.Resize(ref _ends, 2 * Count);
        }

        _ends[Count++] = _length;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        Count = 0;
        _length = 0;
        _bytesWithRoom = 0;
        _dropped = 0;
        _expected = 0;
        Problem = null;
        HasReplyRoom = false;
        if (_bytes.Length > BytesMin)
        {
            Return();
            _bytes = [];
        }

        _places?.ForEach(static place => place.Dispose());
        _places = null;
        Tracked = null;
        Transaction = null;
    }

    // A large argument gets an array of its exact length. A rented array could be twice as long, and would be kept in the pool. Many large
    // arguments get a quarter more each time, or each would have all before it copied.
    private void Grow(int needed)
    {
        if (Math.Max(needed, _expected) <= BytesMin)
        {
            _bytes = new byte[BytesMin];
            return;
        }

        var most = Math.Min(BytesMax, _bytesWithRoom + BytesWithoutRoomMax);
        var length = (int)(
            _expected >= needed
                ? Math.Max(_expected, Math.Min(most, 5L * _bytes.Length / 4))
                : Math.Max(needed, Math.Min(most, 2L * _bytes.Length))
        );
        var isLarge = _expected >= needed || length > RentedBytesMax;
        var larger = isLarge ? GC.AllocateUninitializedArray<byte>(length) : ArrayPool<byte>.Shared.Rent(length);
        _bytes.AsSpan(0, _length).CopyTo(larger);
        Return();
        _bytes = larger;
        _isRented = !isLarge;
    }

    private void Return()
    {
        if (_isRented)
        {
            ArrayPool<byte>.Shared.Return(_bytes);
            _isRented = false;
        }
    }
}
