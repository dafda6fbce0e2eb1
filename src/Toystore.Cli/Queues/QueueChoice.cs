using System.CommandLine;
using Toystore.Cli.Backup;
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

    /// <summary>Returns the queue that was named. A misspelt name must not look like a queue that is empty, or has stopped.</summary>
    /// <exception cref="UsageException">The name is invalid.</exception>
    /// <exception cref="NotFoundException">There is no such queue.</exception>
    public async Task<QueueCommands> FindAsync(ParseResult parsed, IToystore store, CancellationToken cancellationToken)
    {
        if (parsed.GetValue(_name) is not { } name || !QueueKeys.IsValid(name))
        {
            throw new UsageException("Give the name of a queue without braces, as `toystore queue list` shows it.");
        }

        var database = parsed.GetValue(_database) ?? 0;
        var queue = new QueueCommands(store.InDatabase(database), new QueueKeys(name), new());
        return await queue.ExistsAsync(cancellationToken)
            ? queue
            : throw new NotFoundException($"There is no queue {name} in database {database}. `toystore queue list` shows the names.");
    }
}
