using System.Text;

namespace Toystore.Commands;

/// <summary>A <see cref="CommandRequest"/> that has been checked against the command table.</summary>
internal sealed class ParsedRequest
{
    private readonly CommandRequest _request;

    private ParsedRequest(CommandRequest request, WordList[] commands)
    {
        _request = request;
        Commands = commands;
    }

    /// <summary>The words of the caller's commands.</summary>
    public IReadOnlyList<WordList> Commands { get; }

    /// <summary>The requests to run as one transaction; null for a command that runs alone.</summary>
    /// <remarks>A script always runs in a transaction, so that one which returns an error has written nothing.</remarks>
    public IReadOnlyList<WordList>? Transaction =>
        field ??= _request.IsTransaction || Commands[0].Command!.IsScript ? AllOrNothing.RequestsOf(_request.Commands, Commands) : null;

    /// <summary>The name of the request in metrics and spans.</summary>
    public string Name => _request.IsTransaction ? "exec" : Commands[0].Command!.Name;

    /// <summary>True if a command may change keys or publish a message.</summary>
    public bool IsWrite => Commands.Any(static each => each.Command!.IsWrite || each.Command.Publishes);

    /// <summary>The total length to which the commands pad strings, in bytes.</summary>
    public long PaddedBytes => Commands.Sum(static each => Math.Clamp(each.Command!.PadsTo?.Invoke(each) ?? 0, 0, int.MaxValue));

    /// <summary>Parses a request.</summary>
    /// <exception cref="CommandException">The request or one of its commands is invalid.</exception>
    public static ParsedRequest Of(CommandRequest request) =>
        RequestRules.Check(request) is { } problem
            ? throw new CommandException($"ERR {problem}")
            : new ParsedRequest(request, [.. request.Commands.Select(command => WordsOf(command, request))]);

    /// <summary>Returns the outcome for the reply to <see cref="Transaction"/>, or else to the only command.</summary>
    public CommandOutcome OutcomeOf(Reply reply, long valueBytesMax)
    {
        if (SizeErrors.OutcomeOf(reply, valueBytesMax) is { } tooLarge)
        {
            return tooLarge;
        }

        if (Transaction is not { } transaction)
        {
            return CommandOutcomes.Of(reply);
        }

        var outcome = AllOrNothing.OutcomeOf(transaction, reply);
        return !_request.IsTransaction && outcome is CommandOutcome.Many([var ofScript]) ? ofScript : outcome;
    }

    private static WordList WordsOf(ToystoreCommand given, CommandRequest request)
    {
        var words = new WordList([Encoding.UTF8.GetBytes(given.Name), .. given.Arguments]) { Database = request.Database };
        if (words.Command is not { } command || !IsOffered(command, request.IsTransaction))
        {
            throw new CommandException(
                $"ERR '{Printable.Of(words.Word(0))}' is not a command on a key. docs/redis/commands.md lists the commands."
            );
        }

        if (request.IsOnOneKey && words.Word(1).IsEmpty)
        {
            throw new CommandException(Errors.BadKey);
        }

        if (!command.Takes(words.Count))
        {
            throw new CommandException(Errors.Arity(command.Name));
        }

        return !request.IsOnOneKey || UsesOnlyFirstKey(command, words)
            ? words
            : throw new CommandException(
                $"ERR {command.Name} may use other keys than its first argument. Send it with CallAsync, or over HTTP with all keys in 'arguments'."
            );
    }

    private static bool IsOffered(StoreCommand command, bool isInTransaction) =>
        command.Users switch
        {
            CommandUsers.All or CommandUsers.Clients => true,
            CommandUsers.Scripts => command.KeyFirst > 0 || (command.Publishes && isInTransaction),
            _ => false,
        };

    private static bool UsesOnlyFirstKey(StoreCommand command, WordList words)
    {
        if (command.Name is "lmove" or "blmove" && words.Word(1).SequenceEqual(words.Word(2)))
        {
            return true;
        }

        // MOVE names one key, and writes another.
        var keys = command.KeysOf(words);
        var hasOneKey = keys.MoveNext() && keys.Current == 1 && !keys.MoveNext();
        return hasOneKey && command is { ReadsAnyKey: false, IsScript: false, MayUseOtherDatabase: false };
    }
}
