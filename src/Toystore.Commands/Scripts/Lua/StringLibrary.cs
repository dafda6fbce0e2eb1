using System.Buffers;

namespace Toystore.Commands.Scripts.Lua;

/// <summary>The library <c>string</c> of Lua 5.1 (reference manual, §5.4), for the locale C.</summary>
internal static class StringLibrary
{
    public static readonly LuaTable Table = LuaTable.Library(
        ("byte", Bytes),
        ("char", FromBytes),
        ("find", static call => Search(call, wantsPlace: true)),
        ("format", StringFormat.Format),
        ("gfind", Matches),
        ("gmatch", Matches),
        ("gsub", Substitute),
        ("len", static call => call.String(1).Length),
        ("lower", static call => WithOtherCase(call, 'A')),
        ("match", static call => Search(call, wantsPlace: false)),
        ("rep", Repeat),
        ("reverse", Reverse),
        ("sub", static call => Part(call, call.String(1), call.Integer(2), call.Integer(3, -1))),
        ("upper", static call => WithOtherCase(call, 'a'))
    );

    /// <summary>The metatable of all strings.</summary>
    public static readonly LuaTable Metatable = LuaTable.Library().And(("__index", Table));

    private static readonly SearchValues<byte> Special = SearchValues.Create("^$*+?.([%-"u8);

    // Returns the bytes between two positions, which count from 1, or from the end if they are negative.
    private static LuaString Part(LuaCall call, LuaString text, long first, long last)
    {
        first = Math.Max(1, Absolute(first, text));
        last = Math.Min(text.Length, Absolute(last, text));
        return first <= last ? text.Slice(call.Budget, (int)first - 1, (int)(last - first + 1)) : LuaString.Empty;
    }

    private static long Absolute(long position, LuaString text) => position < 0 ? Math.Max(0, position + text.Length + 1) : position;

    private static LuaValue Bytes(LuaCall call)
    {
        var text = call.String(1);
        var first = call.Integer(2, 1);
        var start = Math.Max(1, Absolute(first, text)) - 1;
        var end = Math.Min(text.Length, Absolute(call.Integer(3, first), text));
        for (var index = start; index < end; index++)
        {
            call.Budget.Spend(3);
            call.Machine.Push(text.Span[(int)index]);
        }

        return LuaCall.Pushed;
    }

    private static LuaValue FromBytes(LuaCall call)
    {
        var buffer = new LuaBuffer(call.Budget);
        for (var index = 1; index <= call.Count; index++)
        {
            buffer.Add(call.Integer(index) is >= 0 and <= byte.MaxValue and var code ? (byte)code : throw call.Bad(index, "invalid value"));
        }

        return buffer.ToText();
    }

    private static LuaValue WithOtherCase(LuaCall call, char firstLetter)
    {
        var text = call.String(1);
        var buffer = new LuaBuffer(call.Budget);
        call.Budget.Spend(text.Length / 2);
        var bytes = buffer.Extend(text.Length);
        text.Span.CopyTo(bytes);
        foreach (ref var each in bytes)
        {
            each ^= (byte)((uint)(each - firstLetter) < 26 ? 0x20 : 0);
        }

        return buffer.ToText();
    }

    private static LuaValue Repeat(LuaCall call)
    {
        var text = call.String(1);
        var buffer = new LuaBuffer(call.Budget);
        var bytes = buffer.Extend(Math.Clamp(call.Integer(2), 0, int.MaxValue) * text.Length);
        _ = text.Span.TryCopyTo(bytes);
        for (var filled = text.Length; filled < bytes.Length; filled *= 2)
        {
            bytes[..Math.Min(filled, bytes.Length - filled)].CopyTo(bytes[filled..]);
        }

        return buffer.ToText();
    }

    private static LuaValue Reverse(LuaCall call)
    {
        var text = call.String(1);
        var buffer = new LuaBuffer(call.Budget);
        var bytes = buffer.Extend(text.Length);
        text.Span.CopyTo(bytes);
        bytes.Reverse();
        return buffer.ToText();
    }

