using System.Buffers;
using System.Text;
using Toystore.Commands.Scripts.Lua;

namespace Toystore.Commands.Scripts;

/// <summary>
/// The function <c>cjson.decode</c>, with the default settings and the errors of Mark Pulford's Lua CJSON. The reader of .NET would not do:
/// strings here may hold any bytes, and numbers have all forms of C.
/// </summary>
internal sealed class JsonDecoder
{
    private static readonly SearchValues<byte> InNumbers = SearchValues.Create("0123456789+-.xXabcdefABCDEFintyINTY"u8);

    private readonly LuaCall _call;
    private readonly LuaString _text;
    private int _at;
    private int _start; // of the last token
    private LuaValue _value; // of the last token, if that is no punctuation

    private JsonDecoder(LuaCall call)
    {
        _call = call;
        _text = call.String(1);
    }

    /// <summary>The bytes that have an escape of one letter.</summary>
    public static ReadOnlySpan<byte> Escaped => "\"\\/\b\f\n\r\t"u8;

    /// <summary>The letters for <see cref="Escaped"/>, in the same order.</summary>
    public static ReadOnlySpan<byte> Escapes => "\"\\/bfnrt"u8;

    private ReadOnlySpan<byte> Rest => _text.Span[_at..];

    /// <summary>Returns the value of the only argument.</summary>
    public static LuaValue Decode(LuaCall call)
    {
        var decoder = call.Count == 1 ? new JsonDecoder(call) : throw call.Bad(1, "expected 1 argument");
        var value = decoder.ReadValue(decoder.Next("value"), 1);
        decoder.Expect("T_END", "the end");
        return value;
    }

    private LuaValue ReadValue(string token, int nesting) =>
        token switch
        {
            "T_STRING" or "T_NUMBER" or "T_BOOLEAN" or "T_NULL" => _value,
            not ("T_ARR_BEGIN" or "T_OBJ_BEGIN") => throw Unexpected("value", token),
            _ when nesting > JsonEncoder.NestingMax => throw _call.Error(
                $"Found too many nested data structures ({nesting}) at character {_at}"
            ),
            _ => ReadTable(token == "T_ARR_BEGIN", nesting),
        };

    private LuaTable ReadTable(bool isArray, int nesting)
    {
        _call.Machine.Descend();
        var table = LuaTable.Of(_call.Budget);
        var (end, first, after) = isArray
            ? ("T_ARR_END", "value", "comma or array end")
            : ("T_OBJ_END", "object key string", "comma or object end");
        var token = Next(first);
        var isOpen = token != end;
        while (isOpen)
        {
            if (isArray)
            {
                table.Append([ReadValue(token, nesting + 1)]);
            }
            else
            {
                var key = token == "T_STRING" ? _value : throw Unexpected(first, token);
                Expect("T_COLON", "colon");
                table[key] = ReadValue(Next("value"), nesting + 1);
            }

            token = Next(after);
            isOpen = token == "T_COMMA";
            if (isOpen)
            {
                token = Next(first);
            }
            else if (token != end)
            {
                throw Unexpected(after, token);
            }
        }

        _call.Machine.Ascend();
        return table;
    }

    private void Expect(string token, string expected)
    {
        var found = Next(expected);
        if (found != token)
        {
            throw Unexpected(expected, found);
        }
    }

    // Reads a token, and returns the name that errors give its kind.
    private string Next(string expected)
    {
        var spaces = Rest.Length - Rest.TrimStart(" \t\r\n"u8).Length;
        _call.Budget.Spend(12L + spaces);
        _start = _at += spaces;
        var (token, length, value) = Rest switch
        {
            [] or [0, ..] => ("T_END", 0, LuaValue.Nil),
            [(byte)'{', ..] => ("T_OBJ_BEGIN", 1, default),
            [(byte)'}', ..] => ("T_OBJ_END", 1, default),
            [(byte)'[', ..] => ("T_ARR_BEGIN", 1, default),
            [(byte)']', ..] => ("T_ARR_END", 1, default),
            [(byte)':', ..] => ("T_COLON", 1, default),
            [(byte)',', ..] => ("T_COMMA", 1, default),
            [(byte)'"', ..] => ("T_STRING", 1, ReadString(expected)),
            _ when Rest.StartsWith("true"u8) => ("T_BOOLEAN", 4, true),
            _ when Rest.StartsWith("false"u8) => ("T_BOOLEAN", 5, false),
            _ when Rest.StartsWith("null"u8) => ("T_NULL", 4, LuaValue.JsonNull),
            _ => ("T_NUMBER", 0, ReadNumber(expected)),
        };
        _at += length;
        _value = value;
        return token;
    }

    private LuaValue ReadNumber(string expected)
    {
        var text = Rest[..(Rest.IndexOfAnyExcept(InNumbers) is >= 0 and var end ? end : Rest.Length)];
        _call.Budget.Spend(16L + text.Length);
        _at += text.Length;
        return text is not [(byte)'.', ..] && LuaNumbers.TryParse(text, out var number)
            ? number
            : throw Unexpected(
                expected,
                text is [(byte)'-' or (byte)'+' or (>= (byte)'0' and <= (byte)'9'), ..] ? "invalid number" : "invalid token"
            );
    }

    // Stops at the closing quote.
    private LuaValue ReadString(string expected)
    {
        LuaBuffer? unescaped = null;
        _at++;
        while (true)
        {
            var from = _at;
            var length = Rest.IndexOfAny("\"\\\0"u8) is >= 0 and var plain ? plain : Rest.Length;
            _call.Budget.Scan(64L + length);
            _at += length;
            if (Rest is [(byte)'"', ..] && unescaped is null)
            {
                return _text.Slice(_call.Budget, from, length);
            }

            (unescaped ??= new LuaBuffer(_call.Budget)).Add(_text.Span[from.._at]);
            var problem = Rest switch
            {
                [(byte)'"', ..] => null,
                [(byte)'\\', (byte)'u', ..] => TryAddCodePoint(unescaped) ? null : "invalid unicode escape code",
                [(byte)'\\', ..] => TryAddEscaped(unescaped) ? null : "invalid escape code",
                _ => "unexpected end of string",
            };
            if (problem is not null)
            {
                _start = _at;
                throw Unexpected(expected, problem);
            }

            if (_at == from + length)
            {
                return unescaped.ToText();
            }
        }
    }

    private bool TryAddEscaped(LuaBuffer buffer)
    {
        if (Rest is not [_, var letter, ..] || !Escapes.Contains(letter))
        {
            return false;
        }

        buffer.Add(Escaped[Escapes.IndexOf(letter)]);
        _at += 2;
        return true;
    }

    private bool TryAddCodePoint(LuaBuffer buffer)
    {
        if (
            UnitAt(0) is not { } first
            || !(Rune.TryCreate(first, out var rune) || (UnitAt(6) is { } second && Rune.TryCreate(first, second, out rune)))
        )
        {
            return false;
        }

        _call.Budget.Spend(32);
        _ = rune.EncodeToUtf8(buffer.Extend(rune.Utf8SequenceLength));
        _at += 6 * rune.Utf16SequenceLength;
        return true;

        char? UnitAt(int offset) =>
            Rest[offset..] is [(byte)'\\', (byte)'u', _, _, _, _, ..] escape && LuaNumbers.TryParse(escape[2..6], 16, out var unit)
                ? (char)unit
                : null;
    }

    private LuaException Unexpected(string expected, string found) =>
        _call.Error($"Expected {expected} but found {found} at character {_start + 1}");
}
