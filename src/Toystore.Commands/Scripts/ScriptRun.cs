using Toystore.Commands.Scripts.Lua;
using Toystore.Core.Access;

namespace Toystore.Commands.Scripts;

/// <summary>One run of a script on a keyspace: a machine that has <c>KEYS</c> and <c>ARGV</c>, and runs commands.</summary>
/// <param name="keys">The keyspace.</param>
/// <param name="budget">The bounds of the run.</param>
/// <param name="mayWrite">False if commands that write are refused.</param>
internal sealed class ScriptRun(Keyspace keys, Budget budget, bool mayWrite)
    : LuaMachine(budget, ScriptGlobals.Table, keys.Draws.Next() >> 16)
{
    private const int CommandSteps = 100;
    private const int WordSteps = 20;
    private const int ChangeBytes = 256;
    private const int BytesCopiedInStep = 16;
    private const int NameBytesMax = 32; // more than any command has
    private const long StepsOfGuess = 10_000; // a wrong guess may make a loop endless

    private static readonly Reply Unknown = new Reply.Error("ERR Unknown Redis command called from script");

    private readonly int _changesBefore = keys.Journal.Count;
    private int _database;
    private LuaTable? _keys;
    private LuaTable? _arguments;

    /// <summary>The version of the protocol in which commands answer the script: 2 or 3.</summary>
    public int Version { get; set; } = 2;

    /// <summary>Runs a script with the keys and arguments of a request for <c>EVAL</c>, and returns its result.</summary>
    /// <exception cref="CommandException">The script has raised an error, or used up its budget.</exception>
    /// <exception cref="KeysNeededException">The script uses keys that are not open.</exception>
    public Reply Run(Script script, Words request, int keyCount)
    {
        _database = request.Database;
        _keys = TableOf(request, 3, 3 + keyCount);
        _arguments = TableOf(request, 3 + keyCount, request.Count);
        return keys.Guessing(() => ResultOf(script));
    }

    /// <summary>Runs a command whose words are strings and numbers.</summary>
    /// <exception cref="KeysNeededException">A key is not open. No script can catch this.</exception>
    /// <exception cref="CommandException">The budget or the time is used up. No script can catch this.</exception>
    public Reply Command(ReadOnlySpan<LuaValue> values)
    {
        var words = new ReadOnlyMemory<byte>[values.Length];
        Budget.Spend(CommandSteps + ((long)WordSteps * words.Length));
        for (var index = 0; index < words.Length; index++)
        {
            if (
                (values[index].IsNumber ? LuaNumbers.Text(Budget, values[index].Number, isExact: true) : values[index].AsString)
                is not { } word
            )
            {
                return new Reply.Error("ERR Lua redis lib command arguments must be strings or integers");
            }

            Budget.Allocate(word.Length);
            words[index] = word.Detached();
        }

        return words.Length == 0
            ? new Reply.Error("ERR Please specify at least one argument for this redis lib call")
            : StoreCommands.Find(words[0].Span) switch
            {
                null => AskServer(new WordList(words) { Database = _database }),
                { Users: CommandUsers.Nodes } => Unknown,
                var command when !command.Takes(words.Length) => Errors.ArityInScript,
                { Users: CommandUsers.Clients } => Errors.NotForScripts,
                { Users: CommandUsers.Scripts } command when command.KeyFirst >= words.Length => AskServer(new WordList(words)), // OBJECT HELP
                { IsWrite: true } or { Publishes: true } when !mayWrite => new Reply.Error(
                    "ERR Write commands are not allowed from read-only scripts."
                ),
                var command => RunAndPay(command, new WordList(words) { Database = _database }),
            };
    }

    /// <inheritdoc/>
    public override LuaValue OwnGlobal(LuaString name) =>
        name.Span.SequenceEqual("KEYS"u8) ? _keys
        : name.Span.SequenceEqual("ARGV"u8) ? _arguments
        : null;

    private Reply ResultOf(Script script)
    {
        if (TryCall(script.Main, 0) is not { } error)
        {
            return ScriptReplies.ReplyOf(this, Pop(0));
        }

        var text = error.Value.AsTable is { } table
            ? ScriptReplies.Line(table[ScriptReplies.Error].ToText(Budget) ?? new LuaString("ERR unknown error"))
            : $"ERR {ScriptReplies.Line(BaseLibrary.TextOf(this, error.Value))}";
        var place = error.Site is { } site
            ? $" script: {script.Digest}, on {(site.Chunk == Script.Chunk ? "@" : "")}{site.Chunk}:{site.Line}."
            : "";
        throw new CommandException(SizeErrors.FromText(ScriptReplies.Line(text) + ScriptReplies.Line(place)));
    }

    private LuaTable TableOf(Words request, int from, int to)
    {
        var table = LuaTable.Of(Budget);
        for (var index = from; index < to; index++)
        {
            table.Append([LuaString.Of(request.Take(index))]);
        }

        return table;
    }

    // Runs a command that is not about keys. The table of rights has all commands of Redis.
    private Reply AskServer(WordList request)
    {
        var command = request[0].Length <= NameBytesMax && !request.Word(0).Contains((byte)'|') ? Rights.Find(request.Text(0)) : null;
        return command?.For(request) switch
        {
            null => Unknown,
            { IsForScripts: false } => Errors.NotForScripts,
            var right => Refusal(right, request, KeyPlaces.Of([])) ?? keys.Results.ReplyTo(request),
        };
    }

    // Returns the error for a request that the script's user may not make; null if it is allowed.
    private Reply.Error? Refusal(Right right, WordList request, KeyPlaces named)
    {
        if (keys.Permit is not { } permit)
        {
            return null;
        }

        var denial = permit.Judge(right, request, named);
        if (!denial.IsThere)
        {
            denial = permit.JudgeUnnamed(right, request);
        }

        if (!denial.IsThere)
        {
            return null;
        }

        keys.NoteRefusal(right, denial, request);
        return denial.ToScriptError(permit, right, request);
    }

    // The journal keeps what a script has overwritten, so each change counts as memory. A string that is changed again and again, as by
    // SETBIT or APPEND, is kept once, and its copies count as work.
    private Reply RunAndPay(StoreCommand command, WordList request)
    {
        if (keys.Permit is not null && Refusal(Rights.Of(command.Name).For(request), request, command.KeysOf(request)) is { } refusal)
        {
            return refusal;
        }

        // The steps of a command are an estimate, which may be far too low.
        if (keys.Until is var (deadline, time) && time.GetTimestamp() >= deadline)
        {
            throw new CommandException(
                Errors.Of(ErrorCause.Busy, "The script's request timed out. The script was stopped, and has written nothing.")
            );
        }

        var mark = keys.Journal.Count;
        Budget.Spend(command.Cost?.Invoke(keys, request) ?? 0);
        var reply = command.Publishes && SiteOf(1) is not { IsStatement: true } ? keys.RunCounted(request) : keys.Run(request);
        if (command.IsAudited && reply is not Reply.Error)
        {
            keys.Results.RequireAudit(command.Name);
        }

        if (command.Name == "select" && reply == Reply.Ok)
        {
            _database = (int)request.Integer(1);
        }

        Budget.Limit(keys.HasGuessed ? StepsOfGuess * keys.GuessesMax : long.MaxValue);
        Budget.Spend(reply is Reply.Error ? Budget.ExceptionSteps : 0);
        if (keys.Journal.Count == mark + 1 && keys.Journal[mark] is Change.OfKey(var key, var before) && keys.JoinLast(_changesBefore))
        {
            Budget.Spend(BytesOf(key.Content) / BytesCopiedInStep);
            Budget.Allocate(ChangeBytes + Math.Max(0, BytesOf(key.Content) - BytesOf(before)));
        }

        for (var index = mark; index < keys.Journal.Count; index++)
        {
            Budget.Allocate(
                ChangeBytes
                    + keys.Journal[index] switch
                    {
                        Change.OfKey change => BytesOf(change.Key.Content),
                        Change.OfElement change => change.After?.Length ?? 0,
                        _ => 0,
                    }
            );
        }

        return reply;
    }

    private static long BytesOf(KeyContent content) => content.String?.Bytes.Length ?? 0;
}
