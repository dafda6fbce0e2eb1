using System.Buffers.Binary;
using System.Globalization;
using Toystore.Commands.Scripts.Lua;

namespace Toystore.Commands.Scripts;

/// <summary>The library <c>bit</c> of scripts, with the interface of Mike Pall's LuaBitOp, for signed numbers of 32 bits.</summary>
internal static class BitLibrary
{
    public static readonly LuaTable Table = LuaTable.Library(
        ("arshift", static call => Bits(call, 1) >> Bits(call, 2)),
        ("band", static call => Fold(call, static (x, y) => x & y)),
        ("bnot", static call => ~Bits(call, 1)),
        ("bor", static call => Fold(call, static (x, y) => x | y)),
        ("bswap", static call => BinaryPrimitives.ReverseEndianness(Bits(call, 1))),
        ("bxor", static call => Fold(call, static (x, y) => x ^ y)),
        ("lshift", static call => Bits(call, 1) << Bits(call, 2)),
        ("rol", static call => int.RotateLeft(Bits(call, 1), Bits(call, 2))),
        ("ror", static call => int.RotateRight(Bits(call, 1), Bits(call, 2))),
        ("rshift", static call => Bits(call, 1) >>> Bits(call, 2)),
        ("tobit", static call => Bits(call, 1)),
        ("tohex", Hexadecimal)
    );

    private static int Bits(LuaCall call, int argument) => (int)LuaNumbers.Truncated(Math.Round(call.Number(argument)));

    private static int Fold(LuaCall call, Func<int, int, int> combine)
    {
        var bits = Bits(call, 1);
        for (var argument = 2; argument <= call.Count; argument++)
        {
            bits = combine(bits, Bits(call, argument));
        }

        return bits;
    }

    // A negative number of digits asks for capitals.
    private static LuaValue Hexadecimal(LuaCall call)
    {
        var bits = Bits(call, 1);
        var digits = call.Count < 2 ? 8 : Math.Clamp(Bits(call, 2), -8, 8);
        call.Budget.Allocate(3 * Budget.ObjectBytes);
        return bits.ToString(digits < 0 ? "X8" : "x8", CultureInfo.InvariantCulture)[^Math.Abs(digits)..];
    }
}
