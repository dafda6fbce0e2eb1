using System.Globalization;

namespace Toystore.Simulation.Linearizability;

/// <summary>The ways in which a client sends commands that take effect together.</summary>
internal enum RequestForm
{
    Command,
    Transaction,
    Script,

    /// <summary>A last-write-wins <c>SET</c> or <c>DEL</c> through <c>IToystore</c>. Both answer <c>OK</c>.</summary>
    Store,
}

/// <summary>
/// A command, transaction or script: <c>GET a</c>, <c>MULTI GET a; DEL b</c>, <c>EVAL GET a; DEL b</c> or <c>STORE DEL a</c>. The
/// transaction <c>WATCHING a DEL b</c> has the <paramref name="Watched"/> key <c>a</c>, and follows a <c>WATCH a</c> in its pipeline.
/// </summary>
internal sealed record Request(RequestForm Form, IReadOnlyList<RedisCommand> Commands, string? Watched = null)
{
    // Each command stands in ARGV behind the number of its words.
    private const string Script = """
        local replies, at = {}, 1
        while at <= #ARGV do
          local last = at + tonumber(ARGV[at])
          replies[#replies + 1] = redis.pcall(unpack(ARGV, at + 1, last))
          at = last + 1
        end
        return replies
        """;

    public IReadOnlyList<string> Keys { get; } =
    [.. Commands.SelectMany(static command => command.Keys).Append(Watched).OfType<string>().Distinct()];

    public bool Writes => Commands.Any(static command => command.Writes && command.Keys.Any());

    /// <inheritdoc cref="RedisCommand.IsPlain"/>
    public bool IsPlain => Form == RequestForm.Store || (Form == RequestForm.Command && Commands[0].IsPlain);

    public static Request Parse(string text)
    {
        if (text.Split(' ', 3) is ["WATCHING", var watched, var queued])
        {
            return new Request(RequestForm.Transaction, Parse(queued).Commands, watched);
        }

        var (form, commands) = text.Split(' ', 2) switch
        {
            ["MULTI", var rest] => (RequestForm.Transaction, rest),
            ["EVAL", var rest] => (RequestForm.Script, rest),
            ["STORE", var rest] => (RequestForm.Store, rest),
            _ => (RequestForm.Command, text),
        };
        return new Request(form, [.. commands.Split("; ").Select(static command => new RedisCommand(command.Split(' ')))]);
    }

    /// <summary>Returns the words of the commands to send. The reply to the last one is the answer.</summary>
    public IReadOnlyList<string[]> ToSend()
    {
        if (Form != RequestForm.Script)
        {
            var commands = Commands.Select(static command => command.Words);
            return Form == RequestForm.Transaction
                ?
                [
                    ["MULTI"],
                    .. commands,
                    ["EXEC"],
                ]
                : [.. commands];
        }

        var arguments = Commands.SelectMany(static command => command.Words.Prepend(TextOf(command.Words.Length)));
        string[] words = ["EVAL", Script, TextOf(Keys.Count), .. Keys, .. arguments];
        return [words];

        static string TextOf(int number) => number.ToString(CultureInfo.InvariantCulture);
    }

    /// <inheritdoc cref="RedisCommand.Normalize"/>
    public Answer Normalize(Answer answer) =>
        Form == RequestForm.Command ? Commands[0].Normalize(answer)
        : answer.Items?.Count == Commands.Count
            ? Answer.Array(Commands.Zip(answer.Items, static (command, item) => command.Normalize(item)))
        : answer;

    public override string ToString() =>
        Form switch
        {
            RequestForm.Store => $"STORE {Commands[0]}",
            RequestForm.Transaction when Watched is not null => $"WATCHING {Watched} {string.Join("; ", Commands)}",
            RequestForm.Transaction => $"MULTI {string.Join("; ", Commands)}",
            RequestForm.Script => $"EVAL {string.Join("; ", Commands)}",
            _ => Commands[0].ToString(),
        };
}
