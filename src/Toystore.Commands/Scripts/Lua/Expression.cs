namespace Toystore.Commands.Scripts.Lua;

/// <summary>A compiled expression, which computes its own value. It does not change, so threads may share it.</summary>
internal abstract class Expression
{
    private Expression(params ReadOnlySpan<Expression?> operands)
    {
        foreach (var operand in operands)
        {
            Height = Math.Max(Height, (operand?.Height ?? 0) + 1);
        }
    }

    /// <summary>The depth of the tree, from 1.</summary>
    public int Height { get; } = 1;

    /// <summary>The name of the variable or the field that is read, for errors; null if there is none.</summary>
    public string? Name { get; init; }

    /// <summary>The word for what <see cref="Name"/> names: <c>local</c>, <c>field</c> and so on.</summary>
    public string? Kind { get; init; }

    /// <summary>Pushes the values of a list: one for each expression, and all of the last.</summary>
    public static void PushAll(LuaMachine machine, Expression[] list)
    {
        for (var index = 0; index < list.Length - 1; index++)
        {
            machine.Push(list[index].Evaluate(machine));
        }

        if (list.Length > 0)
        {
            list[^1].PushAll(machine);
        }
    }

    /// <summary>Returns the first value; nil if there is none.</summary>
    public abstract LuaValue Evaluate(LuaMachine machine);

    /// <summary>Pushes all values. Only calls and <c>...</c> may have more or fewer than one.</summary>
    public virtual void PushAll(LuaMachine machine) => machine.Push(Evaluate(machine));

    /// <summary>An expression that can stand left of <c>=</c>.</summary>
    public abstract class Target(params ReadOnlySpan<Expression?> operands) : Expression(operands)
    {
        /// <summary>Computes the table and the key that are assigned to; nils for a variable.</summary>
        public virtual (LuaValue Owner, LuaValue Key) Locate(LuaMachine machine) => default;

        /// <summary>Assigns a value to what <see cref="Locate"/> has returned.</summary>
        public abstract void Assign(LuaMachine machine, LuaValue owner, LuaValue key, LuaValue value);
    }

    public sealed class Constant(LuaValue value) : Expression
    {
        public LuaValue Value => value;

        public override LuaValue Evaluate(LuaMachine machine) => value;
    }

    public sealed class Varargs : Expression
    {
        public override LuaValue Evaluate(LuaMachine machine) => machine.Varargs is [var first, ..] ? first : default;

        public override void PushAll(LuaMachine machine) => machine.Push(machine.Varargs);
    }

    /// <summary>An expression in parentheses, which has exactly one value and cannot be assigned to.</summary>
    public sealed class Single(Expression inner) : Expression(inner)
    {
        public override LuaValue Evaluate(LuaMachine machine) => inner.Evaluate(machine);
    }

    public sealed class Local(Variable variable) : Target
    {
        private readonly int _slot = variable.Slot;

        public override LuaValue Evaluate(LuaMachine machine) =>
            variable.IsCaptured ? ((Cell)machine.Local(_slot).Reference!).Value : machine.Local(_slot);

        public override void Assign(LuaMachine machine, LuaValue owner, LuaValue key, LuaValue value)
        {
            if (variable.IsCaptured)
            {
                ((Cell)machine.Local(_slot).Reference!).Value = value;
            }
            else
            {
                machine.Local(_slot) = value;
            }
        }
    }

    /// <summary>A local variable of an enclosing function.</summary>
    public sealed class Captured(int index) : Target
    {
        public override LuaValue Evaluate(LuaMachine machine) => machine.Cells[index].Value;

        public override void Assign(LuaMachine machine, LuaValue owner, LuaValue key, LuaValue value) => machine.Cells[index].Value = value;
    }

    /// <summary>A global variable. Shared ones never change, so the parser has found their values; for others it gives nil.</summary>
    public sealed class Global(LuaString name, LuaValue shared, Site site) : Target
    {
        public override LuaValue Evaluate(LuaMachine machine) =>
            !shared.IsNil ? shared
            : machine.OwnGlobal(name) is { IsNil: false } own ? own
            : machine.Index(machine.Globals, name, site);