    private static LuaValue Search(LuaCall call, bool wantsPlace)
    {
        var text = call.String(1);
        var pattern = call.String(2);
        var from = (int)Math.Clamp(Absolute(call.Integer(3, 1), text) - 1, 0, text.Length);
        call.Budget.Scan(pattern.Length);
        if (wantsPlace && (call[4].IsTrue || !pattern.Span.ContainsAny(Special)))
        {
            return IndexOf(call.Budget, text.Span, pattern.Span, from) is >= 0 and var at
                ? call.Results(at + 1, at + pattern.Length)
                : default;
        }

        var matcher = new Pattern(call, text, pattern, mayAnchor: true);
        if (!matcher.TryFind(from))
        {
            return LuaValue.Nil;
        }

        call.Machine.Push(wantsPlace ? [matcher.Start + 1, matcher.End] : []);
        return matcher.PushCaptures(orWhole: !wantsPlace);
    }

    // Pays for each place at which the first byte fits, since a search may take as long as the product of both lengths.
    private static int IndexOf(Budget budget, ReadOnlySpan<byte> text, ReadOnlySpan<byte> sought, int from)
    {
        for (var at = from; !sought.IsEmpty; at++)
        {
            var skipped = text[at..].IndexOf(sought[0]);
            var common = skipped < 0 ? text.Length - at : text[(at += skipped)..].CommonPrefixLength(sought);
            budget.Scan(64L + skipped + common);
            if (skipped < 0 || common == sought.Length)
            {
                return skipped < 0 ? -1 : at;
            }
        }

        return from;
    }

    private static LuaValue Matches(LuaCall call)
    {
        var text = call.String(1);
        var pattern = call.String(2);
        var from = 0;
        call.Budget.Allocate(4 * Budget.ObjectBytes);
        return new LuaFunction(next =>
        {
            var matcher = new Pattern(next, text, pattern, mayAnchor: false);
            var isFound = matcher.TryFind(from);
            from = isFound ? Math.Max(matcher.End, matcher.Start + 1) : text.Length + 1;
            return isFound ? matcher.PushCaptures(orWhole: true) : next.Results();
        });
    }

    private static LuaValue Substitute(LuaCall call)
    {
        var text = call.String(1);
        var buffer = new LuaBuffer(call.Budget);
        var most = call.Integer(4, long.MaxValue);
        var matcher = new Pattern(call, text, call.String(2), mayAnchor: true);
        var template = call[3].ToText(call.Budget);
        if (template is null && call[3].Reference is not (LuaTable or LuaFunction))
        {
            throw call.Bad(3, "string/function/table expected");
        }

        var count = 0;
        var copied = 0;
        var from = 0;
        while (count < most && (count == 0 || !matcher.IsAnchored) && matcher.TryFind(from))
        {
            buffer.Add(text.Span[copied..matcher.Start]);
            if (template is null)
            {
                buffer.Add(Replacement(call, matcher).Span);
            }
            else
            {
                Expand(call, buffer, template.Span, matcher);
            }

            count++;
            copied = matcher.End;
            from = Math.Max(matcher.End, matcher.Start + 1);
        }

        buffer.Add(text.Span[copied..]);
        return call.Results(buffer.ToText(), count);
    }

    private static LuaString Replacement(LuaCall call, Pattern matcher)
    {
        var machine = call.Machine;
        var at = call.Machine.Top;
        _ = matcher.PushCaptures(orWhole: true);
        if (call[3].AsFunction is not null)
        {
            machine.Call(call[3], at, null);
        }

        var value = call[3].AsFunction is null ? machine.Index(call[3], machine.Pop(at), null) : machine.Pop(at);
        return !value.IsTrue
            ? matcher.Whole
            : value.ToText(call.Budget) ?? throw call.Error($"invalid replacement value (a {value.TypeName})");
    }

    private static void Expand(LuaCall call, LuaBuffer buffer, ReadOnlySpan<byte> template, Pattern matcher)
    {
        while (template.IndexOf((byte)'%') is >= 0 and var escape)
        {
            buffer.Add(template[..escape]);
            var letter = escape + 1 < template.Length ? template[escape + 1] : (byte)0;
            buffer.Add(
                letter == '0' ? matcher.Whole.Span
                : char.IsAsciiDigit((char)letter) ? matcher.Capture(letter - '1').ToText(call.Budget)!.Span
                : [letter]
            );
            template = template[Math.Min(escape + 2, template.Length)..];
        }

        buffer.Add(template);
    }
}
