using System.Runtime.CompilerServices;

namespace Toystore.Commands.Scripts.Lua;

/// <summary>A value of Lua 5.1. The default is <c>nil</c>.</summary>
internal readonly struct LuaValue : IEquatable<LuaValue>
{
    /// <summary>The value <c>cjson.null</c>, the only userdata.</summary>
    public static readonly LuaValue JsonNull = new(new object());

    private static readonly object NumberTag = new();
    private static readonly object TrueTag = new();
    private static readonly object FalseTag = new();

    /// <summary>Creates a value of a string, a table, a function, or an object that no script gets to see.</summary>
    public LuaValue(object? reference) => Reference = reference;

    private LuaValue(double number)
    {
        Reference = NumberTag;
        Number = number;
    }

    /// <summary>The value <c>nil</c>.</summary>
    public static LuaValue Nil => default;

    /// <summary>The string, table or function; a tag for other types.</summary>
    public object? Reference { get; }

    /// <summary>The number, if <see cref="IsNumber"/>.</summary>
    public double Number { get; }

    public bool IsNil => Reference is null;

    public bool IsNumber => Reference == NumberTag;

    public bool IsBoolean => Reference == TrueTag || Reference == FalseTag;

    /// <summary>True for all values but <c>nil</c> and <c>false</c>.</summary>
    public bool IsTrue => Reference is not null && Reference != FalseTag;

    public LuaString? AsString => Reference as LuaString;

    public LuaTable? AsTable => Reference as LuaTable;

    public LuaFunction? AsFunction => Reference as LuaFunction;

    /// <summary>The name that <c>type</c> returns.</summary>
    public string TypeName =>
        Reference switch
        {
            null => "nil",
            LuaString => "string",
            LuaTable => "table",
            LuaFunction => "function",
            _ when IsNumber => "number",
            _ => IsBoolean ? "boolean" : "userdata",
        };

    public static implicit operator LuaValue(double number) => new(number);

    public static implicit operator LuaValue(bool isTrue) => new(isTrue ? TrueTag : FalseTag);

    public static implicit operator LuaValue(string text) => new(new LuaString(text));

    public static implicit operator LuaValue(LuaString? text) => new(text);

    public static implicit operator LuaValue(LuaTable? table) => new(table);

    public static implicit operator LuaValue(LuaFunction function) => new(function);

    /// <summary>Converts a number, or a string that spells one, as arithmetic does.</summary>
    public bool TryNumber(Budget budget, out double number)
    {
        if (AsString is { } text)
        {
            budget.Spend(16L + text.Length);
            return LuaNumbers.TryParse(text.Span, out number);
        }

        number = Number;
        return IsNumber;
    }

    /// <summary>Converts a string or a number, as <c>..</c> does; null for other types.</summary>
    public LuaString? ToText(Budget budget) => IsNumber ? LuaNumbers.Text(budget, Number) : AsString;

    /// <summary>Compares without metamethods, as <c>rawequal</c> does.</summary>
    public bool Equals(LuaValue other) =>
        Reference == other.Reference ? Number == other.Number : AsString is { } text && text.Equals(other.AsString);

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is LuaValue other && Equals(other);

    /// <summary>Returns a hash that a script cannot predict. Adding 0 gives both zeros the same bits.</summary>
    public override int GetHashCode()
    {
        if (!IsNumber)
        {
            return AsString?.GetHashCode() ?? RuntimeHelpers.GetHashCode(Reference);
        }

        var bits = BitConverter.DoubleToInt64Bits(Number + 0.0);
        return HashCode.Combine((int)bits, (int)(bits >> 32));
    }
}
