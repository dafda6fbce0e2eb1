using System.Runtime.CompilerServices;
using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore;

/// <summary>Copies the keys of an <see cref="InMemoryToystore"/> into a keyspace, and their changes back. Requires its lock.</summary>
internal sealed class InMemoryKeys(InMemoryToystore store)
{
    private static readonly ReadOptions LastRead = new() { Policy = ConflictPolicy.LastWriteWins };
    private static readonly WriteOptions LastWrite = new() { Policy = ConflictPolicy.LastWriteWins };

    // Every write gives its key a new container, so a collection is copied again only after a write that was not a command.
    private readonly ConditionalWeakTable<Container, Collection> _copies = [];

    /// <summary>Returns the result of a call to the store, which never waits.</summary>
    public static T ResultOf<T>(ValueTask<T> call) =>
        call.IsCompleted ? call.Result : throw new InvariantException("a store in memory answers at once");

    /// <summary>Opens those of some keys that are not open yet.</summary>
    /// <exception cref="CommandException">A key is reserved, or there are too many.</exception>
    public void Open(Keyspace keys, IEnumerable<Key> needed)
    {
        foreach (var key in needed.Where(key => keys.IfOpen(key) is null))
        {
            if (ElementKeys.Has(key.Span))
            {
                throw new CommandException(Errors.ReservedKey);
            }

            if (keys.Keys.Count == Keyspace.KeysMax)
            {
                throw new CommandException(Errors.Of(ErrorCause.TooLarge, $"A request may use at most {Keyspace.KeysMax} keys. Split it."));
            }

            keys.Open(new OpenKey(key, ContentOf(key, keys.Now)));
        }
    }

    /// <summary>Stores the changes of a keyspace, and publishes its messages.</summary>
    public void Save(Keyspace keys)
    {
        var changes = keys.Journal.OfType<Change.OfElement>().ToLookup(static change => change.Collection);
        foreach (var open in keys.Keys.Where(static open => open.Changes > 0))
        {
            if (open.Content.Collection is { Count: > 0 } collection)
            {
                Save(open, collection, changes[collection]);
            }
            else
            {
                ResultOf(
                    open.Content.String is { } value ? store.PutAsync(open.Key, value, LastWrite) : store.DeleteAsync(open.Key, LastWrite)
                );
            }
        }

        foreach (var message in keys.Journal.OfType<Change.Message>().Where(static message => !message.IsSharded))
        {
            store.Deliver(Encoding.UTF8.GetString(message.Channel.Span), message.Text);
        }
    }

    private static CollectionElement PublicForm(Element element, CollectionType type) =>
        ElementCommands.ElementOf(element.Name, element.Value, type) with
        {
            ExpiresAt = element.ExpiresAt?.ToDateTimeOffset(),
        };

    private static Collection CopyOf(InMemoryToystore.HeldCollection held)
    {
        var copy = new Collection(KeyType.Hash + (byte)held.Type);
        foreach (var element in held.Ordered)
        {
            copy.Put(
                held.Type == CollectionType.List ? Convert.FromHexString(element.Name.Span) : element.Name.Span,
                ElementCommands.StoredValue(element, held.Type).Span,
                element.ExpiresAt is { } at ? UnixTime.From(at) : null
            );
        }

        return copy;
    }

    private KeyContent ContentOf(Key key, DateTimeOffset now)
    {
        if (store.CollectionOf(key) is not ({ } held, var expiresAt, _))
        {
            return new KeyContent((ResultOf(store.GetAsync(key, LastRead)) as ReadOutcome.Found)?.Values[^1]);
        }

        var collection = _copies.GetValue(store.Held(key), _ => CopyOf(held));
        collection.HideExpired(UnixTime.From(now));
        collection.RemoveExpired(int.MaxValue);
        return new KeyContent(collection, expiresAt?.ToDateTimeOffset());
    }

    private void Save(OpenKey open, Collection collection, IEnumerable<Change.OfElement> changes)
    {
        var type = ElementCommands.TypeOf(collection.Type);
        var held = collection == open.Found.Collection ? store.CollectionOf(open.Key).Held : null;
        var written = held is null ? collection.All : changes.Select(static change => (change.After ?? change.Before)!);
        held ??= new InMemoryToystore.HeldCollection(type);
        foreach (var element in written)
        {
            if (collection.Find(element.NameSpan) is { } present)
            {
                held.Put(PublicForm(present, type), serial: 0);
            }
            else
            {
                held.Remove(PublicForm(element, type).Name);
            }
        }

        store.WriteHead(open.Key, held, open.Content.ExpiresAt is { } at ? UnixTime.From(at) : null);
        _copies.Add(store.Held(open.Key), collection);
    }
}
