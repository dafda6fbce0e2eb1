namespace Toystore;

/// <summary>The shares that a node's consumers of large values have of an amount of memory, in bytes.</summary>
/// <remarks>
/// <code>
///                                                          share   at most    in a container of 1 GiB
/// values that clients send, over all protocols               1/8   256 MiB     77 MiB
/// values that clients are sent, over all protocols           1/16  128 MiB     38 MiB
/// values on their way to their owners, and from them        1/48    32 MiB     one, in memory about six times
/// frames that wait to be sent, of one connection            1/16    64 MiB     38 MiB
/// requests of a peer that are worked on, of one connection   1/8   128 MiB     77 MiB
/// records that wait to be written to the disk                1/6   128 MiB    102 MiB
/// keys of recent tombstones                                  1/64   64 MiB     10 MiB
/// collections in use                                         1/4              154 MiB
/// backlogs of Redis clients and HTTP watchers                1/4              154 MiB
/// one Redis request, and one reply                           1/8     4 GiB    100 MiB, which is the least
/// operations on their way to their owners, and their replies       1/48             one, in memory about six times
/// entries of the log between two cuts                       1/48    32 MiB     13 MiB, in memory about six times
/// </code>
/// The store's <see cref="Blocks"/> and <see cref="Records"/> are outside .NET's memory, in the rest. A single value may always be
/// larger than its share: it is let in alone.
/// </remarks>
/// <param name="Available">The memory that is shared out, in bytes.</param>
internal readonly record struct MemoryBudgets(long Available)
{
    // Room for the largest values that several nodes write at a time, since a write without room is refused.
    private const long DiskQueueBytesLeast = 32 << 20;
    private const long BlocksBytesLeast = 64 << 20;
    private const long OneRequestBytesLeast = 100 << 20; // what passes between nodes

    /// <summary>
    /// The shares of what .NET lets the process use: 60 % of a container's limit or of the machine's memory, where the executable runs.
    /// </summary>
    public static MemoryBudgets OfProcess => new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);

    /// <summary>The memory for values that clients send. Values that are sent to clients get half as much on top.</summary>
    public long ClientValues => Share(8, 256 << 20);

    /// <summary>The memory for values on their way to their owners. Values on their way from them get as much on top.</summary>
    public long ValuesBeingWritten => Share(48, 32 << 20);

    /// <summary>The memory for frames that wait to be sent on one connection to a peer.</summary>
    public int PeerQueue => (int)Share(16, 64 << 20);

    /// <summary>The memory for requests of one connection to a peer that are being processed.</summary>
    public int PeerRequests => (int)Share(8, 128 << 20);

    /// <summary>The memory for records that wait to be written to the disk.</summary>
    public long DiskQueue => Math.Max(DiskQueueBytesLeast, Share(6, 128 << 20));

    /// <summary>The memory for small records that were written or read lately, in whole MiB. It is beside what .NET may use.</summary>
    /// <remarks>A fifth, but less of the first GiB, which large values need.</remarks>
    public long Records => Math.Min(8L << 30, Math.Max(Available / 16, (Available - (1L << 30)) / 5)) >> 20 << 20;

    /// <summary>The memory for the store's blocks and unwritten records, in whole MiB. It is beside what .NET may use.</summary>
    public long Blocks => Math.Max(BlocksBytesLeast, Share(10, 4L << 30)) >> 20 << 20;

    /// <summary>The memory for the keys of records that will soon be purged.</summary>
    public long RecentKeys => Share(64, 64 << 20);

    /// <summary>The memory for the collections whose commands this node runs, and the most that one of them may take.</summary>
    public long Collections => Available / 4;

    /// <summary>The memory that clients hold at their own pace: unfinished requests, unread replies, messages and events.</summary>
    public long Backlogs => Available / 4;

    /// <summary>The memory for one Redis request beside its large values, and as much for its reply.</summary>
    public long OneRequest => Math.Max(OneRequestBytesLeast, Share(8, 4L << 30));

    /// <summary>The memory for large operations on their way to the leader.</summary>
    public long Operations => Available / 48;

    /// <summary>The length of the entries after which the log is cut early. Their records are written behind before that.</summary>
    public long LogEntries => Share(48, 32 << 20);

    private long Share(int part, long most) => Math.Min(Available / part, most);
}
