using Toystore.Core;
using Toystore.Queues;

namespace Toystore.Server.Console;

/// <summary>Reads the backlog of work queues and consumer groups. It runs no scripts, so that read rights are enough.</summary>
internal static class BacklogReader
{
    /// <summary>Returns the backlog of a work queue.</summary>
    /// <exception cref="ToystoreException">It could not be read.</exception>
    public static async Task<QueueBacklog> OfQueueAsync(
        IToystore store,
        int database,
        QueueKeys queue,
        DateTimeOffset now,
        CancellationToken cancellationToken
    )
    {
        var nowMs = now.ToUnixTimeMilliseconds();
        var replies = await Task.WhenAll(
            AskAsync("ZCOUNT", queue.Waiting, "-inf", nowMs),
            AskAsync("ZCOUNT", queue.Waiting, $"({nowMs}", "+inf"),
            AskAsync("ZCOUNT", queue.Leased, $"({nowMs}", "+inf"),
            AskAsync("ZCARD", queue.Dead),
            AskAsync("ZCOUNT", queue.Leased, "-inf", nowMs),
            AskAsync("ZRANGEBYSCORE", queue.Waiting, 0, nowMs, "WITHSCORES", "LIMIT", 0, 1)
        );
        var counts = Array.ConvertAll(replies[..^1], static reply => ((CommandOutcome.Number)reply).Value);
        return new QueueBacklog(counts[0], counts[1], counts[2], counts[3], counts[4])
        {
            LongestWait =
                replies[^1] is CommandOutcome.Many([_, CommandOutcome.Text(var score)])
                && Commands.Doubles.TryParse(score.Span, out var dueMs)
                    ? TimeSpan.FromMilliseconds(nowMs - dueMs)
                    : null,
        };

        Task<CommandOutcome> AskAsync(string command, params object[] arguments) =>
            ReadAsync(store, database, ToystoreCommand.Of(command, arguments), cancellationToken);
    }

    /// <summary>Returns true if a key holds a stream.</summary>
    /// <exception cref="ToystoreException">Its type could not be read.</exception>
    public static async Task<bool> IsStreamAsync(IToystore store, Key key, CancellationToken cancellationToken)
    {
        var type = await ReadAsync(store, Databases.Of(key.Span), ToystoreCommand.Of("TYPE", Databases.NameOf(key)), cancellationToken);
        return type.ToString() == "stream";
    }

    /// <summary>Returns the consumer groups of a stream.</summary>
    /// <exception cref="ToystoreException">They could not be read.</exception>
    public static async Task<IReadOnlyList<GroupBacklog>> OfGroupsAsync(IToystore store, Key key, CancellationToken cancellationToken)
    {
        var command = ToystoreCommand.Of("XINFO", "GROUPS", Databases.NameOf(key));
        var groups = (CommandOutcome.Many)await ReadAsync(store, Databases.Of(key.Span), command, cancellationToken);
        return [.. groups.Items.Cast<CommandOutcome.Many>().Select(group => GroupOf(key, group))];
    }

    private static GroupBacklog GroupOf(Key stream, CommandOutcome.Many group)
    {
        var fields = group.Items.Chunk(2).ToDictionary(static pair => pair[0].ToString(), static pair => pair[1]);
        return new GroupBacklog(
            stream,
            ElementText.Of(((CommandOutcome.Text)fields["name"]).Bytes),
            ((CommandOutcome.Number)fields["consumers"]).Value,
            ((CommandOutcome.Number)fields["pending"]).Value,
            (fields["lag"] as CommandOutcome.Number)?.Value,
            fields["last-delivered-id"].ToString()
        );
    }

    private static async Task<CommandOutcome> ReadAsync(
        IToystore store,
        int database,
        ToystoreCommand command,
        CancellationToken cancellationToken
    )
    {
        var outcome = await store.RunAsync(new CommandRequest([command]) { Database = database }, cancellationToken);
        return Outcomes.Say(outcome) is { } problem ? throw new ToystoreException(problem) : outcome;
    }
}

/// <summary>The numbers of a work queue's jobs in each state.</summary>
internal sealed record QueueBacklog(long Ready, long Delayed, long Leased, long Dead, long ExpiredLeases)
{
    /// <summary>The time since the oldest ready job became due; null if none is ready.</summary>
    public TimeSpan? LongestWait { get; init; }
}

/// <summary>The backlog of a consumer group.</summary>
/// <param name="Stream">The key of the stream.</param>
/// <param name="Name">The name of the group, as text.</param>
/// <param name="Consumers">The number of consumers.</param>
/// <param name="Pending">The number of entries that were delivered but not acknowledged.</param>
/// <param name="Lag">The number of entries not yet delivered; null if the stream cannot tell, as after an <c>XDEL</c>.</param>
/// <param name="LastDelivered">The ID of the last delivered entry.</param>
internal sealed record GroupBacklog(Key Stream, string Name, long Consumers, long Pending, long? Lag, string LastDelivered);
