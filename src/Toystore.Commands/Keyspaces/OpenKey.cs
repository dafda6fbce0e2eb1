using Toystore.Core;

namespace Toystore.Commands;

/// <summary>A key as commands find it in a <see cref="Keyspace"/>.</summary>
/// <param name="key">The key.</param>
/// <param name="found">The content before any command has run.</param>
internal class OpenKey(Key key, KeyContent found)
{
    /// <summary>The key.</summary>
    public Key Key => key;

    /// <summary>The content before any command has run. The elements of its collection have changed with the commands.</summary>
    public KeyContent Found { get; } = found;

    /// <summary>True if the key existed before any command had run.</summary>
    public bool HasExisted { get; } = found.Type != KeyType.None;

    /// <summary>The content after the commands that have run.</summary>
    public KeyContent Content { get; set; } = found;

    /// <summary>A number that is another one after each write of the key, for <c>WATCH</c>.</summary>
    public long Version { get; init; }

    /// <summary>True if the stored head of the collection is not what a write would make it now.</summary>
    public bool IsUnsettled { get; init; }

    /// <summary>True if the collection may have elements that this node does not know.</summary>
    public bool IsPartial { get; init; }

    /// <summary>True if too few members have said what the key holds, so that it may have a string that this node does not know.</summary>
    public bool IsUnread { get; init; }

    /// <summary>True if the key looks absent, but has a sibling that a later delete or an expired value hides from commands.</summary>
    public bool HasHiddenValue { get; init; }

    /// <summary>True for a copy of a key in another slot, which cannot be written.</summary>
    public bool IsForeign { get; init; }

    /// <summary>The keyspace in which the key is open.</summary>
    public Keyspace Keyspace { get; set; } = null!;

    /// <summary>The number of changes that commands have made, and that are not undone.</summary>
    public int Changes
    {
        get;
        set
        {
            field = value;
            IsOnlyRepaired = false;
        }
    }

    /// <summary>True if the only change is that of <see cref="Keyspace.Repair"/>.</summary>
    public bool IsOnlyRepaired { get; set; }
}

/// <summary>The content of a key: a string, a collection, or nothing. A collection without elements counts as nothing.</summary>
/// <param name="String">The string, with its own expiry; null if there is none.</param>
/// <param name="Collection">The collection; null if there is none.</param>
/// <param name="CollectionExpiresAt">The expiry of the collection; null for never.</param>
internal readonly record struct KeyContent(Value? String, Collection? Collection = null, DateTimeOffset? CollectionExpiresAt = null)
{
    /// <summary>The type of the content.</summary>
    public KeyType Type =>
        String is not null ? KeyType.String
        : Collection is { Count: > 0 } ? Collection.Type
        : KeyType.None;

    /// <summary>The expiry of the content; null for never.</summary>
    public DateTimeOffset? ExpiresAt => String is { } value ? value.ExpiresAt : CollectionExpiresAt;
}
