using System.Buffers;
using Toystore.Commands;

namespace Toystore.Server.Resp;

/// <summary>
/// A parser for requests that arrive whole or in pieces: an array of bulk strings (RESP2 and RESP3), or a line as a person types it (an
/// inline command). Each part of a bulk string is consumed as it arrives, so that none has to fit into a buffer of the connection. Sources:
/// the protocol specification of Redis, and the words of its errors.
/// </summary>
internal sealed class RespReader(int bulkBytesMax) : IDisposable
{
    /// <summary>The longest argument that is read at all, in bytes; the same limit as in Redis.</summary>
    public const int ReadableBytesMax = 512 << 20;

    private const int LineBytesMax = 64 * 1024;
    private const int ArgumentsMax = 1024 * 1024;
    private const int StrangersArgumentsMax = 10;
    private const int StrangersBulkBytesMax = 16 * 1024;
    private const int NoBulk = -1;

    private const int AheadMax = 32;

    private readonly List<RespRequest> _ahead = [];
    private int _returned; // of those that were read ahead
    private RespRequest _request = new();
    private int _missing; // arguments of the current array that are not read yet
    private int _bulk = NoBulk; // bytes of the current bulk string that are not read yet, its line end included

    /// <summary>
    /// The length of a large argument that has begun and needs room, in bytes; 0 if there is none. Nothing more is read before
    /// <see cref="Grant"/>.
    /// </summary>
    public int Wanted { get; private set; }

    /// <summary>The request that has begun, with the arguments that are complete.</summary>
    public RespRequest Unfinished => _request;

    /// <summary>True if input has been consumed whose request <see cref="Read"/> has not returned yet.</summary>
    public bool HasMore => _returned < _ahead.Count || _missing > 0;

    /// <summary>The memory of the request that has begun, beyond the room that it holds, in bytes.</summary>
    public int BytesWithoutRoom => _request.BytesWithoutRoom;

    /// <summary>
    /// Goes on with the argument that needs room. If there was none, the argument is read to its end, and its request is refused.
    /// </summary>
    public void Grant(ValuePlace place)
    {
        if (place.IsThere)
        {
            _request.Keep(place, Wanted);
        }
        else
        {
            _request.Refuse("TRYAGAIN Too many large values are being received. Send this one again after a moment.");
        }

        Wanted = 0;
    }

    /// <summary>
    /// Consumes what it can of <paramref name="input"/>, and returns a request once it is complete; null before that.
    /// <paramref name="isStranger"/> is true if the client has not authenticated, so that its requests must be small.
    /// </summary>
    /// <exception cref="RespException">The input is no valid request. Nothing after it can be parsed.</exception>
    public RespRequest? Read(ref ReadOnlySequence<byte> input, bool isStranger = false)
    {
        if (_returned < _ahead.Count)
        {
            return _ahead[_returned++];
        }

        _ahead.Clear();
        _returned = 0;
        while (!input.IsEmpty && Wanted == 0)
        {
            var isTaken = _bulk != NoBulk ? TakeBulk(ref input) : (!isStranger && TakeSmall(ref input)) || TakeLine(ref input, isStranger);
            if (!isTaken)
            {
                return null;
            }

            if (_missing == 0 && _bulk == NoBulk && _request.Count > 0)
            {
                return Next();
            }
        }

        return null;
    }

    /// <summary>
    /// Parses the next requests of a client that has authenticated, as far as they are small and whole, in one pass. <see cref="Read"/>
    /// returns them next. Does nothing while there are such requests, or one has begun.
    /// </summary>
    public void ParseAhead(ref ReadOnlySequence<byte> input)
    {
        if (_returned < _ahead.Count || _missing > 0 || input.IsEmpty)
        {
            return;
        }

        _ahead.Clear();
        _returned = 0;
        var bytes = input.FirstSpan;
        var taken = 0;
        while (_ahead.Count < AheadMax && TakeSmall(bytes[taken..]) is > 0 and var more)
        {
            taken += more;
            if (_missing > 0)
            {
                break;
            }

            _ahead.Add(Next());
        }

        input = input.Slice(taken);
    }

    /// <summary>Releases the requests that will not be completed or returned.</summary>
    public void Dispose()
    {
        _request.Dispose();
        _ahead[_returned..].ForEach(static request => request.Dispose());
    }

    private RespRequest Next()
    {
        var whole = _request;
        _request = RespRequest.Rent();
        return whole;
    }

