namespace Toystore.Commands.Scripts.Lua;

/// <summary>A call of a library's function: its arguments, numbered from 1, and the errors for wrong ones, in the words of Lua.</summary>
/// <param name="machine">The machine that calls.</param>
/// <param name="at">The index of the first argument on the stack.</param>
/// <param name="count">The number of arguments.</param>
internal readonly struct LuaCall(LuaMachine machine, int at, int count)
{
    /// <summary>The marker that a function returns if its results, any number of them, are what it has pushed.</summary>
    public static readonly LuaValue Pushed = new(new object());

    public LuaMachine Machine => machine;

    public Budget Budget => machine.Budget;

    /// <summary>The number of arguments.</summary>
    public int Count => count;

    /// <summary>The argument with this number; nil if there is none.</summary>
    public LuaValue this[int number] => number <= count ? machine[at + number - 1] : default;

    /// <summary>Returns the arguments from this number on.</summary>
    public ReadOnlySpan<LuaValue> From(int number) => machine.From(at)[Math.Min(number - 1, count)..count];

    /// <summary>Pushes results, and returns <see cref="Pushed"/>.</summary>
    public LuaValue Results(params ReadOnlySpan<LuaValue> results)
    {
        machine.Push(results);
        return Pushed;
    }

    /// <summary>Returns an argument that has to be there, even if it is nil.</summary>
    public LuaValue Any(int number) => number <= count ? this[number] : throw Bad(number, "value expected");

    public double Number(int number) => this[number].TryNumber(Budget, out var value) ? value : throw Expected(number, "number");

    public long Integer(int number) => LuaNumbers.Truncated(Number(number));

    public long Integer(int number, long otherwise) => this[number].IsNil ? otherwise : Integer(number);

    public LuaString String(int number) => this[number].ToText(Budget) ?? throw Expected(number, "string");

    public LuaTable Table(int number) => this[number].AsTable ?? throw Expected(number, "table");

    public LuaTable WritableTable(int number) => machine.Writable(Table(number), null);

    public LuaFunction Function(int number) => this[number].AsFunction ?? throw Expected(number, "function");

    /// <summary>Returns an error whose message begins with the place of the call.</summary>
    public LuaException Error(string message) => machine.Error(machine.SiteOf(1), message);

    /// <summary>Returns the error for a wrong argument.</summary>
    public LuaException Bad(int number, string problem) =>
        Error(
            machine.SiteOf(1) switch
            {
                { IsMethod: true } site when number == 1 => $"calling '{site.Callee}' on bad self ({problem})",
                { IsMethod: true } site => $"bad argument #{number - 1} to '{site.Callee}' ({problem})",
                var site => $"bad argument #{number} to '{site?.Callee ?? "?"}' ({problem})",
            }
        );

    private LuaException Expected(int number, string type) =>
        Bad(number, $"{type} expected, got {(number <= count ? this[number].TypeName : "no value")}");
}
