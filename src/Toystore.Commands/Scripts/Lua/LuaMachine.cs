using System.Runtime.CompilerServices;

namespace Toystore.Commands.Scripts.Lua;

/// <summary>
/// One run of a script: its stack of values and its calls. The parser makes a tree whose nodes run themselves (<see cref="Expression"/>,
/// <see cref="Statement"/>) on the caller's thread. Trees and libraries never change, so a machine is cheap, and all that a script can
/// change goes with it. A caller pushes the arguments of a call, and finds the results in their place, up to <see cref="Top"/>.
/// </summary>
/// <param name="budget">The bounds of the run.</param>
/// <param name="globals">The global variables, read-only.</param>
/// <param name="seed">The first state of <c>math.random</c>.</param>
internal partial class LuaMachine(Budget budget, LuaTable globals, ulong seed)
{
    /// <summary>The bound on the sum of <see cref="FunctionBody.Height"/> over the calls in progress.</summary>
    public const int HeightMax = 10_000;

    private const int CallHeight = 4;
    private const int HeightOfOneProbe = 64;
    private const int NativeCallSteps = 8;
    private const int UnwindingSteps = 400; // for each unit of height that an error passes

    private LuaValue[] _stack = new LuaValue[32];
    private Site?[] _sites = new Site?[8]; // where each call in progress was made; null if by a library
    private int _depth;
    private int _height;
    private Frame _frame;
    private LuaTable? _addresses;
    private int _addressCount;

    /// <summary>The bounds of the run.</summary>
    public Budget Budget => budget;

    /// <summary>The global variables.</summary>
    public LuaTable Globals => globals;

    /// <summary>The state of <c>math.random</c>.</summary>
    public ulong RandomState { get; set; } = seed;

    /// <summary>The index of the first free place on the stack.</summary>
    public int Top { get; set; }

    /// <summary>The place of the call that a function has ended with (<see cref="Flow.TailCall"/>).</summary>
    public Site? TailSite { get; set; }

    /// <summary>The variables that the running function has captured.</summary>
    public Cell[] Cells => _frame.Cells;

    /// <summary>The values of <c>...</c> in the running function.</summary>
    public ReadOnlySpan<LuaValue> Varargs => _stack.AsSpan(_frame.Base - _frame.Varargs, _frame.Varargs);

    /// <summary>The innermost place in a script that has called something; null if there is none.</summary>
    public Site? LastSite => _sites.Take(_depth).LastOrDefault(static site => site is not null);

    /// <summary>The value at an index of the stack. The reference is valid until something is pushed.</summary>
    public ref LuaValue this[int index] => ref _stack[index];

    /// <summary>Returns a slot of the running function. The reference is valid until something is pushed.</summary>
    public ref LuaValue Local(int slot) => ref _stack[_frame.Base + slot];

    /// <summary>Returns the values from an index to the top of the stack.</summary>
    public Span<LuaValue> From(int index) => _stack.AsSpan(index, Top - index);

    /// <summary>Returns where a call in progress was made: the innermost for level 1. Null if a library made it.</summary>
    public Site? SiteOf(long level) => level >= 1 && level <= _depth ? _sites[_depth - level] : null;

    /// <summary>Returns a global variable of which each run has its own; nil if there is none.</summary>
    public virtual LuaValue OwnGlobal(LuaString name) => default;

    /// <summary>Returns a number that tells a table or a function from all others, and is the same in every run of a script.</summary>
    public int AddressOf(LuaValue value)
    {
        _addresses ??= LuaTable.Of(budget);
        return (int)(_addresses[value] is { IsNumber: true } known ? known : _addresses[value] = ++_addressCount).Number;
    }

    public void Push(LuaValue value)
    {
        Reserve(Top + 1);
        _stack[Top++] = value;
    }

    public void Push(ReadOnlySpan<LuaValue> values)
    {
        budget.Spend(values.Length);
        Reserve(Top + values.Length);
        values.CopyTo(_stack.AsSpan(Top));
        Top += values.Length;
    }

    /// <summary>Drops values, or pushes nils, until the stack has this height.</summary>
    public void Adjust(int top)
    {
        while (Top < top)
        {
            Push(LuaValue.Nil);
        }

        Top = top;
    }

    /// <summary>Drops the values from an index on, and returns the first of them; nil if there is none.</summary>
    public LuaValue Pop(int index)
    {
        var first = Top > index ? _stack[index] : default;
        Top = index;
        return first;
    }

    /// <summary>Calls a value, and returns its first result.</summary>
    public LuaValue Apply(LuaValue callee, Site? site, params ReadOnlySpan<LuaValue> arguments)
    {
        var at = Top;
        Push(arguments);
        Call(callee, at, site);
        return Pop(at);
    }

