using System.ComponentModel.DataAnnotations;

namespace Toystore.Storage;

/// <summary>The options for opening a <see cref="RocksDbStore"/>.</summary>
internal sealed record RocksDbStoreOptions
{
    /// <summary>The directory of the store. It is created if it does not exist, and belongs to one process at a time.</summary>
    [Required]
    public required string Directory { get; init; }

    /// <summary>
    /// The number of shards, each with its own log and writer, in a <em>new</em> directory; an existing one keeps its number. 1 to 16; 0
    /// (the default) means 1 on up to 4 cores, else a quarter of the cores, at most 4.
    /// </summary>
    [Range(0, 16)]
    public int Shards { get; init; }

    /// <summary>
    /// The memory for the blocks, indexes, filters and unwritten records of all shards together, in bytes. 8 MiB or more, 64 MiB by
    /// default. It is not filled before it is needed.
    /// </summary>
    [Range(8L << 20, long.MaxValue)]
    public long BlockCacheBytes { get; init; } = 64L << 20;

    /// <summary>
    /// The memory for small records that were written or read lately, of all shards together, in bytes: reading one there takes a tenth of
    /// the time. 16 MiB by default; 0 for none. It is not filled before it is needed.
    /// </summary>
    [Range(0, long.MaxValue)]
    public long RecordCacheBytes { get; init; } = 16L << 20;

    /// <summary>
    /// The part of <see cref="BlockCacheBytes"/> that a shard may fill with records before it writes them to a sorted file, in bytes; at
    /// most a quarter of it is used. 64 KiB to 1 GiB, 16 MiB by default.
    /// </summary>
    [Range(64L << 10, 1L << 30)]
    public long WriteBufferBytes { get; init; } = 16L << 20;

    /// <summary>
    /// The free room on the disk, in bytes, below which writes are refused as <see cref="StoreWrite.Full"/>. Writes of the node's own
    /// state, and batches that only remove, may use three quarters of it, so that a full node can be emptied and stopped. 256 MiB by
    /// default: the room that merging files needs.
    /// </summary>
    [Range(0, long.MaxValue)]
    public long FreeBytesReserve { get; init; } = 256L << 20;

    /// <summary>
    /// The limit for all waiting writes together, in bytes; a single batch may be larger. Writes beyond it return <see
    /// cref="StoreWrite.Overloaded"/>. 1 KiB or more, 32 MiB by default.
    /// </summary>
    [Range(1L << 10, long.MaxValue)]
    public long QueueBytesMax { get; init; } = 32L << 20;

    /// <summary>
    /// The limit for the number of waiting batches. Writes beyond it return <see cref="StoreWrite.Overloaded"/>. 16384 by default.
    /// </summary>
    [Range(1, int.MaxValue)]
    public int QueueBatchesMax { get; init; } = 16384;

    /// <summary>
    /// The number of threads for reads that memory cannot answer, 1 to 64; 3 by default. One more thread does scans and checkpoints.
    /// </summary>
    [Range(1, 64)]
    public int ReadThreads { get; init; } = 3;

    /// <summary>
    /// True to open a store whose log is damaged before its end, and to drop the log from the damage on. Meant for the day when a power cut
    /// hit every copy. Acknowledged writes may be lost, so the node must count its store as one that has lost writes. False by default:
    /// such a directory is refused.
    /// </summary>
    public bool AcceptDamagedLog { get; init; }

    /// <summary>Called between the steps by which a full file of the log is deleted, so that a test can cut the power at each.</summary>
    internal Action? BetweenTrimSteps { get; init; }

    /// <summary>
    /// The number of sorted files that all shards together keep open: 512, but at most an eighth of all files and sockets that the process
    /// may have open.
    /// </summary>
    internal static int OpenFilesMax => Math.Min(512, DescriptorLimit.Max / 8);

    internal int ShardsOfNew =>
        Shards > 0 ? Shards
        : Environment.ProcessorCount <= 4 ? 1
        : Math.Min(4, Environment.ProcessorCount / 4);

    internal void Require()
    {
        if (string.IsNullOrWhiteSpace(Directory))
        {
            throw new ArgumentException("A store needs a directory.");
        }

        RequireRange(Shards, 0, 16, nameof(Shards));
        RequireRange(BlockCacheBytes, 8L << 20, long.MaxValue, nameof(BlockCacheBytes));
        RequireRange(RecordCacheBytes, 0, long.MaxValue, nameof(RecordCacheBytes));
        RequireRange(WriteBufferBytes, 64L << 10, 1L << 30, nameof(WriteBufferBytes));
        RequireRange(FreeBytesReserve, 0, long.MaxValue, nameof(FreeBytesReserve));
        RequireRange(QueueBytesMax, 1L << 10, long.MaxValue, nameof(QueueBytesMax));
        RequireRange(QueueBatchesMax, 1, int.MaxValue, nameof(QueueBatchesMax));
        RequireRange(ReadThreads, 1, 64, nameof(ReadThreads));
    }

    private static void RequireRange(long value, long min, long max, string name)
    {
        if (value < min || value > max)
        {
            throw new ArgumentException($"{name} is {value}; it must lie between {min} and {max}.");
        }
    }
}
