using System.Text.Json;

namespace Toystore.Cli.Moving.Lines;

/// <summary>
/// Reads a file of JSON documents token by token, or value by value, with no more of it in memory than the value that is asked for.
/// Members throw <see cref="JsonException"/> where the file is no JSON.
/// </summary>
internal sealed class JsonTokens(Stream file)
{
    private const int ValueBytesMax = 1 << 30;

    private JsonReaderState _state = new(new JsonReaderOptions { AllowMultipleValues = true });
    private byte[] _buffer = new byte[1 << 16];
    private int _start;
    private int _end;
    private bool _isAtEnd;

    /// <summary>The number of bytes that were read.</summary>
    public long Offset { get; private set; }

    /// <summary>The line in which the last token ended, from 1.</summary>
    public long Line { get; private set; } = 1;

    /// <summary>Reads a token, with its text if it is the name of a member. Returns <c>None</c> at the end of the file.</summary>
    public (JsonTokenType Type, string? Name) Token()
    {
        for (; ; Fill())
        {
            var reader = Reader();
            if (_isAtEnd && _buffer.AsSpan(_start.._end).Trim(" \t\r\n"u8).IsEmpty)
            {
                return (JsonTokenType.None, null);
            }

            if (reader.Read())
            {
                Consume(ref reader);
                return (reader.TokenType, reader.TokenType == JsonTokenType.PropertyName ? reader.GetString() : null);
            }
        }
    }

    /// <summary>Reads a whole value. Returns null if the end of an array comes in its place.</summary>
    public JsonElement? Value()
    {
        for (; ; Fill())
        {
            var reader = Reader();
            JsonElement? value = null;
            if (reader.Read() && (reader.TokenType == JsonTokenType.EndArray || JsonElement.TryParseValue(ref reader, out value)))
            {
                Consume(ref reader);
                return value;
            }
        }
    }

    private Utf8JsonReader Reader() => new(_buffer.AsSpan(_start.._end), _isAtEnd, _state);

    private void Consume(ref Utf8JsonReader reader)
    {
        var count = (int)reader.BytesConsumed;
        (Line, Offset) = (Line + _buffer.AsSpan(_start, count).Count((byte)'\n'), Offset + count);
        (_start, _state) = (_start + count, reader.CurrentState);
    }

    private void Fill()
    {
        var kept = _end - _start;
        if (_isAtEnd || kept == ValueBytesMax)
        {
            throw new JsonException(_isAtEnd ? "The file is cut short." : "A value has more than 1 GiB.");
        }

        var buffer = kept < _buffer.Length ? _buffer : new byte[2 * kept];
        _buffer.AsSpan(_start, kept).CopyTo(buffer);
        var count = file.ReadAtLeast(buffer.AsSpan(kept), buffer.Length - kept, throwOnEndOfStream: false);
        (_buffer, _start, _end, _isAtEnd) = (buffer, 0, kept + count, count == 0);
        if (Offset == 0 && buffer.AsSpan(0, _end).StartsWith("\uFEFF"u8))
        {
            Offset = _start = "\uFEFF"u8.Length;
        }
    }
}
