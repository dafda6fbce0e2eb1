using System.Collections.Frozen;
using System.Text;

namespace Toystore.Commands.Scripts.Lua;

/// <summary>The basic functions of Lua 5.1 (reference manual, §5.1) that need neither files nor environments.</summary>
internal static class BaseLibrary
{
    private const int UnpackedMax = 7999;
    private const int CompiledBytesOfByte = 128;

    private static readonly LuaValue ErrorField = "err";
    private static readonly LuaFunction Next = new(NextEntry);
    private static readonly LuaFunction NextInOrder = new(NextItem);
    private static readonly FrozenDictionary<string, LuaValue> TypeNames = "nil boolean number string table function userdata"
        .Split(' ')
        .ToFrozenDictionary(static name => name, static name => (LuaValue)name, StringComparer.Ordinal);

    /// <summary>Returns a new table of the functions, to which further globals can be added.</summary>
    public static LuaTable Create() =>
        LuaTable
            .Library(
                ("assert", static call => call.Any(1).IsTrue ? call.Results(call.From(1)) : throw call.Error(AssertionOf(call))),
                ("collectgarbage", static _ => 0),
                ("error", static call => throw Raised(call)),
                ("gcinfo", static _ => 0),
                ("getmetatable", GetMetatable),
                ("ipairs", static call => call.Results(NextInOrder, call.Table(1), 0)),
                ("loadstring", LoadString),
                ("pairs", static call => call.Results(Next, call.Table(1), LuaValue.Nil)),
                ("pcall", ProtectedCall),
                ("rawequal", RawEqual),
                ("rawget", static call => call.Table(1)[call.Any(2)]),
                ("rawset", RawSet),
                ("select", Select),
                ("setmetatable", SetMetatable),
                ("tonumber", ToNumber),
                ("tostring", ToText),
                ("type", static call => TypeNames[call.Any(1).TypeName]),
                ("unpack", Unpack),
                ("xpcall", CallWithHandler)
            )
            .And(("next", Next), ("_VERSION", "Lua 5.1"));

    /// <summary>Returns a value as <c>tostring</c> does without metamethods.</summary>
    public static LuaString TextOf(LuaMachine machine, LuaValue value)
    {
        if (value.ToText(machine.Budget) is { } text)
        {
            return text;
        }

        machine.Budget.Allocate(4 * Budget.ObjectBytes);
        return new LuaString(
            value.IsNil ? "nil"
            : value.IsBoolean ? (value.IsTrue ? "true" : "false")
            : value.Equals(LuaValue.JsonNull) ? "userdata: (nil)"
            : $"{value.TypeName}: 0x{machine.AddressOf(value):x8}"
        );
    }

    private static string AssertionOf(LuaCall call) => call[2].IsNil ? "assertion failed!" : call.String(2).ToString();

    private static LuaException Raised(LuaCall call)
    {
        var level = call.Integer(2, 1);
        var machine = call.Machine;
        return level > 0 && call[1].ToText(call.Budget) is { } message
            ? new LuaException(machine.SiteOf(level)?.Error(message.ToString()).Value ?? message, machine.LastSite)
            : new LuaException(call[1], machine.LastSite);
    }

    private static LuaValue GetMetatable(LuaCall call) =>
        LuaMachine.MetamethodOf(call.Any(1), Metamethods.Protection) is { IsNil: false } shown ? shown : LuaMachine.MetatableOf(call[1]);

    private static LuaValue SetMetatable(LuaCall call)
    {
        var table = call.Table(1);
        if (call.Count < 2 || (!call[2].IsNil && call[2].AsTable is null))
        {
            throw call.Bad(2, "nil or table expected");
        }

        call.WritableTable(1).Metatable = LuaMachine.MetamethodOf(table, Metamethods.Protection).IsNil
            ? call[2].AsTable
            : throw call.Error("cannot change a protected metatable");
        return table;
    }

    private static LuaValue NextEntry(LuaCall call)
    {
        var table = call.Table(1);
        var position = table.PositionAfter(call[2]);
        return position < 0 ? throw call.Machine.Error(null, "invalid key to 'next'")
            : table.TryNext(ref position, out var key, out var value) ? call.Results(key, value)
            : LuaValue.Nil;
    }

