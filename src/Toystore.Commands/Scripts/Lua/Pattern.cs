namespace Toystore.Commands.Scripts.Lua;

/// <summary>
/// A matcher for a pattern of Lua 5.1 (reference manual, §5.4.1) in one text. It backtracks, so each attempt is paid for, and its
/// recursion counts as that of the script. As in Lua, a malformed part of a pattern is an error only when a match gets there.
/// </summary>
internal sealed class Pattern
{
    private const int CapturesMax = 32;
    private const int NoMatch = -1;
    private const int Unfinished = -1;
    private const int OfPosition = -2;

    private readonly LuaCall _call;
    private readonly LuaString _text;
    private readonly LuaString _pattern;
    private readonly List<(int Start, int Length)> _captures = [];

    /// <summary>Creates a matcher. Unless <paramref name="mayAnchor"/>, a leading <c>^</c> stands for itself.</summary>
    public Pattern(LuaCall call, LuaString text, LuaString pattern, bool mayAnchor)
    {
        _call = call;
        _text = text;
        _pattern = pattern;
        IsAnchored = mayAnchor && pattern.Span is [(byte)'^', ..];
        call.Budget.Spend(32);
    }

    /// <summary>True if the pattern matches only where a search begins.</summary>
    public bool IsAnchored { get; }

    /// <summary>The index of the first byte of the last match.</summary>
    public int Start { get; private set; }

    /// <summary>The index behind the last match.</summary>
    public int End { get; private set; }

    /// <summary>The text of the last match.</summary>
    public LuaString Whole => _text.Slice(_call.Budget, Start, End - Start);

