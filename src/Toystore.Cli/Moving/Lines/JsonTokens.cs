using System.Text.Json;

namespace Toystore.Cli.Moving.Lines;

/// <summary>
/// Reads a file of JSON documents token by token, or value by value, with no more of it in memory than the value that is asked for.
/// Members throw <see cref="JsonException"/> where the file is no JSON.
/// </summary>
/// <param name="file">The file.</param>
/// <param name="valueBytesMax">The length of the longest value, or token, that is read.</param>
internal sealed class JsonTokens(Stream file, int valueBytesMax)
{
    private const int BytesPerToken = 16; // a parsed token takes about this much memory, however short its text is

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
            if (
                reader.Read()
                && (
                    reader.TokenType == JsonTokenType.EndArray
                    || (IsWorthParsing(reader) && JsonElement.TryParseValue(ref reader, out value))
                )
            )
            {
                Consume(ref reader);
                return value;
            }
        }
    }

    // Counts the tokens of a value, unless the buffer is too small to have too many. Returns false if the value goes beyond the buffer.
    private bool IsWorthParsing(Utf8JsonReader reader)
    {
        var tokensMax = valueBytesMax / BytesPerToken;
        if (_end - _start <= tokensMax || reader.TokenType is not (JsonTokenType.StartArray or JsonTokenType.StartObject))
        {
            return true;
        }

        var depth = reader.CurrentDepth;
        for (var tokens = 1; reader.Read(); tokens++)
        {
            if (reader.CurrentDepth == depth)
            {
                return true;
            }

            if (tokens > tokensMax)
            {
                throw TooLarge($"{tokensMax} parts");
            }
        }

        return false;
    }

    private static JsonException TooLarge(string limit) =>
        new(
            $"A value has more than {limit}, the most that this process has memory for. A collection can have any size if 'key' and 'type' come before 'elements'."
        );

    private Utf8JsonReader Reader() => new(_buffer.AsSpan(_start.._end), _isAtEnd, _state);

    private void Consume(ref Utf8JsonReader reader)
    {
        var count = (int)reader.BytesConsumed;
        Line += _buffer.AsSpan(_start, count).Count((byte)'\n');
        Offset += count;
        _start += count;
        _state = reader.CurrentState;
    }

    private void Fill()
    {
        var kept = _end - _start;
        if (_isAtEnd || kept >= valueBytesMax)
        {
            throw _isAtEnd ? new JsonException("The file is cut short.") : TooLarge(Figures.Bytes(valueBytesMax));
        }

        var buffer = kept < _buffer.Length ? _buffer : new byte[Math.Min(2 * kept, valueBytesMax)];
        _buffer.AsSpan(_start, kept).CopyTo(buffer);
        var count = file.ReadAtLeast(buffer.AsSpan(kept), buffer.Length - kept, throwOnEndOfStream: false);
        _buffer = buffer;
        _start = 0;
        _end = kept + count;
        _isAtEnd = count == 0;
        if (Offset == 0 && buffer.AsSpan(0, _end).StartsWith("\uFEFF"u8))
        {
            Offset = _start = "\uFEFF"u8.Length;
        }
    }
}