    private static LuaValue NextItem(LuaCall call)
    {
        var index = call.Number(2) + 1;
        return call.Table(1)[index] is { IsNil: false } item ? call.Results(index, item) : call.Results();
    }

    private static LuaValue LoadString(LuaCall call)
    {
        var source = call.String(1);
        var name = (call[2].IsNil ? source : call.String(2)).Span;
        var shown = Encoding.Latin1.GetString(name[..Math.Min(name.Length, 60)]);
        var line = shown.Split('\n', '\r')[0];
        var chunk = shown is ['=' or '@', .. var given] ? given : $"[string \"{line}{(line.Length < name.Length ? "..." : "")}\"]";
        call.Budget.Allocate((16L + source.Length) * CompiledBytesOfByte);
        call.Budget.Spend(100L * source.Length);
        try
        {
            return Parser.Compile(source, chunk, call.Machine.Globals);
        }
        catch (LuaException error)
        {
            call.Budget.Spend((4L + Math.Min(source.Length, 200)) * Budget.ExceptionSteps);
            return call.Results(LuaValue.Nil, error.Value);
        }
    }

    // As in Redis, the error of a command arrives as its text.
    private static LuaValue ProtectedCall(LuaCall call)
    {
        var machine = call.Machine;
        var at = call.Machine.Top;
        machine.Push(true);
        machine.Push(call.From(2));
        if (machine.TryCall(call.Any(1), at + 1) is not { Value: var raised })
        {
            return LuaCall.Pushed;
        }

        machine.Top = at;
        return call.Results(false, raised.AsTable?[ErrorField].AsString is { } text ? text : raised);
    }

    private static LuaValue CallWithHandler(LuaCall call)
    {
        var machine = call.Machine;
        var at = call.Machine.Top;
        var handler = call.Any(2);
        machine.Push(true);
        if (machine.TryCall(call[1], at + 1) is not { Value: var raised })
        {
            return LuaCall.Pushed;
        }

        machine.Top = at;
        machine.Push(raised);
        return call.Results(false, machine.TryCall(handler, at) is null ? machine.Pop(at) : "error in error handling");
    }

    private static LuaValue RawEqual(LuaCall call)
    {
        call.Budget.Scan(call.Any(1).AsString?.Length ?? 0);
        return call[1].Equals(call.Any(2));
    }

    private static LuaValue RawSet(LuaCall call)
    {
        call.Machine.AssignRaw(call.Table(1), call.Any(2), call.Any(3), null);
        return call[1];
    }

    private static LuaValue Select(LuaCall call)
    {
        if (call[1].AsString is { Span: [(byte)'#', ..] })
        {
            return call.Count - 1;
        }

        var given = call.Integer(1);
        var index = given < 0 ? call.Count + given : Math.Min(given, call.Count);
        return index >= 1 ? call.Results(call.From((int)index + 1)) : throw call.Bad(1, "index out of range");
    }

    private static LuaValue ToNumber(LuaCall call)
    {
        var radix = call.Integer(2, 10);
        if (radix == 10)
        {
            return call.Any(1).TryNumber(call.Budget, out var number) ? number : LuaValue.Nil;
        }

        var digits = call.String(1).Span;
        call.Budget.Spend(2L * digits.Length);
        digits = digits.Trim(LuaNumbers.Spaces);
        if (radix == 16 && digits is [(byte)'0', (byte)'x' or (byte)'X', .. var rest])
        {
            digits = rest;
        }

        return radix is < 2 or > 36 ? throw call.Bad(2, "base out of range")
            : LuaNumbers.TryParse(digits, (int)radix, out var whole) ? whole
            : LuaValue.Nil;
    }

    private static LuaValue ToText(LuaCall call) =>
        LuaMachine.MetamethodOf(call.Any(1), Metamethods.Text) is { IsNil: false } handler
            ? call.Machine.Apply(handler, null, call[1])
            : TextOf(call.Machine, call[1]);

    private static LuaValue Unpack(LuaCall call)
    {
        var table = call.Table(1);
        var first = call.Integer(2, 1);
        var last = call.Integer(3, table.Length);
        var count = (double)last - first + 1;
        if (count > UnpackedMax)
        {
            throw call.Error("too many results to unpack");
        }

        for (var index = 0; index < count; index++)
        {
            call.Budget.Spend(2);
            call.Machine.Push(table[first + index]);
        }

        return LuaCall.Pushed;
    }
}
