namespace Toystore.Commands.Scripts.Lua;

/// <summary>The names that are visible at a place in a source, and the slots and cells of the functions around that place.</summary>
/// <param name="lexer">The reader of the source, for errors.</param>
internal sealed class Scopes(Lexer lexer)
{
    private const int LocalsMax = 200;
    private const int CapturesMax = 60;

    private readonly Dictionary<string, Binding?> _visible = new(StringComparer.Ordinal);

    /// <summary>The innermost function. Outside of all functions it is one without variables.</summary>
    public FunctionScope Function { get; private set; } = new(null);

    /// <summary>The mark at which <see cref="EndBlock"/> ends the variables that are declared from now on.</summary>
    public int Mark => Function.Locals.Count;

    public void BeginFunction() => Function = new FunctionScope(Function);

    public void EndFunction()
    {
        EndBlock(0);
        Function = Function.Outer!;
    }

    /// <summary>Makes a new local variable visible.</summary>
    public Variable Declare(string name)
    {
        var variable = Mark < LocalsMax ? new Variable(Mark) : throw lexer.Error($"function has more than {LocalsMax} local variables");
        Function.Locals.Add(_visible[name] = new Binding(name, variable, Function, _visible.GetValueOrDefault(name)));
        Function.Slots = Math.Max(Function.Slots, Mark);
        return variable;
    }

    /// <summary>Ends the variables that were declared after a <see cref="Mark"/>.</summary>
    public void EndBlock(int mark)
    {
        while (Mark > mark)
        {
            var ended = Function.Locals[^1];
            _visible[ended.Name] = ended.Hidden;
            Function.Locals.RemoveAt(Mark - 1);
        }
    }

    /// <summary>Returns the variable of a name; null if it is global.</summary>
    public Expression.Target? Find(string name) =>
        _visible.GetValueOrDefault(name) switch
        {
            null => null,
            var own when own.Owner == Function => new Expression.Local(own.Variable) { Kind = "local", Name = name },
            var outer => new Expression.Captured(Capture(Function, outer)) { Kind = "upvalue", Name = name },
        };

    // Returns the index of a variable among the cells of a function. All functions in between capture it, too, to hand it on.
    private int Capture(FunctionScope function, Binding binding)
    {
        var index = function.Captures.FindIndex(each => each.Variable == binding.Variable);
        if (index >= 0)
        {
            return index;
        }

        binding.Variable.IsCaptured = true;
        var source =
            function.Outer == binding.Owner
                ? new CaptureSource(binding.Variable.Slot, IsLocal: true)
                : new CaptureSource(Capture(function.Outer!, binding), IsLocal: false);
        function.Captures.Add((binding.Variable, source));
        return function.Captures.Count <= CapturesMax
            ? function.Captures.Count - 1
            : throw lexer.Error($"function has more than {CapturesMax} upvalues");
    }

    /// <summary>A name for a variable, and the binding of the same name that it hides.</summary>
    public sealed record Binding(string Name, Variable Variable, FunctionScope Owner, Binding? Hidden);

    /// <summary>A function that is being parsed.</summary>
    public sealed class FunctionScope(FunctionScope? outer)
    {
        public FunctionScope? Outer => outer;

        /// <summary>The visible local variables, by slot.</summary>
        public List<Binding> Locals { get; } = [];

        /// <summary>The captured variables, each with its source.</summary>
        public List<(Variable Variable, CaptureSource Source)> Captures { get; } = [];

        public int Slots { get; set; }

        /// <summary>The greatest depth of statements and expressions so far.</summary>
        public int Height { get; set; }

        /// <summary>The number of blocks around the current place.</summary>
        public int Blocks { get; set; }

        /// <summary>The number of loops around the current place.</summary>
        public int Loops { get; set; }

        public bool IsVariadic { get; set; }
    }
}

/// <summary>
/// The place of a captured variable in the enclosing function: the slot of a local variable, or else the index of a cell.
/// </summary>
internal readonly record struct CaptureSource(int Index, bool IsLocal);