    /// <summary>Finds the first match that begins at an index or behind it.</summary>
    public bool TryFind(int from)
    {
        for (Start = from; Start <= (IsAnchored ? Math.Min(from, _text.Length) : _text.Length); Start++)
        {
            _captures.Clear();
            End = Match(Start, IsAnchored ? 1 : 0);
            if (End != NoMatch)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Returns a capture of the last match, from 0. Without captures, the whole match is the first.</summary>
    public LuaValue Capture(int index) =>
        index >= _captures.Count
            ? (index == 0 ? Whole : throw _call.Error("invalid capture index"))
            : _captures[index] switch
            {
                (_, Unfinished) => throw _call.Error("unfinished capture"),
                (var start, OfPosition) => (LuaValue)(start + 1),
                var (start, length) => _text.Slice(_call.Budget, start, length),
            };

    /// <summary>Pushes the captures of the last match, and returns <see cref="LuaCall.Pushed"/>.</summary>
    public LuaValue PushCaptures(bool orWhole)
    {
        for (var index = 0; index < Math.Max(_captures.Count, orWhole ? 1 : 0); index++)
        {
            _call.Machine.Push(Capture(index));
        }

        return LuaCall.Pushed;
    }

    // Returns whether a byte is in the class that follows a percent sign. What names no class stands for itself.
    private static bool IsInClass(char value, char name)
    {
        bool? isIn = (char)(name | 0x20) switch
        {
            'a' => char.IsAsciiLetter(value),
            'c' => value is < ' ' or '\x7f',
            'd' => char.IsAsciiDigit(value),
            'l' => char.IsAsciiLetterLower(value),
            'p' => value is > ' ' and < '\x7f' && !char.IsAsciiLetterOrDigit(value),
            's' => value is ' ' or (>= '\t' and <= '\r'),
            'u' => char.IsAsciiLetterUpper(value),
            'w' => char.IsAsciiLetterOrDigit(value),
            'x' => char.IsAsciiHexDigit(value),
            'z' => value == 0,
            _ => null,
        };
        return isIn is { } known ? known == char.IsAsciiLetterLower(name) : value == name;
    }

    private static bool IsInSet(byte value, ReadOnlySpan<byte> set)
    {
        while (!set.IsEmpty)
        {
            var (isIn, length) = set switch
            {
                [(byte)'%', var name, ..] => (IsInClass((char)value, (char)name), 2),
                [var low, (byte)'-', var high, ..] => (low <= value && value <= high, 3),
                _ => (set[0] == value, 1),
            };
            if (isIn)
            {
                return true;
            }

            set = set[length..];
        }

        return false;
    }

    // Returns the index behind a match of the rest of the pattern, from `part` on, at an index of the text.
    private int Match(int at, int part)
    {
        _call.Machine.Descend();
        var end = MatchParts(at, part);
        _call.Machine.Ascend();
        return end;
    }

    private int MatchParts(int at, int part)
    {
        while (at != NoMatch)
        {
            var rest = _pattern.Span[part..];
            switch (rest)
            {
                case []:
                    return at;
                case [(byte)'$']:
                    return at == _text.Length ? at : NoMatch;
                case [(byte)'(', (byte)')', ..]:
                    return MatchOpening(at, part + 2, OfPosition);
                case [(byte)'(', ..]:
                    return MatchOpening(at, part + 1, Unfinished);
                case [(byte)')', ..]:
                    return MatchClosing(at, part + 1);
                case [(byte)'%', (byte)'b', ..]:
                    at = rest.Length >= 4 ? AfterBalanced(at, rest[2], rest[3]) : throw _call.Error("unbalanced pattern");
                    part += 4;
                    break;
                case [(byte)'%', (byte)'f', .. var after]:
                    var set = after is [(byte)'[', ..] ? ItemOf(after) : throw _call.Error("missing '[' after '%f' in pattern");
                    if (!(!Accepts(set, ByteAt(at - 1)) && Accepts(set, ByteAt(at))))
                    {
                        at = NoMatch;
                    }

                    part += 2 + set.Length;
                    break;
                case [(byte)'%', >= (byte)'0' and <= (byte)'9', ..]:
                    at = AfterCopy(at, rest[1] - '1');
                    part += 2;
                    break;
                default:
                    var item = ItemOf(rest);
                    part += item.Length;
                    if (rest[item.Length..] is [(byte)'*' or (byte)'+' or (byte)'?' or (byte)'-', ..])
                    {
                        return MatchRepeated(at, item, (char)rest[item.Length], part + 1);
                    }

                    at = AcceptsAt(item, at) ? at + 1 : NoMatch;
                    break;
            }
        }

        return NoMatch;
    }

    private int MatchRepeated(int at, ReadOnlySpan<byte> item, char repetition, int part)
    {
        int end;
        if (repetition == '-')
        {
            while ((end = Match(at, part)) == NoMatch && AcceptsAt(item, at))
            {
                at++;
            }

            return end;
        }

        var count = 0;
        while ((count == 0 || repetition != '?') && AcceptsAt(item, at + count))
        {
            count++;
        }

        for (end = NoMatch; end == NoMatch && count >= (repetition == '+' ? 1 : 0); count--)
        {
            end = Match(at + count, part);
        }

        return end;
    }

    private int MatchOpening(int at, int part, int kind)
    {
        _captures.Add(_captures.Count < CapturesMax ? (at, kind) : throw _call.Error("too many captures"));
        var end = Match(at, part);
        if (end == NoMatch)
        {
            _captures.RemoveAt(_captures.Count - 1);
        }

        return end;
    }

    private int MatchClosing(int at, int part)
    {
        var index = _captures.FindLastIndex(static capture => capture.Length == Unfinished);
        var open = index >= 0 ? _captures[index] : throw _call.Error("invalid pattern capture");
        _captures[index] = (open.Start, at - open.Start);
        var end = Match(at, part);
        if (end == NoMatch)
        {
            _captures[index] = open;
        }

        return end;
    }

    private int AfterBalanced(int at, byte opening, byte closing)
    {
        var text = _text.Span;
        if (at == text.Length || text[at] != opening)
        {
            return NoMatch;
        }

        for (var depth = 1; ++at < text.Length; depth += text[at] == opening && opening != closing ? 1 : 0)
        {
            _call.Budget.Spend(1);
            if (text[at] == closing && --depth == 0)
            {
                return at + 1;
            }
        }

        return NoMatch;
    }

    private int AfterCopy(int at, int index)
    {
        var (start, length) =
            index >= 0 && index < _captures.Count && _captures[index].Length != Unfinished
                ? _captures[index]
                : throw _call.Error("invalid capture index");
        _call.Budget.Scan(64L + length);
        return length >= 0 && _text.Span[at..].StartsWith(_text.Span.Slice(start, length)) ? at + length : NoMatch;
    }

    // Returns the beginning of a pattern that stands for one byte: a byte, a class or a set.
    private ReadOnlySpan<byte> ItemOf(ReadOnlySpan<byte> pattern)
    {
        if (pattern[0] != '[')
        {
            return pattern is [(byte)'%'] ? throw _call.Error("malformed pattern (ends with '%')") : pattern[..(pattern[0] == '%' ? 2 : 1)];
        }

        var first = pattern is [_, (byte)'^', ..] ? 2 : 1;
        for (var index = first; index < pattern.Length; index += pattern[index] == '%' ? 2 : 1)
        {
            _call.Budget.Spend(1);
            if (pattern[index] == ']' && index > first)
            {
                return pattern[..(index + 1)];
            }
        }

        throw _call.Error("malformed pattern (missing ']')");
    }

    private byte ByteAt(int index) => (uint)index < (uint)_text.Length ? _text.Span[index] : (byte)0;

    private bool AcceptsAt(ReadOnlySpan<byte> item, int index) => index < _text.Length && Accepts(item, _text.Span[index]);

    private bool Accepts(ReadOnlySpan<byte> item, byte value)
    {
        _call.Budget.Spend(1 + item.Length);
        return item switch
        {
            [(byte)'%', var name] => IsInClass((char)value, (char)name),
            [(byte)'[', (byte)'^', .. var set, _] => !IsInSet(value, set),
            [(byte)'[', .. var set, _] => IsInSet(value, set),
            _ => item[0] == '.' || item[0] == value,
        };
    }
}
