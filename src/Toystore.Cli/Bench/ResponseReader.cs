using System.Buffers.Text;
using System.Globalization;
using System.Text;

namespace Toystore.Cli.Bench;

/// <summary>Reads the status of HTTP/1.1 answers and nothing else, because a load generator must cost less than what it measures.</summary>
internal sealed class ResponseReader : IAnswerReader
{
    private const int HeadBytesMax = 32 * 1024;

    private State _state = State.Head;
    private long _bodyLeft;

    private enum State
    {
        Head,
        Body,
        ChunkSize,
        ChunkBody,
        Trailer,
    }

    /// <summary>The status code of the last answer.</summary>
    public int Status { get; private set; }

    /// <inheritdoc/>
    public string? Problem => Status is 200 or 204 or 300 or 404 ? null : Status.ToString(CultureInfo.InvariantCulture);

    /// <inheritdoc/>
    public bool IsMiss => Status == 404;

    /// <inheritdoc/>
    public bool Closes { get; private set; }

    /// <inheritdoc/>
    public void Reset()
    {
        _state = State.Head;
        Status = 0;
        Closes = false;
        _bodyLeft = 0;
    }

    /// <inheritdoc/>
    public bool TryRead(ReadOnlySpan<byte> bytes, out int consumed)
    {
        consumed = 0;
        while (true)
        {
            var rest = bytes[consumed..];
            switch (_state)
            {
                case State.Head:
                    var end = rest.IndexOf("\r\n\r\n"u8);
                    if (end < 0)
                    {
                        return rest.Length <= HeadBytesMax
                            ? false
                            : throw new InvalidDataException("The headers of the answer do not end.");
                    }

                    consumed += end + 4;
                    ReadHead(rest[..end]);
                    break;
                case State.Body:
                case State.ChunkBody:
                    var taken = (int)Math.Min(_bodyLeft, rest.Length);
                    consumed += taken;
                    _bodyLeft -= taken;
                    if (_bodyLeft > 0)
                    {
                        return false;
                    }

                    if (_state == State.Body)
                    {
                        return consumed == bytes.Length ? true : throw new InvalidDataException("More data arrived than was requested.");
                    }

                    _state = State.ChunkSize;
                    break;
                case State.ChunkSize:
                    var line = rest.IndexOf("\r\n"u8);
                    if (line < 0)
                    {
                        return false;
                    }

                    if (!Utf8Parser.TryParse(rest[..line], out int size, out _, 'x') || size < 0)
                    {
                        throw new InvalidDataException("A chunk of the answer has no length.");
                    }

                    consumed += line + 2;
                    (_state, _bodyLeft) = size == 0 ? (State.Trailer, 0L) : (State.ChunkBody, size + 2L);
                    break;
                case State.Trailer:
                    var trailer = rest.IndexOf("\r\n"u8);
                    if (trailer < 0)
                    {
                        return false;
                    }

                    consumed += trailer + 2;
                    (_state, _bodyLeft) = trailer == 0 ? (State.Body, 0L) : (State.Trailer, 0L);
                    break;
                default:
                    throw new InvalidOperationException();
            }
        }
    }

    private void ReadHead(ReadOnlySpan<byte> head)
    {
        if (
            head.Length < 12
            || !head.StartsWith("HTTP/1.1 "u8)
            || !Utf8Parser.TryParse(head.Slice(9, 3), out int status, out var digits)
            || digits != 3
        )
        {
            throw new InvalidDataException("The answer is not HTTP/1.1.");
        }

        Status = status;
        long? length = status is 204 or 304 ? 0 : null;
        var chunked = false;
        foreach (var range in head.Split("\r\n"u8))
        {
            // Only three headers matter, and their names differ in length: the position of the colon tells them apart before any
            // comparison.
            var line = head[range];
            if (line.Length > 15 && line[14] == ':' && Ascii.EqualsIgnoreCase(line[..14], "content-length"u8) && length is null)
            {
                length =
                    Utf8Parser.TryParse(line[15..].TrimStart((byte)' '), out long announced, out _) && announced >= 0
                        ? announced
                        : throw new InvalidDataException("The answer has no valid length.");
            }
            else if (line.Length > 11 && line[10] == ':' && Ascii.EqualsIgnoreCase(line[..10], "connection"u8))
            {
                Closes = Ascii.EqualsIgnoreCase(line[11..].Trim((byte)' '), "close"u8);
            }
            else if (line.Length > 17 && line[17] == ':' && Ascii.EqualsIgnoreCase(line[..17], "transfer-encoding"u8))
            {
                chunked = Ascii.EqualsIgnoreCase(line[18..].Trim((byte)' '), "chunked"u8);
            }
        }

        (_state, _bodyLeft) =
            chunked && length is null
                ? (State.ChunkSize, 0L)
                : (State.Body, length ?? throw new InvalidDataException("The answer has no length."));
    }
}
