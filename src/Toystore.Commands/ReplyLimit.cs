namespace Toystore.Commands;

/// <summary>
/// A limit on the memory of one reply. A short request can ask for far more than is stored: a negative count draws millions of members,
/// and a transaction reads one key a thousand times. Such commands reserve their items here before they create them. A reply that has each
/// element of one collection at most once needs no reservation, since the limit of collections bounds it.
/// </summary>
/// <param name="bytesMax">The limit, in bytes.</param>
internal sealed class ReplyLimit(long bytesMax)
{
    /// <summary>The memory of one item of a reply beside its content, in bytes.</summary>
    public const int ItemBytes = 48;

    /// <summary>The limit in this process, in bytes.</summary>
    public static readonly long BytesMaxOfProcess = MemoryBudgets.OfProcess.OneRequest;

    private long _bytes;

    /// <summary>Creates the limit that holds in this process.</summary>
    public ReplyLimit()
        : this(BytesMaxOfProcess) { }

    /// <summary>True if more than the limit is counted.</summary>
    public bool IsExceeded => _bytes > bytesMax;

    /// <summary>The error in the place of a reply that exceeds the limit.</summary>
    public Reply Refusal =>
        SizeErrors.Of($"The result would take more than {bytesMax >> 20} MiB of memory; nothing was done. Ask for it in parts.");

    /// <summary>Returns an estimate of the memory that a reply keeps in use, in bytes.</summary>
    public static long MemoryOf(Reply reply) =>
        ItemBytes
        + reply switch
        {
            Reply.Bulk(var bytes) => bytes.Length,
            Reply.Verbatim(var text) => 2L * text.Length,
            Reply.Array(var items) => items.Sum(MemoryOf),
            Reply.Set(var items) => items.Sum(MemoryOf),
            Reply.Map(var items) => items.Sum(MemoryOf),
            Reply.Pairs(var items) => items.Sum(MemoryOf),
            Reply.Either(var inVersion2, _) => MemoryOf(inVersion2), // both forms have the same items
            _ => 0,
        };

    /// <summary>Counts items that are about to be created, and <paramref name="bytes"/> that are copied for them.</summary>
    /// <exception cref="CommandException">They exceed the limit.</exception>
    public void Reserve(long items, long bytes = 0)
    {
        _bytes += (items * ItemBytes) + bytes;
        if (IsExceeded)
        {
            throw new CommandException(Refusal);
        }
    }

    /// <summary>Counts a part of the reply that exists already, and returns it.</summary>
    public Reply Count(Reply part)
    {
        _bytes += MemoryOf(part);
        return part;
    }

    /// <summary>Counts and returns a small part of the reply, one of many.</summary>
    /// <exception cref="CommandException">It exceeds the limit.</exception>
    public Reply Admit(Reply part)
    {
        Reserve(items: 0, MemoryOf(part));
        return part;
    }

    /// <summary>Begins to count for the next reply.</summary>
    public void Reset() => _bytes = 0;
}
