namespace Toystore.Commands.Scripts.Lua;

// The operators of Lua 5.1 with their metamethods (reference manual, §2.8). An expression that is handed in only names a value in errors.
internal partial class LuaMachine
{
    private const int ChainMax = 100;

    /// <summary>Returns the metatable of a value; null if it has none.</summary>
    public static LuaTable? MetatableOf(LuaValue value) => value.AsString is null ? value.AsTable?.Metatable : StringLibrary.Metatable;

    /// <summary>Returns a field of a value's metatable; nil if there is none.</summary>
    public static LuaValue MetamethodOf(LuaValue value, LuaValue name) => MetatableOf(value) is { } metatable ? metatable[name] : default;

    /// <summary>Returns <c>owner[key]</c>.</summary>
    public LuaValue Index(LuaValue owner, LuaValue key, Site? site, Expression? source = null)
    {
        for (var link = 0; link < ChainMax; link++)
        {
            var table = owner.AsTable;
            if (table?[key] is { } value && (!value.IsNil || table.Metatable is null))
            {
                return value;
            }

            var handler = MetamethodOf(owner, Metamethods.Index);
            if (handler.IsNil)
            {
                return table is null ? throw WrongType("index", owner, site, link == 0 ? source : null) : default;
            }

            if (handler.AsFunction is not null)
            {
                return Apply(handler, site, owner, key);
            }

            owner = handler;
        }

        throw Error(site, "loop in gettable");
    }

    /// <summary>Does <c>owner[key] = value</c>.</summary>
    public void Assign(LuaValue owner, LuaValue key, LuaValue value, Site? site, Expression? source = null)
    {
        for (var link = 0; link < ChainMax; link++)
        {
            var handler = MetamethodOf(owner, Metamethods.NewIndex);
            if (owner.AsTable is { } table && (handler.IsNil || !table[key].IsNil))
            {
                AssignRaw(table, key, value, site);
                return;
            }

            if (handler.AsFunction is not null)
            {
                _ = Apply(handler, site, owner, key, value);
                return;
            }

            owner = handler.IsNil ? throw WrongType("index", owner, site, link == 0 ? source : null) : handler;
        }

        throw Error(site, "loop in settable");
    }

    /// <summary>Does <c>rawset(table, key, value)</c>.</summary>
    public void AssignRaw(LuaTable table, LuaValue key, LuaValue value, Site? site) =>
        Writable(table, site)[key] =
            key.IsNil ? throw Error(site, "table index is nil")
            : double.IsNaN(key.Number) ? throw Error(site, "table index is NaN")
            : value;

    /// <summary>Returns a table that is about to be changed, or raises an error if it is read-only.</summary>
    public LuaTable Writable(LuaTable table, Site? site) =>
        table.IsReadOnly ? throw Error(site, "Attempt to modify a readonly table") : table;

    /// <summary>Returns <c>left == right</c>.</summary>
    public bool AreEqual(LuaValue left, LuaValue right, Site? site)
    {
        budget.Scan(Math.Min(left.AsString?.Length ?? 0, right.AsString?.Length ?? 0));
        return left.Equals(right) || (left.AsTable is not null && Compare(left, right, Metamethods.Equal, site) == true);
    }

    /// <summary>Returns <c>left &lt; right</c>, or <c>left &lt;= right</c>. Strings are ordered by their bytes.</summary>
    public bool IsLess(LuaValue left, LuaValue right, bool orEqual, Site? site)
    {
        if (left.IsNumber && right.IsNumber)
        {
            return orEqual ? left.Number <= right.Number : left.Number < right.Number;
        }

        if (left.AsString is { } first && right.AsString is { } second)
        {
            budget.Scan(Math.Min(first.Length, second.Length));
            return first.Span.SequenceCompareTo(second.Span) < (orEqual ? 1 : 0);
        }

        return (
            orEqual
                ? Compare(left, right, Metamethods.LessOrEqual, site) ?? !Compare(right, left, Metamethods.Less, site)
                : Compare(left, right, Metamethods.Less, site)
        )
            ?? throw Error(
                site,
                left.TypeName == right.TypeName
                    ? $"attempt to compare two {left.TypeName} values"
                    : $"attempt to compare {left.TypeName} with {right.TypeName}"
            );
    }

    /// <summary>Calls a metamethod of the first operand, or else of the second. Returns null if neither has it.</summary>
    public LuaValue? ApplyEither(LuaValue name, LuaValue left, LuaValue right, Site site)
    {
        var handler = MetamethodOf(left, name) is { IsNil: false } first ? first : MetamethodOf(right, name);
        return handler.IsNil ? default(LuaValue?) : Apply(handler, site, left, right);
    }

    /// <summary>Returns the error for an operation on a value of the wrong type.</summary>
    public LuaException WrongType(string operation, LuaValue value, Site? site, Expression? source) =>
        Error(
            site,
            source?.Name is { } name
                ? $"attempt to {operation} {source.Kind} '{name}' (a {value.TypeName} value)"
                : $"attempt to {operation} a {value.TypeName} value"
        );

    // Returns null unless both operands have the same metamethod.
    private bool? Compare(LuaValue left, LuaValue right, LuaValue name, Site? site) =>
        MetamethodOf(left, name) is { IsNil: false } handler && handler.Equals(MetamethodOf(right, name))
            ? Apply(handler, site, left, right).IsTrue
            : null;
}

/// <summary>The names of the fields of a metatable.</summary>
internal static class Metamethods
{
    public static readonly LuaValue Index = "__index";
    public static readonly LuaValue NewIndex = "__newindex";
    public static readonly LuaValue Call = "__call";
    public static readonly LuaValue Equal = "__eq";
    public static readonly LuaValue Less = "__lt";
    public static readonly LuaValue LessOrEqual = "__le";
    public static readonly LuaValue Concatenate = "__concat";
    public static readonly LuaValue Negate = "__unm";
    public static readonly LuaValue Text = "__tostring";
    public static readonly LuaValue Protection = "__metatable";

    /// <summary>The names for the operators <c>+ - * / % ^</c>, in this order.</summary>
    public static readonly IReadOnlyList<LuaValue> Arithmetic = ["__add", "__sub", "__mul", "__div", "__mod", "__pow"];
}
