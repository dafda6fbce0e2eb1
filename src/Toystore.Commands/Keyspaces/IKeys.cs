using Toystore.Core;

namespace Toystore.Commands;

/// <summary>
/// Keys as the commands for strings see them: those of the whole cluster, through any node, or the <see cref="Keyspace"/> of a transaction
/// or a script. The last write wins. A failure is an error reply; a collection in the place of a string is <see cref="Errors.WrongType"/>.
/// </summary>
internal interface IKeys
{
    /// <summary>The current time.</summary>
    DateTimeOffset Now { get; }

    /// <summary>The length of the longest value, in bytes.</summary>
    int ValueBytesMax { get; }

    /// <summary>Reads a string; null if there is none. <paramref name="hasRoom"/>: see <see cref="Words.HasReplyRoom"/>.</summary>
    ValueTask<(Value? Value, Reply? Problem)> GetAsync(Key key, bool hasRoom = false);

    /// <summary>Reads a string for a command that writes: as <see cref="GetAsync"/>, but never from one owner without a quorum.</summary>
    ValueTask<(Value? Value, Reply? Problem)> GetForWriteAsync(Key key) => GetAsync(key);

    /// <summary>Writes a string in the place of whatever the key holds. Returns null if that was done.</summary>
    ValueTask<Reply?> SetAsync(Key key, Value? value);

    /// <summary>Updates a string atomically. Returns neither a result nor a problem if the condition does not hold.</summary>
    ValueTask<(UpdateResult? Result, Reply? Problem)> UpdateAsync(Key key, Update update, Precondition? condition = null);

    /// <summary>Says what a key of any type holds.</summary>
    ValueTask<(KeyLook Look, Reply? Problem)> LookAsync(Key key);

    /// <summary>Deletes a key of any type. Returns 1 if it was found, and otherwise 0.</summary>
    ValueTask<Reply> DeleteAsync(Key key);

    /// <summary>Changes the expiry of a key of any type. Returns 1, or 0 if nothing has changed.</summary>
    ValueTask<Reply> ExpireAsync(Key key, Update.Expire expire);

    /// <summary>
    /// Copies or moves a key of any type. Returns 1; 0 if the target exists and is not replaced; or <see cref="Errors.NoSuchKey"/>.
    /// </summary>
    ValueTask<Reply> CopyAsync(Key from, Key to, bool replaces, bool moves);

    /// <summary>Runs the same action for many keys, some of them at a time if they have to wait.</summary>
    ValueTask<Reply[]> EachAsync(int count, Func<int, ValueTask<Reply>> run);
}

/// <summary>The type, the expiry and the size of a key.</summary>
/// <param name="Type">The type; none if the key does not exist.</param>
/// <param name="ExpiresAt">The expiry; null for never.</param>
/// <param name="Encoding">The form in which Redis would keep the content, as <c>OBJECT ENCODING</c> names it.</param>
/// <param name="Bytes">The length of the string, or of all elements together.</param>
internal readonly record struct KeyLook(KeyType Type, DateTimeOffset? ExpiresAt, string Encoding, long Bytes)
{
    /// <summary>Describes a string, or a key without one.</summary>
    public static KeyLook Of(Value? value) =>
        value is not { Bytes: var bytes } there
            ? default
            : new KeyLook(
                KeyType.String,
                there.ExpiresAt,
                Arguments.TryInteger(bytes.Span, out _) ? "int"
                    : bytes.Length <= 44 ? "embstr"
                    : "raw",
                bytes.Length
            );
}

/// <summary>The types of keys. The numbers of collections are stored.</summary>
internal enum KeyType : byte
{
    None = 0,
    String = 1,
    Hash = 2,
    Set = 3,
    SortedSet = 4,
    List = 5,
    Stream = 6,
}

/// <summary>The names of types.</summary>
internal static class KeyTypes
{
    /// <summary>Returns the name that <c>TYPE</c> gives.</summary>
    public static string Name(this KeyType type) => type == KeyType.SortedSet ? "zset" : type.ToString().ToLowerInvariant();
}
