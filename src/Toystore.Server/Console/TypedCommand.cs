using System.Text;
using Toystore.Commands;
using Toystore.Server.Access;
using Toystore.Server.Resp;

namespace Toystore.Server.Console;

/// <summary>
/// A line from the console's command line. Each runs on a new connection to the Redis endpoint, which checks the visitor's rights. The
/// rules here only keep people from surprises.
/// </summary>
internal sealed class TypedCommand
{
    private const int EchoCharsMax = 2000;
    private const string ClusterModeHint = ". With --redis-mode cluster, Redis commands can only use database 0.";

    private readonly WordList _words;
    private readonly WordList _command; // the words without a leading TOY.CONSISTENCY r w
    private readonly bool _isWellQuoted;
    private readonly string _name;
    private readonly string _subcommand;

    /// <summary>Splits a line into words, with the quoting rules of redis-cli.</summary>
    public TypedCommand(string line)
    {
        using var request = new RespRequest();
        _isWellQuoted = InlineRequest.TryRead(Encoding.UTF8.GetBytes(line), request);
        _words = new WordList([.. Enumerable.Range(0, request.Count).Select(index => request[index].ToArray())]);
        var isWrapped = request.Count > 3 && request.Is(0, "TOY.CONSISTENCY"u8);
        _command = isWrapped ? new WordList([.. _words.All.Skip(3)]) : _words;
        _name = _command.Count > 0 ? _command.Text(0).ToUpperInvariant() : "";
        _subcommand = _command.Count > 1 ? _command.Text(1).ToUpperInvariant() : "";
        Echo =
            MayHaveSecret ? $"{(_name is "ACL" or "CONFIG" ? $"{_name} {_subcommand}" : _name)} (arguments hidden)"
            : line.Length > EchoCharsMax ? string.Concat(line.EnumerateRunes().Take(EchoCharsMax / 2)) + "…"
            : line;
    }

    /// <summary>The line as the output repeats it: shortened, and without passwords.</summary>
    public string Echo { get; }

    /// <summary>True if the line may contain a password, and must stay out of the history.</summary>
    public bool MayHaveSecret =>
        (_name, _subcommand) switch
        {
            ("AUTH" or "HELLO" or "MIGRATE", _) or ("ACL", "SETUSER") => true,
            ("CONFIG", "SET") => _command.All.Any(static word => IsSecretSetting(Encoding.Latin1.GetString(word.Span))),
            _ => false,
        };

    /// <summary>True if the command may create or delete keys.</summary>
    public bool MayWrite =>
        _name is "FLUSHALL" or "FLUSHDB" or "EVALSHA" or "TOY.PUT" or "TOY.DEL"
        || (_command.Count > 0 && _command.Command is { IsWrite: true });

    /// <summary>The database that a <c>SELECT</c> asks for; null for any other command.</summary>
    public int? Selects => _name == "SELECT" && int.TryParse(_subcommand, out var database) ? database : null;

    /// <summary>The name of the command's first key, as <c>KeyName</c> writes it; null if it has none. Valid only if it has run.</summary>
    public string? FirstKey
    {
        get
        {
            var places = _command.Command?.KeysOf(_command) ?? KeyPlaces.Of([]);
            return places.MoveNext() ? KeyName.OfBytes(_command.Word(places.Current)) : null;
        }
    }

    /// <summary>True for <c>CLEAR</c>, which clears the output as in redis-cli.</summary>
    public bool Clears => _name == "CLEAR" && _words.Count == 1;

    private bool HasTextReply =>
        (_name, _subcommand)
            is
                ("INFO", _)
                or
                ("CLIENT", "LIST" or "INFO")
                or
                ("CLUSTER", "NODES" or "INFO")
                or
                ("MEMORY" or "LATENCY", "DOCTOR");

