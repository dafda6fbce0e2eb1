using Toystore.Commands.Scripts.Lua;

namespace Toystore.Commands.Scripts;

/// <summary>The global variables of scripts. They are read-only to any depth, as in Redis, so all runs share them.</summary>
internal static class ScriptGlobals
{
    /// <summary>The table <c>_G</c>. <c>KEYS</c> and <c>ARGV</c> are found through its metatable.</summary>
    public static readonly LuaTable Table = Create();

    private static LuaTable Create()
    {
        var globals = BaseLibrary.Create();
        globals.Metatable = LuaTable.Library(("__index", FindMissing));
        return globals.And(
            ("_G", globals),
            ("bit", BitLibrary.Table),
            ("cjson", LuaTable.Library(("decode", JsonDecoder.Decode), ("encode", JsonEncoder.Encode)).And(("null", LuaValue.JsonNull))),
            ("cmsgpack", MessagePackLibrary.Table),
            ("math", MathLibrary.Table),
            ("os", LuaTable.Library(("clock", static call => call.Budget.SecondsSpent))),
            ("redis", RedisLibrary.Table),
            ("string", StringLibrary.Table),
            ("struct", StructLibrary.Table),
            ("table", TableLibrary.Table)
        );
    }

    private static LuaValue FindMissing(LuaCall call) =>
        call.Machine.OwnGlobal(call.String(2)) is { IsNil: false } own
            ? own
            : throw call.Error($"Script attempted to access nonexistent global variable '{call.String(2)}'");
}
