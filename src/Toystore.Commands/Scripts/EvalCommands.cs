using Toystore.Commands.Scripts.Lua;

namespace Toystore.Commands.Scripts;

/// <summary>
/// The commands <c>EVAL</c> and <c>EVAL_RO</c>. An endpoint turns <c>EVALSHA</c> into these, so a request has its source.
/// </summary>
internal static class EvalCommands
{
    /// <summary>The work that a script may do: about a second.</summary>
    public const long StepsMax = 200_000_000;

    /// <summary>The memory that a script may allocate, garbage included.</summary>
    public static readonly long BytesMax = MemoryBudgets.OfProcess.ClientValues;

    public static IEnumerable<StoreCommand> All =>
        (
            (StoreCommand[])
                [
                    StoreCommand.Atomic("eval", -3, static (keys, request) => Evaluate(keys, request, mayWrite: true)),
                    StoreCommand.Reads("eval_ro", -3, static (keys, request) => Evaluate(keys, request, mayWrite: false)),
                ]
        ).Select(command =>
            command.FindsKeys(static request => request.CountedKeys(2)) with
            {
                IsScript = true,
                Users = CommandUsers.Clients,
            }
        );

    /// <summary>Returns the number of keys in a request for a script.</summary>
    /// <exception cref="CommandException">It is no number, or there are not as many.</exception>
    public static int KeyCountOf(Words request) =>
        request.Integer(2) switch
        {
            < 0 => throw new CommandException("ERR Number of keys can't be negative"),
            var count when count > request.Count - 3 => throw new CommandException(
                "ERR Number of keys can't be greater than number of args"
            ),
            var count => (int)count,
        };

    /// <summary>True if a script's source or arguments name a command that lists keys.</summary>
    public static bool MayList(ReadOnlyMemory<byte> source, Words request)
    {
        try
        {
            for (var index = 3 + KeyCountOf(request); index < request.Count; index++)
            {
                if (StoreCommands.Find(request.Word(index)) is { ListsKeys: true })
                {
                    return true;
                }
            }

            return Script.Of(source).NamesListing;
        }
        catch (CommandException)
        {
            return false; // the request fails with this error when it runs
        }
    }

    private static Reply Evaluate(Keyspace keys, Words request, bool mayWrite)
    {
        var keyCount = KeyCountOf(request);
        var script = Script.Of(request[1]);
        if (!mayWrite && script.DeclaresWrites == true)
        {
            return new Reply.Error("ERR Can not execute a script with write flag using *_ro command.");
        }

        var budget = new Budget(keys.IsBrief ? keys.BriefScriptSteps : StepsMax, BytesMax) { IsBrief = keys.IsBrief };
        try
        {
            return new ScriptRun(keys, budget, script.DeclaresWrites ?? mayWrite).Run(script, request, keyCount);
        }
        finally
        {
            keys.BriefScriptSteps = budget.Steps;
        }
    }
}
