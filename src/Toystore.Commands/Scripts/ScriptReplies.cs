using System.Runtime.CompilerServices;
using System.Text;
using Toystore.Commands.Scripts.Lua;

namespace Toystore.Commands.Scripts;

/// <summary>Conversions between replies and values of Lua, by the rules of Redis for the version that a script has chosen.</summary>
internal static class ScriptReplies
{
    /// <summary>The depth to which the tables that a script returns may nest.</summary>
    public const int NestingMax = 1000;

    /// <summary>The field of a table that stands for a status.</summary>
    public static readonly LuaValue Ok = "ok";

    /// <summary>The field of a table that stands for an error.</summary>
    public static readonly LuaValue Error = "err";

    private const int LineBytesMax = 64 << 10;
    private const int ReplySteps = 32;

    private static readonly LuaValue Double = "double";
    private static readonly LuaValue BigNumber = "big_number";
    private static readonly LuaValue Verbatim = "verbatim_string";
    private static readonly LuaValue VerbatimText = "string";
    private static readonly LuaValue Map = "map";
    private static readonly LuaValue Set = "set";

    /// <summary>Returns the value that a script gets for the reply of a command.</summary>
    public static LuaValue ValueOf(ScriptRun run, Reply reply)
    {
        var budget = run.Budget;
        var isNew = run.Version == 3;
        budget.Spend(ReplySteps);
        return reply switch
        {
            Reply.Integer(var number) => number,
            Reply.Bulk(var bytes) => StringOf(budget, bytes),
            Reply.Null or Reply.NullArray => isNew ? LuaValue.Nil : false,
            Reply.Simple(var text) => LuaTable.With(budget, Ok, text),
            Reply.Error(var text) => ErrorOf(budget, text),
            Reply.Array(var items) => ArrayOf(run, items),
            Reply.Either(var old, var @new) => ValueOf(run, isNew ? @new : old),
            Reply.Map(var items) => isNew ? MapOf(run, Map, items.Chunk(2)) : ArrayOf(run, items),
            Reply.Set(var items) => isNew
                ? MapOf(run, Set, items.Select(static Reply[] (item) => [item, new Reply.Boolean(true)]))
                : ArrayOf(run, items),
            Reply.Pairs(var items) => ArrayOf(run, isNew ? [.. items.Chunk(2).Select(static pair => new Reply.Array(pair))] : items),
            Reply.Double(var number) => isNew ? LuaTable.With(budget, Double, number) : LuaNumbers.Text(budget, number, isExact: true),
            Reply.Boolean(var isTrue) => isNew ? isTrue : (LuaValue)(isTrue ? 1 : 0),
            Reply.Verbatim(var text) => StringOf(budget, Encoding.UTF8.GetBytes(text)),
            _ => throw new InvalidOperationException($"No command answers a script with {reply.GetType()}."),
        };
    }

    /// <summary>Returns the table that stands for an error.</summary>
    public static LuaTable ErrorOf(Budget budget, string text)
    {
        budget.Allocate(Budget.ObjectBytes + (4L * text.Length));
        return LuaTable.With(budget, Error, text);
    }

    /// <summary>Returns the reply for the result of a script.</summary>
    /// <exception cref="CommandException">The result nests too deeply, or is too large for the budget.</exception>
    public static Reply ReplyOf(ScriptRun run, LuaValue value, int nesting = 0)
    {
        run.Budget.Spend(ReplySteps);
        run.Budget.Allocate(Budget.ObjectBytes + (value.AsString?.Length ?? 0));
        return value.Reference switch
        {
            LuaString text => new Reply.Bulk(text.Memory),
            LuaTable table => nesting < NestingMax && RuntimeHelpers.TryEnsureSufficientExecutionStack()
                ? ReplyOf(run, table, nesting + 1)
                : throw new CommandException("ERR reached lua stack limit"),
            _ when value.IsNumber => Reply.Of(LuaNumbers.Truncated(value.Number)),
            _ when value.IsBoolean && run.Version == 3 => new Reply.Boolean(value.IsTrue),
            _ => value.IsBoolean && value.IsTrue ? Reply.One : Reply.Null.Instance,
        };
    }

    /// <summary>Returns a text as the one line of a status or an error: up to its first zero byte, and of bounded length.</summary>
    public static string Line(string text) =>
        text[..Math.Min(LineBytesMax, text.IndexOf('\0', StringComparison.Ordinal) is >= 0 and var end ? end : text.Length)]
            .Replace('\r', ' ')
            .Replace('\n', ' ');

    /// <summary>Returns a string as such a line, without converting the bytes that are cut off.</summary>
    public static string Line(LuaString text) => Line(Encoding.Latin1.GetString(text.Span[..Math.Min(LineBytesMax, text.Length)]));

    private static Reply ReplyOf(ScriptRun run, LuaTable table, int nesting)
    {
        if ((table[Error].AsString ?? table[Ok].AsString) is { } line)
        {
            run.Budget.Allocate(4L * line.Length);
            return table[Error].AsString is null ? new Reply.Simple(Line(line)) : SizeErrors.FromText(Line(line).TrimEnd(' '));
        }

        if (table[Double] is { IsNumber: true, Number: var number })
        {
            return new Reply.Double(number);
        }

        if ((table[BigNumber].AsString ?? table[Verbatim].AsTable?[VerbatimText].AsString) is { } text)
        {
            return ReplyOf(run, (LuaValue)text, nesting);
        }

        var items = new List<Reply>();
        if ((table[Map].AsTable ?? table[Set].AsTable) is { } entries)
        {
            var isMap = table[Map].AsTable is not null;
            for (var position = 0; entries.TryNext(ref position, out var key, out var value); )
            {
                items.AddRange(isMap ? [ReplyOf(run, key, nesting), ReplyOf(run, value, nesting)] : [ReplyOf(run, key, nesting)]);
            }

            return isMap ? new Reply.Map(items) : new Reply.Set(items);
        }

        while (table[items.Count + 1] is { IsNil: false } item)
        {
            items.Add(ReplyOf(run, item, nesting));
        }

        return new Reply.Array(items);
    }

    // The bytes are shared, but counted: the command may have allocated them.
    private static LuaString StringOf(Budget budget, ReadOnlyMemory<byte> bytes)
    {
        budget.Allocate(Budget.ObjectBytes + bytes.Length);
        return LuaString.Of(bytes);
    }

    private static LuaTable ArrayOf(ScriptRun run, IReadOnlyList<Reply> items)
    {
        var table = LuaTable.Of(run.Budget);
        foreach (var item in items)
        {
            table.Append([ValueOf(run, item)]);
        }

        return table;
    }

    private static LuaTable MapOf(ScriptRun run, LuaValue kind, IEnumerable<Reply[]> pairs)
    {
        var table = LuaTable.Of(run.Budget);
        foreach (var pair in pairs)
        {
            run.AssignRaw(table, ValueOf(run, pair[0]), ValueOf(run, pair[1]), null);
        }

        return LuaTable.With(run.Budget, kind, table);
    }
}
