namespace Toystore.Commands.Scripts.Lua;

/// <summary>The library <c>table</c> of Lua 5.1 (reference manual, §5.5), with the functions that it kept from 5.0.</summary>
internal static class TableLibrary
{
    public static readonly LuaTable Table = LuaTable.Library(
        ("concat", Concatenate),
        ("foreach", ForEach),
        ("foreachi", ForEachItem),
        ("getn", static call => call.Table(1).Length),
        ("insert", Insert),
        ("maxn", HighestIndex),
        ("remove", Remove),
        ("sort", Sort)
    );

    private static LuaValue Concatenate(LuaCall call)
    {
        var table = call.Table(1);
        var separator = call[2].IsNil ? LuaString.Empty : call.String(2);
        var buffer = new LuaBuffer(call.Budget);
        var first = call.Integer(3, 1);
        var last = call.Integer(4, table.Length);
        for (var index = first; index <= last; index++)
        {
            var text = table[index].ToText(call.Budget)
                ?? throw call.Error($"invalid value ({table[index].TypeName}) at index {index} in table for 'concat'");
            buffer.Add(text.Span);
            buffer.Add(index < last ? separator.Span : []);
        }

        return buffer.ToText();
    }

    private static LuaValue ForEach(LuaCall call)
    {
        var table = call.Table(1);
        var visit = call.Function(2);
        var position = 0;
        while (table.TryNext(ref position, out var key, out var value))
        {
            if (call.Machine.Apply(visit, null, key, value) is { IsNil: false } result)
            {
                return result;
            }
        }

        return call.Results();
    }

    private static LuaValue ForEachItem(LuaCall call)
    {
        var table = call.Table(1);
        var visit = call.Function(2);
        var last = table.Length;
        for (var index = 1; index <= last; index++)
        {
            if (call.Machine.Apply(visit, null, index, table[index]) is { IsNil: false } result)
            {
                return result;
            }
        }

        return call.Results();
    }

    private static LuaValue Insert(LuaCall call)
    {
        var table = call.WritableTable(1);
        var end = table.Length + 1;
        var index = call.Count switch
        {
            2 => end,
            3 => call.Integer(2),
            _ => throw call.Error("wrong number of arguments to 'insert'"),
        };
        if (index >= 1 && index < end)
        {
            var moved = table.Items()[((int)index - 1)..];
            var last = moved[^1];
            call.Budget.Spend(moved.Length);
            moved[..^1].CopyTo(moved[1..]);
            table[end] = last;
        }

        table[index] = call[call.Count];
        return call.Results();
    }

    private static LuaValue HighestIndex(LuaCall call)
    {
        var table = call.Table(1);
        var position = 0;
        var highest = 0.0;
        while (table.TryNext(ref position, out var key, out _))
        {
            highest = Math.Max(highest, key.Number);
        }

        return highest;
    }

    private static LuaValue Remove(LuaCall call)
    {
        var items = call.WritableTable(1).Items();
        var index = call.Integer(2, items.Length);
        if (index < 1 || index > items.Length)
        {
            return call.Results();
        }

        var moved = items[((int)index - 1)..];
        var removed = moved[0];
        call.Budget.Spend(moved.Length / 2);
        moved[1..].CopyTo(moved);
        moved[^1] = default;
        return removed;
    }

    // A merge sort of a copy: it ends whatever the order function answers, and whatever that does to the table.
    private static LuaValue Sort(LuaCall call)
    {
        var table = call.WritableTable(1);
        var order = call[2].IsNil ? null : call.Function(2);
        var machine = call.Machine;
        call.Budget.Allocate(32L * table.Length);
        var from = table.Items().ToArray();
        var to = new LuaValue[table.Length];
        for (var run = 1; run < from.Length; run *= 2)
        {
            call.Budget.Spend(4L * from.Length);
            for (var start = 0; start < from.Length; start += 2 * run)
            {
                Merge(start, Math.Min(start + run, from.Length), Math.Min(start + (2 * run), from.Length));
            }

            (from, to) = (to, from);
        }

        for (var index = 0; index < from.Length; index++)
        {
            table[index + 1] = from[index];
        }

        return call.Results();

        void Merge(int start, int middle, int end)
        {
            var left = start;
            var right = middle;
            for (var index = start; index < end; index++)
            {
                to[index] = left == middle || (right < end && IsLess(from[right], from[left])) ? from[right++] : from[left++];
            }
        }

        bool IsLess(LuaValue left, LuaValue right) =>
            order is null ? machine.IsLess(left, right, orEqual: false, null) : machine.Apply(order, null, left, right).IsTrue;
    }
}