        public override void Assign(LuaMachine machine, LuaValue owner, LuaValue key, LuaValue value) =>
            machine.Assign(machine.Globals, name, value, site);
    }

    public sealed class Field(Expression table, Expression index, Site site) : Target(table, index)
    {
        public override LuaValue Evaluate(LuaMachine machine) =>
            machine.Index(table.Evaluate(machine), index.Evaluate(machine), site, table);

        public override (LuaValue Owner, LuaValue Key) Locate(LuaMachine machine) => (table.Evaluate(machine), index.Evaluate(machine));

        public override void Assign(LuaMachine machine, LuaValue owner, LuaValue key, LuaValue value) =>
            machine.Assign(owner, key, value, site, table);
    }

    /// <summary>A call of <paramref name="target"/>, or of its <paramref name="method"/> if there is one.</summary>
    public sealed class Call(Expression target, Constant? method, Expression[] arguments, Site site) : Expression([target, .. arguments])
    {
        public Site Site => site;

        public override LuaValue Evaluate(LuaMachine machine)
        {
            var at = machine.Top;
            machine.Call(Prepare(machine), at, site);
            return machine.Pop(at);
        }

        public override void PushAll(LuaMachine machine)
        {
            var at = machine.Top;
            machine.Call(Prepare(machine), at, site);
        }

        /// <summary>Pushes the arguments, and returns the function.</summary>
        public LuaFunction Prepare(LuaMachine machine)
        {
            var at = machine.Top;
            var callee = target.Evaluate(machine);
            if (method is not null)
            {
                machine.Push(callee);
                callee = machine.Index(callee, method.Value, site, target);
            }

            PushAll(machine, arguments);
            return callee.AsFunction ?? machine.FunctionOf(callee, at, site, method ?? target);
        }
    }

    /// <summary>A function, with the variables that it captures from the enclosing one.</summary>
    public sealed class Closure(FunctionBody body, CaptureSource[] captures) : Expression
    {
        public FunctionBody Body => body;

        public override LuaValue Evaluate(LuaMachine machine)
        {
            machine.Budget.Allocate((2 * Budget.ObjectBytes) + (captures.Length * sizeof(long)));
            var cells = new Cell[captures.Length];
            for (var index = 0; index < cells.Length; index++)
            {
                var source = captures[index];
                cells[index] = source.IsLocal ? (Cell)machine.Local(source.Index).Reference! : machine.Cells[source.Index];
            }

            return new LuaFunction(body, cells);
        }
    }

    /// <summary>A table constructor. The key of an item is null.</summary>
    public sealed class Table(Expression?[] keys, Expression[] values, Site site) : Expression([.. keys, .. values])
    {
        public override LuaValue Evaluate(LuaMachine machine)
        {
            var table = LuaTable.Of(machine.Budget);
            var at = machine.Top;
            for (var index = 0; index < values.Length; index++)
            {
                if (keys[index] is { } key)
                {
                    machine.AssignRaw(table, key.Evaluate(machine), values[index].Evaluate(machine), site);
                }
                else if (index < values.Length - 1)
                {
                    machine.Push(values[index].Evaluate(machine));
                }
                else
                {
                    values[index].PushAll(machine);
                }
            }

            table.SetFirst(machine.From(at));
            machine.Top = at;
            return table;
        }
    }

    /// <summary>The operator <c>and</c>, or <c>or</c>.</summary>
    public sealed class Logical(bool isOr, Expression left, Expression right) : Expression(left, right)
    {
        public override LuaValue Evaluate(LuaMachine machine)
        {
            var first = left.Evaluate(machine);
            return first.IsTrue == isOr ? first : right.Evaluate(machine);
        }
    }

