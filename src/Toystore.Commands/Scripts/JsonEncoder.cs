using Toystore.Commands.Scripts.Lua;

namespace Toystore.Commands.Scripts;

/// <summary>The function <c>cjson.encode</c>, with the default settings and the errors of Mark Pulford's Lua CJSON.</summary>
internal sealed class JsonEncoder
{
    /// <summary>The depth to which arrays and objects may nest.</summary>
    public const int NestingMax = 1000;

    // An array with holes is refused if it is longer than this, and more than half of it is holes.
    private const int SparseLengthMax = 10;

    private readonly LuaCall _call;
    private readonly LuaBuffer _buffer;

    private JsonEncoder(LuaCall call)
    {
        _call = call;
        _buffer = new LuaBuffer(call.Budget);
    }

    /// <summary>Returns the JSON of the only argument.</summary>
    public static LuaValue Encode(LuaCall call)
    {
        var encoder = call.Count == 1 ? new JsonEncoder(call) : throw call.Bad(1, "expected 1 argument");
        encoder.Write(call[1], 1);
        return encoder._buffer.ToText();
    }

    private void Write(LuaValue value, int nesting)
    {
        switch (value.Reference)
        {
            case LuaString text:
                WriteString(text.Span);
                break;
            case LuaTable table:
                WriteTable(table, nesting <= NestingMax ? nesting : throw _call.Error($"Cannot serialise, excessive nesting ({nesting})"));
                break;
            case LuaFunction:
                throw Refusal(value, "type not supported");
            default:
                _buffer.Add(
                    value.IsNumber ? TextOf(value.Number)
                    : !value.IsBoolean ? "null"u8
                    : value.IsTrue ? "true"u8
                    : "false"u8
                );
                break;
        }
    }

    private void WriteTable(LuaTable table, int nesting)
    {
        _call.Machine.Descend();
        if (TableShape.Of(table) is (> 0 and var count, { } length))
        {
            if (length > Math.Max(SparseLengthMax, 2 * count))
            {
                throw Refusal(table, "excessively sparse array");
            }

            for (var index = 1; index <= length; index++)
            {
                _buffer.Add(index == 1 ? "["u8 : ","u8);
                Write(table[index], nesting + 1);
            }

            _buffer.Add("]"u8);
        }
        else
        {
            _buffer.Add("{"u8);
            var position = 0;
            for (var isFirst = true; table.TryNext(ref position, out var key, out var value); isFirst = false)
            {
                _buffer.Add(isFirst ? [] : ","u8);
                WriteString(
                    key.IsNumber ? TextOf(key.Number) : (key.AsString ?? throw Refusal(key, "table key must be a number or string")).Span
                );
                _buffer.Add(":"u8);
                Write(value, nesting + 1);
            }

            _buffer.Add("}"u8);
        }

        _call.Machine.Ascend();
    }

    private void WriteString(ReadOnlySpan<byte> text)
    {
        _call.Budget.Spend(text.Length / 2);
        _buffer.Add("\""u8);
        var copied = 0;
        for (var index = 0; index < text.Length; index++)
        {
            if (text[index] is < 0x20 or 0x7f or (byte)'"' or (byte)'\\' or (byte)'/')
            {
                _call.Budget.Spend(8);
                _buffer.Add(text[copied..index]);
                _buffer.Add(
                    JsonDecoder.Escaped.IndexOf(text[index]) is >= 0 and var known
                        ? $"\\{(char)JsonDecoder.Escapes[known]}"
                        : $"\\u{text[index]:x4}"
                );
                copied = index + 1;
            }
        }

        _buffer.Add(text[copied..]);
        _buffer.Add("\""u8);
    }

    private ReadOnlySpan<byte> TextOf(double number) =>
        double.IsFinite(number) ? LuaNumbers.Text(_call.Budget, number).Span : throw Refusal(number, "must not be NaN or Inf");

    private LuaException Refusal(LuaValue value, string reason) => _call.Error($"Cannot serialise {value.TypeName}: {reason}");
}
