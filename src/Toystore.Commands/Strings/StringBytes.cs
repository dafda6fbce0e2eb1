using Toystore.Core;

namespace Toystore.Commands;

/// <summary>The strings of a keyspace as bare bytes, for commands that keep a structure in them.</summary>
internal static class StringBytes
{
    /// <summary>Returns the bytes of a key's string; none if the key does not exist.</summary>
    /// <exception cref="CommandException">The key has another type.</exception>
    public static ReadOnlyMemory<byte> Bytes(this Keyspace keys, Key key) => keys.String(key)?.Bytes ?? default;

    /// <summary>Replaces the bytes of a key's string, which keeps its expiry and its content type, or creates the string.</summary>
    /// <exception cref="CommandException">The key has another type, or the string is too long.</exception>
    public static void Rewrite(this Keyspace keys, Key key, byte[] bytes) =>
        keys.SetString(key, keys.String(key) is { } old ? old with { Bytes = bytes } : new Value(bytes));

    /// <summary>Does the same as <see cref="Rewrite"/>, but spares a watched key that has these bytes, which must not be empty.</summary>
    public static void RewriteIfChanged(this Keyspace keys, Key key, byte[] bytes)
    {
        if (!(keys.IsWatched(key) && keys.Bytes(key).Span.SequenceEqual(bytes) && keys.MaySkipWrite(key)))
        {
            keys.Rewrite(key, bytes);
        }
    }
}
