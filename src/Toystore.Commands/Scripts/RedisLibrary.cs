using Toystore.Commands.Scripts.Lua;

namespace Toystore.Commands.Scripts;

/// <summary>The library <c>redis</c> of scripts, as Redis has it.</summary>
internal static class RedisLibrary
{
    private const int LogLevelMax = 3;
    private const int ReplicateAll = 3;

    public static readonly LuaTable Table = LuaTable
        .Library(
            ("breakpoint", static _ => false),
            ("call", static call => Run(call, raises: true)),
            ("debug", static call => call.Results()),
            ("error_reply", ErrorReply),
            ("log", Log),
            ("pcall", static call => Run(call, raises: false)),
            ("replicate_commands", static _ => true),
            ("set_repl", SetReplication),
            ("setresp", SetVersion),
            ("sha1hex", Digest),
            ("status_reply", StatusReply)
        )
        .And(
            ("LOG_DEBUG", 0),
            ("LOG_VERBOSE", 1),
            ("LOG_NOTICE", 2),
            ("LOG_WARNING", LogLevelMax),
            ("REPL_NONE", 0),
            ("REPL_AOF", 1),
            ("REPL_SLAVE", 2),
            ("REPL_REPLICA", 2),
            ("REPL_ALL", ReplicateAll),
            ("REDIS_VERSION", RedisVersion.Text),
            ("REDIS_VERSION_NUM", RedisVersion.Number)
        );

    private static LuaValue Run(LuaCall call, bool raises)
    {
        var run = (ScriptRun)call.Machine;
        var reply = run.Command(call.From(1));
        return raises && reply is Reply.Error(var text) ? throw Failure(call, text) : ScriptReplies.ValueOf(run, reply);
    }

    // A text of one word gets the code ERR.
    private static LuaValue ErrorReply(LuaCall call)
    {
        var text = call.Count == 1 ? call[1].AsString?.ToString() : null;
        text = text is ['-', .. var rest] ? rest : text ?? "ERR wrong number or type of arguments";
        return ScriptReplies.ErrorOf(
            call.Budget,
            (text.Contains(' ', StringComparison.Ordinal) ? text : $"ERR {text}").TrimEnd('\r', '\n')
        );
    }

    private static LuaValue StatusReply(LuaCall call) =>
        call.Count == 1 && call[1].AsString is not null
            ? LuaTable.With(call.Budget, ScriptReplies.Ok, call[1])
            : ScriptReplies.ErrorOf(call.Budget, "ERR wrong number or type of arguments");

    // Nothing is written: a script may run several times for one request, and the log of a node is for its operators.
    private static LuaValue Log(LuaCall call) =>
        call.Count < 2 ? throw Failure(call, "ERR redis.log() requires two arguments or more.")
        : !call[1].TryNumber(call.Budget, out var level) ? throw Failure(call, "ERR First argument must be a number (log level).")
        : (int)level is < 0 or > LogLevelMax ? throw Failure(call, "ERR Invalid log level.")
        : call.Results();

    // All writes reach all owners, whatever a script asks for.
    private static LuaValue SetReplication(LuaCall call) =>
        call.Count != 1 ? throw Failure(call, "ERR redis.set_repl() requires one argument.")
        : call[1].Number is < 0 or > ReplicateAll
            ? throw Failure(call, "ERR Invalid replication flags. Use REPL_AOF, REPL_REPLICA, REPL_ALL or REPL_NONE.")
        : call.Results();

    private static LuaValue SetVersion(LuaCall call)
    {
        ((ScriptRun)call.Machine).Version =
            call.Count != 1 ? throw Failure(call, "ERR redis.setresp() requires one argument.")
            : call[1].TryNumber(call.Budget, out var version) && (int)version is 2 or 3 ? (int)version
            : throw Failure(call, "ERR RESP version must be 2 or 3.");
        return call.Results();
    }

    private static LuaValue Digest(LuaCall call)
    {
        var text = call.Count == 1 ? call[1].ToText(call.Budget) ?? LuaString.Empty : throw Failure(call, "ERR wrong number of arguments");
        call.Budget.Spend(300L + (text.Length / 2));
        call.Budget.Allocate(4 * Budget.ObjectBytes);
        return Script.DigestOf(text.Span);
    }

    private static LuaException Failure(LuaCall call, string text) => new(ScriptReplies.ErrorOf(call.Budget, text), call.Machine.LastSite);
}
