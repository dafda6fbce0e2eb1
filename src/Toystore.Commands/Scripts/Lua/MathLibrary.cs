namespace Toystore.Commands.Scripts.Lua;

/// <summary>The library <c>math</c> of Lua 5.1 (reference manual, §5.6).</summary>
internal static class MathLibrary
{
    private const int Steps = 8;

    public static readonly LuaTable Table = LuaTable
        .Library(
            ("abs", Unary(Math.Abs)),
            ("acos", Unary(Math.Acos)),
            ("asin", Unary(Math.Asin)),
            ("atan", Unary(Math.Atan)),
            ("atan2", Binary(Math.Atan2)),
            ("ceil", Unary(Math.Ceiling)),
            ("cos", Unary(Math.Cos)),
            ("cosh", Unary(Math.Cosh)),
            ("deg", Unary(static x => x / (Math.PI / 180))),
            ("exp", Unary(Math.Exp)),
            ("floor", Unary(Math.Floor)),
            ("fmod", Remainder),
            ("frexp", MantissaAndExponent),
            ("ldexp", Binary(static (x, exponent) => Math.ScaleB(x, (int)exponent))),
            ("log", Unary(Math.Log)),
            ("log10", Unary(Math.Log10)),
            ("max", static call => Extreme(call, 1)),
            ("min", static call => Extreme(call, -1)),
            ("mod", Remainder),
            ("modf", WholeAndFraction),
            ("pow", Binary(Math.Pow)),
            ("rad", Unary(static x => x * (Math.PI / 180))),
            ("random", NextRandom),
            ("randomseed", Seed),
            ("sin", Unary(Math.Sin)),
            ("sinh", Unary(Math.Sinh)),
            ("sqrt", Unary(Math.Sqrt)),
            ("tan", Unary(Math.Tan)),
            ("tanh", Unary(Math.Tanh))
        )
        .And(("huge", double.PositiveInfinity), ("pi", Math.PI));

    private static Func<LuaCall, LuaValue> Unary(Func<double, double> function) =>
        call =>
        {
            call.Budget.Spend(Steps);
            return function(call.Number(1));
        };

    private static Func<LuaCall, LuaValue> Binary(Func<double, double, double> function) =>
        call =>
        {
            call.Budget.Spend(Steps);
            return function(call.Number(1), call.Number(2));
        };

    // The C library divides bit by bit, so the cost grows with the quotient's exponent.
    private static LuaValue Remainder(LuaCall call)
    {
        var dividend = call.Number(1);
        var divisor = call.Number(2);
        call.Budget.Spend(Math.Clamp(Math.ILogB(dividend / divisor), Steps, 2048));
        return dividend % divisor;
    }

    private static LuaValue MantissaAndExponent(LuaCall call)
    {
        var number = call.Number(1);
        var exponent = number == 0 || !double.IsFinite(number) ? 0 : Math.ILogB(number) + 1;
        return call.Results(Math.ScaleB(number, -exponent), exponent);
    }

    private static LuaValue WholeAndFraction(LuaCall call)
    {
        var number = call.Number(1);
        return call.Results(Math.Truncate(number), Math.CopySign(double.IsInfinity(number) ? 0 : number - Math.Truncate(number), number));
    }

    private static LuaValue Extreme(LuaCall call, int sign)
    {
        var extreme = call.Number(1);
        for (var index = 2; index <= call.Count; index++)
        {
            var other = call.Number(index);
            if (sign * other > sign * extreme)
            {
                extreme = other;
            }
        }

        return extreme;
    }

    // The generator is lrand48 of POSIX, as in Redis, so a script that sets a seed gets the same numbers there and here.
    private static LuaValue NextRandom(LuaCall call)
    {
        var state = call.Machine.RandomState = ((call.Machine.RandomState * 0x5DEECE66D) + 0xB) & 0xFFFF_FFFF_FFFF;
        var fraction = (double)((state >> 17) % int.MaxValue) / int.MaxValue;
        if (call.Count is not (1 or 2))
        {
            return call.Count == 0 ? fraction : throw call.Error("wrong number of arguments");
        }

        var least = call.Count == 1 ? 1.0 : call.Integer(1);
        var most = call.Integer(call.Count);
        return least <= most ? Math.Floor(fraction * (most - least + 1)) + least : throw call.Bad(call.Count, "interval is empty");
    }

    private static LuaValue Seed(LuaCall call)
    {
        call.Machine.RandomState = ((ulong)(uint)call.Integer(1) << 16) | 0x330E;
        return call.Results();
    }
}