    /// <summary>The operator <c>not</c>, <c>#</c> or <c>-</c>.</summary>
    public sealed class Unary(Token symbol, Expression operand, Site site) : Expression(operand)
    {
        public override LuaValue Evaluate(LuaMachine machine)
        {
            var value = operand.Evaluate(machine);
            return symbol switch
            {
                Token.Not => !value.IsTrue,
                Token.Hash => value.AsString?.Length
                    ?? value.AsTable?.Length
                    ?? throw machine.WrongType("get length of", value, site, operand),
                _ when value.TryNumber(machine.Budget, out var number) => -number,
                _ => machine.ApplyEither(Metamethods.Negate, value, value, site)
                    ?? throw machine.WrongType("perform arithmetic on", value, site, operand),
            };
        }
    }

    public sealed class Comparison(Token symbol, Expression left, Expression right, Site site) : Expression(left, right)
    {
        public override LuaValue Evaluate(LuaMachine machine)
        {
            var first = left.Evaluate(machine);
            var second = right.Evaluate(machine);
            return symbol switch
            {
                Token.Equal => machine.AreEqual(first, second, site),
                Token.NotEqual => !machine.AreEqual(first, second, site),
                Token.Less or Token.LessOrEqual => machine.IsLess(first, second, symbol == Token.LessOrEqual, site),
                _ => machine.IsLess(second, first, symbol == Token.GreaterOrEqual, site),
            };
        }
    }

    public sealed class Arithmetic(Token symbol, Expression left, Expression right, Site site) : Expression(left, right)
    {
        public override LuaValue Evaluate(LuaMachine machine)
        {
            var first = left.Evaluate(machine);
            var second = right.Evaluate(machine);
            return first.IsNumber && second.IsNumber ? Compute(first.Number, second.Number) : Convert(machine, first, second);
        }

        private double Compute(double first, double second) =>
            symbol switch
            {
                Token.Plus => first + second,
                Token.Minus => first - second,
                Token.Times => first * second,
                Token.Divide => first / second,
                Token.Modulo => first - (Math.Floor(first / second) * second),
                _ => Math.Pow(first, second),
            };

        private LuaValue Convert(LuaMachine machine, LuaValue first, LuaValue second)
        {
            var isFirstNumber = first.TryNumber(machine.Budget, out var x);
            return isFirstNumber && second.TryNumber(machine.Budget, out var y)
                ? Compute(x, y)
                : machine.ApplyEither(Metamethods.Arithmetic[symbol - Token.Plus], first, second, site)
                    ?? throw machine.WrongType("perform arithmetic on", isFirstNumber ? second : first, site, isFirstNumber ? right : left);
        }
    }

    /// <summary>A chain of <c>..</c>. It is joined from the right, and each run of strings and numbers at once.</summary>
    public sealed class Concatenation(Expression[] parts, Site site) : Expression(parts)
    {
        public override LuaValue Evaluate(LuaMachine machine)
        {
            var at = machine.Top;
            foreach (var part in parts)
            {
                machine.Push(part.Evaluate(machine));
            }

            while (machine.Top - at > 1)
            {
                var from = machine.Top;
                while (from > at && IsText(machine[from - 1]))
                {
                    from--;
                }

                var joined = machine.Top - from > 1 ? Join(machine, from) : ApplyMetamethod(machine, from = machine.Top - 2, at);
                machine.Top = from;
                machine.Push(joined);
            }

            return machine.Pop(at);
        }

        private static bool IsText(LuaValue value) => value.IsNumber || value.AsString is not null;

        private static LuaValue Join(LuaMachine machine, int from)
        {
            foreach (ref var part in machine.From(from))
            {
                part = part.ToText(machine.Budget);
            }

            return LuaString.Join(machine.Budget, machine.From(from));
        }

        private LuaValue ApplyMetamethod(LuaMachine machine, int from, int at)
        {
            var culprit = IsText(machine[from]) ? from + 1 : from;
            return machine.ApplyEither(Metamethods.Concatenate, machine[from], machine[from + 1], site)
                ?? throw machine.WrongType("concatenate", machine[culprit], site, parts[culprit - at]);
        }
    }
}