    /// <summary>Calls a value with the arguments from <paramref name="at"/> on, and leaves the results in their place.</summary>
    public void Call(LuaValue callee, int at, Site? site)
    {
        var function = callee.AsFunction ?? FunctionOf(callee, at, site, null);
        var frame = _frame;
        var height = _height;
        if (_depth == _sites.Length)
        {
            Array.Resize(ref _sites, 2 * _depth);
        }

        _sites[_depth++] = site;
        while (true)
        {
            Descend(function.Body?.Height ?? 0, height, site);
            if (function.Body is not { } body)
            {
                CallNative(function.Native!, at);
                break;
            }

            var results = Enter(body, function.Cells, at);
            var flow = body.Block.Run(this);
            if (flow != Flow.TailCall)
            {
                MoveDown(results, at);
                break;
            }

            function = _stack[results].AsFunction!;
            site = TailSite;
            _sites[_depth - 1] = function.Body is null ? site : null;
            MoveDown(results + 1, at);
        }

        _frame = frame;
        _height = height;
        _depth--;
    }

    /// <summary>Calls a value as <see cref="Call"/> does. Returns its error, and then leaves no results; or null.</summary>
    public LuaException? TryCall(LuaValue callee, int at)
    {
        var frame = _frame;
        var height = _height;
        var depth = _depth;
        try
        {
            Call(callee, at, null);
            return null;
        }
        catch (LuaException error)
        {
            budget.Spend(Budget.ExceptionSteps + ((long)UnwindingSteps * (_height - height)));
            budget.Allocate(error.Value.AsString?.Length ?? 0);
            _frame = frame;
            _height = height;
            _depth = depth;
            Top = at;
            return error;
        }
    }

    /// <summary>Returns the metamethod that stands in for a value that is no function, and makes the value its first argument.</summary>
    public LuaFunction FunctionOf(LuaValue callee, int at, Site? site, Expression? source)
    {
        var function = MetamethodOf(callee, Metamethods.Call).AsFunction ?? throw WrongType("call", callee, site, source);
        Insert(at, callee);
        return function;
    }

    /// <summary>Puts a value on the stack below those from an index on.</summary>
    public void Insert(int index, LuaValue value)
    {
        Push(value);
        From(index)[..^1].CopyTo(From(index + 1));
        _stack[index] = value;
    }

    /// <summary>Counts a level of a library's recursion, until <see cref="Ascend"/> or the end of its call.</summary>
    public void Descend() => Descend(0, _height, SiteOf(1));

    /// <summary>Ends a level that <see cref="Descend()"/> began.</summary>
    public void Ascend() => _height -= CallHeight;

    /// <summary>Returns an error with a message, which begins with its place if there is one.</summary>
    public LuaException Error(Site? site, string message) => site?.Error(message) ?? new LuaException(message, LastSite);

    // The runtime promises 128 KiB of stack. A tall function may need more, so the question is asked again from further down.
    private static bool HasStackFor(int height, ReadOnlySpan<byte> used) =>
        RuntimeHelpers.TryEnsureSufficientExecutionStack()
        && (height <= HeightOfOneProbe || HasStackFor(height - HeightOfOneProbe, stackalloc byte[used.Length]));

    private static bool HasStackForTall(int height) => HasStackFor(height, stackalloc byte[HeightOfOneProbe * 512]);

    private void Descend(int height, int from, Site? site)
    {
        _height = from + CallHeight + height;
        budget.Spend(CallHeight + (height > HeightOfOneProbe ? 4 * height : 0));
        if (
            _height > HeightMax
            || !(height > HeightOfOneProbe ? HasStackForTall(height) : RuntimeHelpers.TryEnsureSufficientExecutionStack())
        )
        {
            throw Error(site, "stack overflow");
        }
    }

    private void CallNative(Func<LuaCall, LuaValue> native, int at)
    {
        var end = Top;
        budget.Spend(NativeCallSteps + end - at);
        var result = native(new LuaCall(this, at, end - at));
        if (result.Reference == LuaCall.Pushed.Reference)
        {
            MoveDown(end, at);
        }
        else
        {
            Top = at;
            Push(result);
        }
    }

    // Makes arguments the first local variables, and returns the index behind the last slot. Further arguments stay below the base.
    private int Enter(FunctionBody body, Cell[] cells, int at)
    {
        var given = Top - at;
        var named = body.Parameters.Length;
        var varargs = body.IsVariadic ? Math.Max(0, given - named) : 0;
        _frame = new Frame(varargs > 0 ? Top : at, varargs, cells);
        Reserve(Top = _frame.Base + body.Slots);
        for (var index = 0; index < named; index++)
        {
            body.Parameters[index].Declare(this, index < given ? _stack[at + index] : default);
        }

        return Top;
    }

    private void MoveDown(int from, int to)
    {
        var count = Top - from;
        for (var index = 0; index < count; index++)
        {
            _stack[to + index] = _stack[from + index];
        }

        budget.Spend(count);
        Top = to + count;
    }

    private void Reserve(int top)
    {
        if (top > _stack.Length)
        {
            Grow(top);
        }
    }

    private void Grow(int top)
    {
        budget.Allocate(2L * top * Unsafe.SizeOf<LuaValue>());
        Array.Resize(ref _stack, 2 * top);
    }

    private readonly record struct Frame(int Base, int Varargs, Cell[] Cells);
}
