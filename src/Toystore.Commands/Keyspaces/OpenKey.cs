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
internal readonly record struct KeyContent
{
    private static readonly Media NoMedia = new(null, null);

    // Each open key has this three times, so it is packed.
    private readonly ReadOnlyMemory<byte> _bytes;
    private readonly object? _kind; // the media of a string, or the collection
    private readonly long _expiry; // one more than its ticks in UTC; 0 for never

    /// <summary>Creates the content of a string; nothing for null.</summary>
    public KeyContent(Value? value)
    {
        if (value is var (bytes, contentType, expiresAt))
        {
            _bytes = bytes;
            _kind = value is { ContentType: null, ContentEncoding: null } ? NoMedia : new Media(contentType, value.Value.ContentEncoding);
            _expiry = expiresAt?.UtcTicks + 1 ?? 0;
        }
    }

    /// <summary>Creates the content of a collection.</summary>
    public KeyContent(Collection? collection, DateTimeOffset? expiresAt)
    {
        _kind = collection;
        _expiry = expiresAt?.UtcTicks + 1 ?? 0;
    }

    /// <summary>The string; null if the key has none.</summary>
    public Value? String => _kind is Media media ? new Value(_bytes, media.Type, ExpiresAt) { ContentEncoding = media.Encoding } : null;

    /// <summary>The collection, which may be empty; null if the key has none.</summary>
    public Collection? Collection => _kind as Collection;

    /// <summary>The type that commands find.</summary>
    public KeyType Type =>
        _kind is Media ? KeyType.String
        : Collection is { Count: > 0 } collection ? collection.Type
        : KeyType.None;

    /// <summary>The moment at which the key expires; null for never.</summary>
    public DateTimeOffset? ExpiresAt => _expiry == 0 ? null : new DateTimeOffset(_expiry - 1, TimeSpan.Zero);

    private sealed record Media(string? Type, string? Encoding);
}
