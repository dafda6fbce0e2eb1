using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Commands;

/// <summary>
/// Runs a command for an <see cref="InMemoryToystore"/>: copies its key into a keyspace, and back if it has changed. A command therefore
/// takes time in proportion to its collection. The store finds this class by name, holds its lock, and answers every call at once.
/// </summary>
internal sealed class InMemoryCommands : IInMemoryCommands
{
    private const long CollectionBytesMax = 1L << 30;

    private static readonly ElementReadOptions FirstPage = new() { Limit = ElementReadOptions.LimitMax };
    private static readonly ReadOptions LastRead = new() { Policy = ConflictPolicy.LastWriteWins };
    private static readonly WriteOptions LastWrite = new() { Policy = ConflictPolicy.LastWriteWins };

    private readonly NodeRandom _random = new(1);

    /// <inheritdoc/>
    public (CommandOutcome Outcome, TimeSpan Wait) Run(InMemoryToystore store, KeyCommand command, DateTimeOffset now)
    {
        try
        {
            var (request, keys) = (
                SingleKeyCommands.RequestOf(command),
                new Keyspace(now, _random, new KeyspaceLimits(store.ValueBytesMax, CollectionBytesMax))
            );
            if (request.Command!.Group == "stream")
            {
                throw new CommandException("ERR InMemoryToystore has no streams: test them with a real node.");
            }

            var wait = request.Command.WaitsFor?.Invoke(request);
            Load(store, keys, command.Key);
            var (loaded, reply) = (keys.Journal.Count, keys.Run(request));
            if (keys.Journal.Count > loaded)
            {
                Save(store, keys, command.Key);
            }

            return (
                SingleKeyCommands.OutcomeOf(reply),
                reply is Reply.Null or Reply.NullArray && wait is { } time
                    ? (time > TimeSpan.Zero ? time : TimeSpan.MaxValue)
                    : TimeSpan.Zero
            );
        }
        catch (CommandException problem)
        {
            return (SingleKeyCommands.OutcomeOf(problem.Reply), TimeSpan.Zero);
        }
    }

    private static void Load(InMemoryToystore store, Keyspace keys, Key key)
    {
        keys.Open(new OpenKey(key, new KeyContent((Now(store.GetAsync(key, LastRead)) as ReadOutcome.Found)?.Values[^1])));
        for (
            var options = FirstPage;
            Now(store.GetElementsAsync(key, options)) is ElementReadOutcome.Page page;
            options = options with { After = page.Next }
        )
        {
            keys.Run(ElementCommands.ToAdd(key, page.Type, page.Elements, new ElementWriteOptions { ExpiresAt = page.ExpiresAt }));
            if (page.Next is null)
            {
                return;
            }
        }
    }

    private static void Save(InMemoryToystore store, Keyspace keys, Key key)
    {
        if (keys[key].Content is { Type: KeyType.None or KeyType.String, String: var text })
        {
            _ = text is { } value ? Now(store.PutAsync(key, value, LastWrite)) : Now(store.DeleteAsync(key, LastWrite));
            return;
        }

        for (
            var options = FirstPage;
            ElementCommands.PageOf(keys.Run(ElementCommands.ToRead(key, options)), isRaw: false) is { } page;
            options = options with { After = page.Next }
        )
        {
            Now(
                store.AddElementsAsync(
                    key,
                    page.Type,
                    page.Elements,
                    new ElementWriteOptions { Replaces = options.After is null, ExpiresAt = page.ExpiresAt }
                )
            );
            if (page.Next is null)
            {
                return;
            }
        }
    }

    private static T Now<T>(ValueTask<T> call) =>
        call.IsCompleted ? call.Result : throw new InvariantException("a store in memory answers at once");
}