    private bool TakeSmall(ref ReadOnlySequence<byte> input)
    {
        var taken = TakeSmall(input.FirstSpan);
        input = input.Slice(taken);
        return taken > 0;
    }

    // Consumes as much of a request as is small, well-formed and in one piece, which is usually all. Returns the number of bytes.
    private int TakeSmall(ReadOnlySpan<byte> bytes)
    {
        var taken = _missing == 0 ? ReadHead(bytes, '*', out _missing) : 0;
        while (
            _missing > 0
            && ReadHead(bytes[taken..], '$', out var length) is > 0 and var head
            && length <= Math.Min(bulkBytesMax, bytes.Length - taken - head - 2)
        )
        {
            _request.Append(bytes.Slice(taken + head, length));
            _request.Complete();
            _missing--;
            taken += head + length + 2;
        }

        return taken;
    }

    // Returns the length of a line with a sign and a number from 1 to 9999; 0, and no number, for anything else.
    private static int ReadHead(ReadOnlySpan<byte> bytes, char sign, out int number)
    {
        var at = 1;
        var read = 0;
        for (; at < Math.Min(bytes.Length, 5) && char.IsAsciiDigit((char)bytes[at]); at++)
        {
            read = (10 * read) + bytes[at] - '0';
        }

        number = read > 0 && bytes[0] == sign && bytes[1] != '0' && bytes[at..].StartsWith("\r\n"u8) ? read : 0;
        return number == 0 ? 0 : at + 2;
    }

    // Returns false if no line is complete yet.
    private bool TakeLine(ref ReadOnlySequence<byte> input, bool isStranger)
    {
        var isArray = _missing > 0 || input.FirstSpan[0] == '*';
        if (input.PositionOf((byte)'\n') is not { } end)
        {
            return input.Length <= LineBytesMax
                ? false
                : throw new RespException(
                    _missing > 0 ? "too big bulk count string"
                    : isArray ? "too big mbulk count string"
                    : "too big inline request"
                );
        }

        var line = input.Slice(0, end);
        input = input.Slice(input.GetPosition(1, end));
        var text = line.IsSingleSegment ? line.FirstSpan : line.ToArray();
        if (text is [.. var before, (byte)'\r'])
        {
            text = before;
        }

        if (_missing > 0)
        {
            BeginBulk(text, isStranger);
        }
        else if (isArray)
        {
            BeginArray(text, isStranger);
        }
        else if (!InlineRequest.TryRead(text, _request))
        {
            throw new RespException("unbalanced quotes in request");
        }

        return true;
    }

    private void BeginArray(ReadOnlySpan<byte> line, bool isStranger)
    {
        if (!Arguments.TryInteger(line[1..], out var count) || count > ArgumentsMax)
        {
            throw new RespException("invalid multibulk length");
        }

        if (isStranger && count > StrangersArgumentsMax)
        {
            throw new RespException("unauthenticated multibulk length");
        }

        _missing = (int)Math.Max(0, count);
    }

    private void BeginBulk(ReadOnlySpan<byte> line, bool isStranger)
    {
        if (line is not [(byte)'$', ..])
        {
            throw new RespException($"expected '$', got '{(line.IsEmpty ? '\r' : (char)line[0])}'");
        }

        if (!Arguments.TryInteger(line[1..], out var length) || length < 0 || length > Math.Max(ReadableBytesMax, bulkBytesMax))
        {
            throw new RespException("invalid bulk length");
        }

        if (isStranger && length > StrangersBulkBytesMax)
        {
            throw new RespException("unauthenticated bulk length");
        }

        if (length > bulkBytesMax)
        {
            _request.Refuse($"ERR string of {length} bytes exceeds the largest value of this node, {bulkBytesMax} bytes"); // a client cut off while sending never learns why
        }

        Wanted = ValueMemory.IsSmall(length) || _request.Problem is not null ? 0 : (int)length;
        _bulk = (int)length + 2;
    }

    // Consumes all bytes of the bulk string that have arrived.
    private bool TakeBulk(ref ReadOnlySequence<byte> input)
    {
        while (_bulk > 0 && !input.IsEmpty)
        {
            var some = input.FirstSpan;
            some = some[..Math.Min(some.Length, _bulk)];
            var bytes = Math.Min(some.Length, Math.Max(0, _bulk - 2));
            _request.Append(some[..bytes]);
            _bulk -= some.Length;
            input = input.Slice(some.Length);
        }

        if (_bulk > 0)
        {
            return false;
        }

        _request.Complete();
        _missing--;
        _bulk = NoBulk;
        return true;
    }
}