    private string? Refusal =>
        (_name, _subcommand) switch
        {
            _ when !_isWellQuoted => "Invalid argument(s): close each quote, and put a space after it.",
            ("" or "HELP", _) => "Type a Redis command, such as GET key. COMMAND LIST shows them all.",
            ("MULTI" or "EXEC" or "DISCARD" or "WATCH" or "UNWATCH", _) =>
                $"{NeedsConnection(_name)} Here every command runs immediately; EVAL runs several atomically.",
            ("AUTH" or "HELLO", _) => $"{NeedsConnection(_name)} To change the user here, log out and log in again.",
            ("SUBSCRIBE" or "PSUBSCRIBE" or "SSUBSCRIBE" or "UNSUBSCRIBE" or "PUNSUBSCRIBE" or "SUNSUBSCRIBE" or "MONITOR", _)
            or ("WAIT" or "WAITAOF" or "RESET" or "QUIT" or "READONLY" or "READWRITE" or "ASKING", _) => NeedsConnection(_name),
            ("CLIENT", "REPLY" or "TRACKING" or "CACHING" or "SETNAME" or "SETINFO" or "NO-EVICT" or "NO-TOUCH") => NeedsConnection(
                $"{_name} {_subcommand}"
            ),
            ("TOY.CONSISTENCY", _) when _words.Count == 3 => $"{NeedsConnection(_name)} Here, put the command after R and W.",
            _ when _command.Command is { } command && command.Takes(_command.Count) && command.Waits(_command) =>
                $"{NeedsConnection($"A blocking {_name}")} Here, use the non-blocking form.",
            _ => null,
        };

    /// <summary>Returns the effect of a command that the visitor has to confirm first; null if it needs no confirmation.</summary>
    public string? WarningIn(int database) =>
        (_name, _subcommand) switch
        {
            _ when Refusal is not null => null,
            ("FLUSHALL", _) => "It deletes all keys in all databases, on every node. This cannot be undone.",
            ("FLUSHDB", _) => $"It deletes all keys in database {database}, on every node. This cannot be undone.",
            ("SCRIPT", "FLUSH") => "It removes the cached scripts. Clients have to load them again.",
            ("CLIENT", "KILL") => "It disconnects the matching clients of this node.",
            ("CLIENT", "PAUSE") => "It suspends the Redis clients of this node.",
            ("ACL", "SETUSER" or "DELUSER") => "It changes who can use the cluster, and may disconnect clients.",
            ("CONFIG", "SET") => "It changes a setting for other clients too.",
            _ => null,
        };

    /// <summary>Runs the command in a database. Cancelling only stops waiting for the reply, and the output says so.</summary>
    public async Task<CommandOutput> RunAsync(LocalRedis redis, Caller caller, int database, CancellationToken cancellationToken)
    {
        if (Refusal is { } refusal)
        {
            return CommandOutput.Failure(refusal);
        }

        await using var connection = redis.Connect(caller);
        try
        {
            if (database != 0 && Selects is null && await AskAsync(Words.Of("SELECT", database)) is { IsError: true } failure)
            {
                var hint = failure.Text.EndsWith("out of range", StringComparison.Ordinal) ? ClusterModeHint : "";
                return CommandOutput.Failure($"Not run, because SELECT {database} failed: {failure.Text}{hint}");
            }

            return await AskAsync(_words);
        }
        catch (Exception end) when (end is OperationCanceledException or EndOfStreamException)
        {
            var reason = cancellationToken.IsCancellationRequested ? "Stopped waiting" : "The node closed the connection";
            return CommandOutput.Failure($"{reason}. The command may have run, or may still be running.");
        }

        async Task<CommandOutput> AskAsync(Words request)
        {
            await connection.SendAsync(request, cancellationToken);
            return await ReplyText.ReadAsync(connection.Replies, HasTextReply, cancellationToken);
        }
    }

    private static bool IsSecretSetting(string name) =>
        name.EndsWith("pass", StringComparison.OrdinalIgnoreCase) || name.EndsWith("auth", StringComparison.OrdinalIgnoreCase);

    private static string NeedsConnection(string what) => $"{what} needs a connection of its own: use redis-cli.";
}
