using System.CommandLine;
using Toystore.Queues;

namespace Toystore.Cli.Queues;

/// <summary>The argument and the option that name a queue.</summary>
internal sealed class QueueChoice
{
    private readonly Argument<string> _name = new("QUEUE") { Description = "The name of the queue." };
    private readonly Option<int?> _database = RequestChoices.Database();

    /// <summary>Adds both to a command.</summary>
    public QueueChoice(Command command)
    {
        command.Add(_name);
        command.Add(_database);
    }

    /// <summary>Returns the queue that was named.</summary>
    /// <exception cref="UsageException">The name is invalid.</exception>
    public QueueCommands QueueOf(ParseResult parsed, IToystore store) =>
        parsed.GetValue(_name) is { } name && QueueKeys.IsValid(name)
            ? new QueueCommands(store.InDatabase(parsed.GetValue(_database) ?? 0), new QueueKeys(name), new())
            : throw new UsageException("Give the name of a queue without braces, as `toystore queue list` shows it.");
}
