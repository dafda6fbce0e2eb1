using System.Globalization;
using System.Text;

namespace Toystore.Server.Console;

/// <summary>
/// Formats a RESP2 reply as redis-cli does in a terminal. It stops reading at a limit, so a huge reply is never copied whole.
/// </summary>
internal sealed class ReplyText
{
    /// <summary>The number of lines after which a reply is truncated.</summary>
    public const int LinesMax = 1000;

    /// <summary>The number of characters after which a reply is truncated.</summary>
    public const int CharsMax = 64 << 10;

    private readonly Stream _from;
    private readonly bool _isRaw;
    private readonly byte[] _byte = new byte[1];
    private readonly StringBuilder _text = new();
    private readonly Stack<OpenArray> _arrays = new();

    private ReplyText(Stream from, bool isRaw)
    {
        _from = from;
        _isRaw = isRaw;
    }

    /// <summary>Reads one reply. With <paramref name="isRaw"/>, strings are shown as text, without quotes or escapes.</summary>
    /// <exception cref="EndOfStreamException">The stream ends before the reply does.</exception>
    public static Task<CommandOutput> ReadAsync(Stream from, bool isRaw, CancellationToken cancellationToken) =>
        new ReplyText(from, isRaw).ReadAsync(cancellationToken);

    private static string Escape(byte value) =>
        (char)value switch
        {
            '\\' => @"\\",
            '"' => "\\\"",
            '\n' => @"\n",
            '\r' => @"\r",
            '\t' => @"\t",
            '\a' => @"\a",
            '\b' => @"\b",
            >= ' ' and <= '~' and var letter => letter.ToString(),
            _ => $"\\x{value:x2}",
        };

    private async Task<CommandOutput> ReadAsync(CancellationToken cancellationToken)
    {
        var head = await ReadLineAsync(cancellationToken);
        var isError = head[0] == '-';
        for (var lines = 1; ; lines++)
        {
            while (head is ['*', >= '1' and <= '9', ..] && _text.Length <= CharsMax)
            {
                _arrays.Push(new OpenArray(int.Parse(head.AsSpan(1), CultureInfo.InvariantCulture), Digits: head.Length - 1));
                AppendNumber();
                head = await ReadLineAsync(cancellationToken);
            }

            var isWhole = await AppendItemAsync(head, cancellationToken) && _text.Length <= CharsMax;
            while (_arrays.TryPeek(out var array) && array.Shown == array.Count)
            {
                _arrays.Pop();
            }

            if (!isWhole || _arrays.Count == 0 || lines == LinesMax)
            {
                var length = _text.Length <= CharsMax ? _text.Length : CharsMax - (char.IsLowSurrogate(_text[CharsMax]) ? 1 : 0);
                return new CommandOutput(_text.ToString(0, length)) { IsError = isError, IsTruncated = !isWhole || _arrays.Count > 0 };
            }

            _text.Append('\n').Append(' ', _arrays.Skip(1).Sum(static outer => outer.Digits + ") ".Length));
            AppendNumber();
            head = await ReadLineAsync(cancellationToken);
        }
    }

    private void AppendNumber()
    {
        var array = _arrays.Peek();
        array.Shown++;
        _text.Append($"{array.Shown}".PadLeft(array.Digits)).Append(") ");
    }

    // Returns false if only the beginning of the item was read.
    private async Task<bool> AppendItemAsync(string head, CancellationToken cancellationToken)
    {
        if (head is ['$', not '-', ..])
        {
            return await AppendStringAsync(int.Parse(head.AsSpan(1), CultureInfo.InvariantCulture), cancellationToken);
        }

        _text.Append(
            head switch
            {
                "$-1" or "*-1" => "(nil)",
                "*0" => "(empty array)",
                [':', .. var number] => $"(integer) {number}",
                ['-', .. var error] => $"(error) {error}",
                _ => head[1..],
            }
        );
        return _byte[0] == '\n';
    }

    private async Task<bool> AppendStringAsync(int length, CancellationToken cancellationToken)
    {
        var bytes = new byte[Math.Min(length, CharsMax)];
        await _from.ReadExactlyAsync(bytes, cancellationToken);
        _text.Append(
            _isRaw ? Encoding.UTF8.GetString(bytes).ReplaceLineEndings("\n").TrimEnd('\n') : $"\"{string.Concat(bytes.Select(Escape))}\""
        );
        if (bytes.Length < length)
        {
            return false;
        }

        await ReadLineAsync(cancellationToken);
        return true;
    }

    private async Task<string> ReadLineAsync(CancellationToken cancellationToken)
    {
        var line = new List<byte>();
        do
        {
            await _from.ReadExactlyAsync(_byte, cancellationToken);
            line.Add(_byte[0]);
        } while (_byte[0] != '\n' && line.Count < CharsMax);

        return Encoding.UTF8.GetString([.. line]).TrimEnd('\r', '\n');
    }

    private sealed record OpenArray(int Count, int Digits)
    {
        public int Shown { get; set; }
    }
}

/// <summary>The text that the command line shows for a command.</summary>
/// <param name="Text">The reply, or a message from the console.</param>
internal sealed record CommandOutput(string Text)
{
    /// <summary>True if the command failed or was not run.</summary>
    public bool IsError { get; init; }

    /// <summary>True if the text is only the beginning of the reply.</summary>
    public bool IsTruncated { get; init; }

    /// <summary>Returns the output for a command that has no reply.</summary>
    public static CommandOutput Failure(string message) => new(message) { IsError = true };
}
