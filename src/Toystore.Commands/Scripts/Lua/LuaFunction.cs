namespace Toystore.Commands.Scripts.Lua;

/// <summary>A function of Lua: one of a library, or a body with the variables that it has captured.</summary>
internal sealed class LuaFunction
{
    /// <summary>Creates a function of a library. It returns its one result, or <see cref="LuaCall.Pushed"/>.</summary>
    public LuaFunction(Func<LuaCall, LuaValue> native) => Native = native;

    /// <summary>Creates a function of a script.</summary>
    public LuaFunction(FunctionBody body, Cell[] cells)
    {
        Body = body;
        Cells = cells;
    }

    /// <summary>The code of a library's function; null for one of a script.</summary>
    public Func<LuaCall, LuaValue>? Native { get; }

    /// <summary>The code of a script's function; null for one of a library.</summary>
    public FunctionBody? Body { get; }

    /// <summary>The captured variables.</summary>
    public Cell[] Cells { get; } = [];
}

/// <summary>The compiled code of a function. It does not change, so threads may share it.</summary>
/// <param name="Parameters">The named parameters, which have the first slots.</param>
/// <param name="IsVariadic">True if the function takes <c>...</c>.</param>
/// <param name="Slots">The number of slots on the stack for local variables.</param>
/// <param name="Height">The depth to which statements and expressions nest: a measure of the thread's stack that a call needs.</param>
/// <param name="Block">The statements.</param>
internal sealed record FunctionBody(Variable[] Parameters, bool IsVariadic, int Slots, int Height, Block Block);

/// <summary>The declaration of a local variable.</summary>
/// <param name="slot">The place on the stack, counted from the base of its function's call.</param>
internal sealed class Variable(int slot)
{
    /// <summary>The place on the stack, counted from the base of its function's call.</summary>
    public int Slot => slot;

    /// <summary>True if an inner function uses the variable. Its slot then holds a <see cref="Cell"/>. Only the parser sets this.</summary>
    public bool IsCaptured { get; set; }

    /// <summary>Begins a new life of the variable: functions that have captured it before keep the old one.</summary>
    public void Declare(LuaMachine machine, LuaValue value)
    {
        if (IsCaptured)
        {
            machine.Budget.Allocate(Budget.ObjectBytes);
            value = new LuaValue(new Cell { Value = value });
        }

        machine.Local(slot) = value;
    }
}

/// <summary>The home of a captured variable, which may outlive its call.</summary>
internal sealed class Cell
{
    public LuaValue Value { get; set; }
}

/// <summary>A place in a source where something may fail.</summary>
/// <param name="Chunk">The name of the source.</param>
/// <param name="Line">The line, from 1.</param>
internal sealed record Site(string Chunk, int Line)
{
    /// <summary>The name by which a function is called here; null if it has none.</summary>
    public string? Callee { get; init; }

    /// <summary>True for a call that is a statement, so that its results are dropped. Only the parser sets it.</summary>
    public bool IsStatement { get; set; }

    /// <summary>True for a call with a colon, whose first argument the script has not written.</summary>
    public bool IsMethod { get; init; }

    /// <summary>Returns an error whose message begins with this place.</summary>
    public LuaException Error(string message) => new($"{Chunk}:{Line}: {message}", this);
}

/// <summary>An error of Lua, which <c>pcall</c> catches.</summary>
/// <param name="value">The value that was raised.</param>
/// <param name="site">The place; null if it is unknown.</param>
internal sealed class LuaException(LuaValue value, Site? site) : Exception("A script has raised an error.")
{
    /// <summary>The value that was raised.</summary>
    public LuaValue Value => value;

    /// <summary>The place; null if it is unknown.</summary>
    public Site? Site => site;
}
