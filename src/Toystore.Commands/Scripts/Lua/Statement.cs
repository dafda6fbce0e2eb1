namespace Toystore.Commands.Scripts.Lua;

/// <summary>The ways in which a statement ends.</summary>
internal enum Flow
{
    /// <summary>The next statement runs.</summary>
    Next,

    /// <summary>The innermost loop ends.</summary>
    Break,

    /// <summary>The function ends; its results are on the stack behind its slots.</summary>
    Return,

    /// <summary>The function ends with a call, whose function and arguments are on the stack behind its slots.</summary>
    TailCall,
}

/// <summary>Statements that run in turn. This is where a script pays for its own work, in advance.</summary>
/// <param name="statements">The statements.</param>
/// <param name="steps">The cost of one run, without that of inner blocks and of calls.</param>
internal sealed class Block(Statement[] statements, int steps) : Statement
{
    /// <summary>Returns the block with a higher cost, for the condition of its loop.</summary>
    public Block Plus(int more) => new(statements, steps + more);

    /// <inheritdoc/>
    public override Flow Run(LuaMachine machine)
    {
        machine.Budget.Spend(steps);
        foreach (var statement in statements)
        {
            if (statement.Run(machine) is not Flow.Next and var flow)
            {
                return flow;
            }
        }

        return Flow.Next;
    }
}

/// <summary>A compiled statement, which runs itself. It does not change, so threads may share it.</summary>
internal abstract class Statement
{
    /// <summary>Runs the statement. The stack is then as high as before, unless the function ends.</summary>
    public abstract Flow Run(LuaMachine machine);

    private static Flow AfterLoop(Flow flow) => flow == Flow.Break ? Flow.Next : flow;

    // Gives the values from an index of the stack on to new variables, and drops them.
    private static void DeclareAll(LuaMachine machine, Variable[] variables, int at)
    {
        for (var index = 0; index < variables.Length; index++)
        {
            variables[index].Declare(machine, at + index < machine.Top ? machine[at + index] : default);
        }

        machine.Top = at;
    }

    public sealed class Declaration(Variable[] variables, Expression[] values) : Statement
    {
        public override Flow Run(LuaMachine machine)
        {
            var at = machine.Top;
            Expression.PushAll(machine, values);
            DeclareAll(machine, variables, at);
            return Flow.Next;
        }
    }

    public sealed class Assignment(Expression.Target target, Expression value) : Statement
    {
        public override Flow Run(LuaMachine machine)
        {
            var (owner, key) = target.Locate(machine);
            target.Assign(machine, owner, key, value.Evaluate(machine));
            return Flow.Next;
        }
    }

    /// <summary>An assignment of lists. All is computed before anything is assigned, from right to left.</summary>
    public sealed class Assignments(Expression.Target[] targets, Expression[] values) : Statement
    {
        public override Flow Run(LuaMachine machine)
        {
            var at = machine.Top;
            foreach (var target in targets)
            {
                var (owner, key) = target.Locate(machine);
                machine.Push([owner, key]);
            }

            var first = machine.Top;
            Expression.PushAll(machine, values);
            machine.Adjust(first + targets.Length);
            for (var index = targets.Length - 1; index >= 0; index--)
            {
                targets[index].Assign(machine, machine[at + (2 * index)], machine[at + (2 * index) + 1], machine[first + index]);
            }

            machine.Top = at;
            return Flow.Next;
        }
    }

    public sealed class Call(Expression.Call call) : Statement
    {
        public override Flow Run(LuaMachine machine)
        {
            _ = call.Evaluate(machine);
            return Flow.Next;
        }
    }

    /// <summary>A choice among blocks. The condition of <c>else</c> is null.</summary>
    public sealed class If((Expression? Condition, Block Block)[] branches) : Statement
    {
        public override Flow Run(LuaMachine machine)
        {
            foreach (var (condition, block) in branches)
            {
                if (condition is null || condition.Evaluate(machine).IsTrue)
                {
                    return block.Run(machine);
                }
            }

            return Flow.Next;
        }
    }

    public sealed class While(Expression condition, Block block) : Statement
    {
        public override Flow Run(LuaMachine machine)
        {
            var flow = Flow.Next;
            while (flow == Flow.Next && condition.Evaluate(machine).IsTrue)
            {
                flow = block.Run(machine);
            }

            return AfterLoop(flow);
        }
    }

    public sealed class Repeat(Block block, Expression until) : Statement
    {
        public override Flow Run(LuaMachine machine)
        {
            Flow flow;
            do
            {
                flow = block.Run(machine);
            } while (flow == Flow.Next && !until.Evaluate(machine).IsTrue);
            return AfterLoop(flow);
        }
    }

    public sealed class NumericFor(Variable variable, Expression first, Expression last, Expression step, Block block, Site site)
        : Statement
    {
        public override Flow Run(LuaMachine machine)
        {
            var from = NumberOf(machine, first, "initial value");
            var to = NumberOf(machine, last, "limit");
            var by = NumberOf(machine, step, "step");
            var flow = Flow.Next;
            for (var number = from - by + by; flow == Flow.Next && (by > 0 ? number <= to : number >= to); number += by)
            {
                variable.Declare(machine, number);
                flow = block.Run(machine);
            }

            return AfterLoop(flow);
        }

        private double NumberOf(LuaMachine machine, Expression expression, string role) =>
            expression.Evaluate(machine).TryNumber(machine.Budget, out var number)
                ? number
                : throw site.Error($"'for' {role} must be a number");
    }

    public sealed class GenericFor(Variable[] variables, Expression[] values, Block block, Site site) : Statement
    {
        public override Flow Run(LuaMachine machine)
        {
            var at = machine.Top;
            Expression.PushAll(machine, values);
            machine.Adjust(at + 3);
            var iterator = machine[at];
            var state = machine[at + 1];
            var control = machine[at + 2];
            machine.Top = at;
            var flow = Flow.Next;
            while (flow == Flow.Next)
            {
                machine.Push(state);
                machine.Push(control);
                machine.Call(iterator, at, site);
                control = machine.Top > at ? machine[at] : default;
                DeclareAll(machine, variables, at);
                flow = control.IsNil ? Flow.Break : block.Run(machine);
            }

            return AfterLoop(flow);
        }
    }

    public sealed class Break : Statement
    {
        public override Flow Run(LuaMachine machine) => Flow.Break;
    }

    public sealed class Return(Expression[] values) : Statement
    {
        public override Flow Run(LuaMachine machine)
        {
            Expression.PushAll(machine, values);
            return Flow.Return;
        }
    }

    /// <summary>A <c>return</c> of one call, which takes the place of its caller.</summary>
    public sealed class TailCall(Expression.Call call) : Statement
    {
        public override Flow Run(LuaMachine machine)
        {
            var at = machine.Top;
            machine.Push(LuaValue.Nil);
            var function = call.Prepare(machine);
            machine.TailSite = call.Site;
            machine[at] = function;
            return Flow.TailCall;
        }
    }
}
