using System.Collections.Frozen;
using System.Text;
using Toystore.Commands;
using Toystore.Core.Access;

namespace Toystore.Server.Resp;

/// <summary>The table of all commands, by name.</summary>
internal sealed class CommandTable
{
    private const int NameBytesMax = 32;
    private const string Missing = "Toystore does not have it; docs/redis.md says what to use instead";

    private readonly FrozenDictionary<string, Command> _commands;
    private readonly FrozenDictionary<string, Command>.AlternateLookup<ReadOnlySpan<char>> _byName;

    /// <summary>Creates the table. Of two commands with one name, the later one counts.</summary>
    public CommandTable(IEnumerable<Command> commands)
    {
        _commands = commands
            .Reverse()
            .DistinctBy(command => command.Name)
            .Select(WithHelp)
            .ToFrozenDictionary(command => command.Name, StringComparer.OrdinalIgnoreCase);
        _byName = _commands.GetAlternateLookup<ReadOnlySpan<char>>();
    }

    /// <summary>The end of the error for a command of Redis that the table lacks.</summary>
    public string Advice { get; init; } = Missing;

    /// <summary>All commands, in no particular order.</summary>
    public IEnumerable<Command> All => _commands.Values;

    /// <summary>Returns the command with this name; null if there is none.</summary>
    public Command? Find(ReadOnlySpan<byte> name)
    {
        if (name.Length > NameBytesMax)
        {
            return null;
        }

        Span<char> text = stackalloc char[NameBytesMax];
        return _byName.TryGetValue(text[..Encoding.Latin1.GetChars(name, text)], out var command) ? command : null;
    }

    /// <summary>Returns the command that a request asks for, or the error if the request is wrong.</summary>
    public (Command? Command, Reply? Problem) Find(RespRequest request) =>
        Find(request[0].Span) switch
        {
            _ when request.Problem is { } problem => (null, new Reply.Error(problem)),
            null when request.Is(0, "SENTINEL"u8) => (null, NotHere("command", request.Text(0), "ask at the node's --sentinel-port")),
            null when IsOfRedis(request) => (null, NotHere("command", request.Text(0), Advice)),
            null => (null, Errors.Unknown(request)),
            { } command when !command.Takes(request.Count) => (null, Reject(command, Errors.Arity(command.Name))),
            { } command => (command, null),
        };

    // The table of rights has all commands of Redis, also those that are not here, but none of its modules.
    private static bool IsOfRedis(RespRequest request) =>
        request[0].Length <= NameBytesMax
        && !request[0].Span.Contains((byte)'|')
        && (Rights.Find(request.Text(0)) is not null || MissingCommands.Has(request.Text(0)));

    // Refused requests count in the command's statistics.
    private static Reply Reject(Command command, Reply problem)
    {
        command.Calls.Reject();
        return problem;
    }

    private static Reply.Error NotHere(string kind, string name, string advice = Missing) => new($"ERR unknown {kind} '{name}': {advice}");

    private static Command WithHelp(Command command) =>
        command.Subcommands.Count == 0
            ? command
            : command with
            {
                RunAsync = (session, request) =>
                    request.Count == 2 && request.Is(1, "HELP"u8) ? new ValueTask<Reply>(HelpOf(command))
                    : IsUnlisted(command, request) ? RunUnlistedAsync(command, session, request)
                    : command.RunAsync(session, request),
            };

    // True for a subcommand that Redis has, and that HELP does not show.
    private static bool IsUnlisted(Command command, RespRequest request) =>
        request.Count > 1
        && command.Right.For(request) != command.Right
        && !request.Is(1, "HELP"u8)
        && !command.Subcommands.Any(each => each.Usage.Split(' ')[0].Equals(request.Text(1), StringComparison.OrdinalIgnoreCase));

    // Some commands have a reply of their own for such a subcommand.
    private static async ValueTask<Reply> RunUnlistedAsync(Command command, RespSession session, RespRequest request)
    {
        var reply = await command.RunAsync(session, request);
        var name = request.Text(1);
        return reply == Errors.Subcommand(command.Name.ToUpperInvariant(), name) ? NotHere("subcommand", name) : reply;
    }

    private static Reply HelpOf(Command command) =>
        Reply.Of(
            (
                (string[])
                    [
                        $"{command.Name.ToUpperInvariant()} <subcommand> [<arg> [value] [opt] ...]. Subcommands are:",
                        .. command
                            .Subcommands.Append(("HELP", "Print this help."))
                            .SelectMany(each => (string[])[each.Item1, $"    {each.Item2}"]),
                    ]
            ).Select(line => (Reply)new Reply.Simple(line))
        );
}
