using System.Buffers.Text;
using System.Text;

namespace Toystore.Cli.Bench;

/// <summary>Reads answers to GET and SET in the Redis protocol: a status, an error, or a value, whose bytes are skipped.</summary>
internal sealed class RedisReplyReader : IAnswerReader
{
    private const int LineBytesMax = 32 * 1024;

    private long? _bytesLeft; // the rest of a value and its line end; null until the first line is read

    /// <inheritdoc/>
    public string? Problem { get; private set; }

    /// <inheritdoc/>
    public bool IsMiss { get; private set; }

    /// <inheritdoc/>
    public bool Closes => false;

    /// <inheritdoc/>
    public void Reset()
    {
        _bytesLeft = null;
        Problem = null;
        IsMiss = false;
    }

    /// <inheritdoc/>
    public bool TryRead(ReadOnlySpan<byte> bytes, out int consumed)
    {
        consumed = 0;
        if (_bytesLeft is null)
        {
            var end = bytes.IndexOf("\r\n"u8);
            if (end < 0)
            {
                return bytes.Length <= LineBytesMax ? false : throw new InvalidDataException("The first line of the answer does not end.");
            }

            consumed = end + 2;
            _bytesLeft = ReadLine(bytes[..end]);
        }

        var taken = (int)Math.Min(_bytesLeft.Value, bytes.Length - consumed);
        consumed += taken;
        _bytesLeft -= taken;
        return _bytesLeft > 0 ? false
            : consumed == bytes.Length ? true
            : throw new InvalidDataException("Unexpected data follows the answer.");
    }

    // Returns the number of bytes that follow the first line.
    private long ReadLine(ReadOnlySpan<byte> line)
    {
        switch (line.IsEmpty ? default : line[0])
        {
            case (byte)'+':
                return 0;
            case (byte)'-':
                var word = line[1..];
                var space = word.IndexOf((byte)' ');
                Problem = Encoding.ASCII.GetString(space < 0 ? word : word[..space]);
                return 0;
            case (byte)'$'
                when Utf8Parser.TryParse(line[1..], out long length, out var digits) && digits == line.Length - 1 && length >= -1:
                IsMiss = length < 0;
                return length < 0 ? 0 : length + 2;
            default:
                throw new InvalidDataException("This is not an answer to GET or SET.");
        }
    }
}
