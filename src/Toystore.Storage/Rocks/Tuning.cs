namespace Toystore.Storage.Rocks;

/// <summary>
/// The native options that all shards of a store share, with one block cache and one limit for memory. They must outlive every database
/// opened with them.
/// </summary>
internal sealed class Tuning : IDisposable
{
    // rocksdb/options.h, WALRecoveryMode::kPointInTimeRecovery: a log counts up to its first damage. LogCheck decides before RocksDB opens
    // it whether that is where a crash has torn it.
    private const int PointInTime = 2;
    private const int CompressionLz4 = 4;
    private const int LogErrorsOnly = 3;
    private const int BlockCacheTier = 1;

    // Every scan passes over deleted records until files are merged, and RocksDB chooses files by their size alone. With this setting a
    // file is merged soon if half of this many records in a row are deletions, and the write buffer is written to a file if a scan has to
    // pass this many.
    private const uint DeletionWindow = 1024;

    // The percentage of a block that may stay empty so that the next record does not make it longer. A large value thus has a block to
    // itself, and reads of its neighbours do not include it.
    private const int BlockDeviation = 99;
    private const int BlockBytes = 8 << 10;

    // rocksdb/table.h, BlockBasedTableOptions::kTwoLevelIndexSearch. The index and the filter of a file are divided into blocks, too.
    // Otherwise each is one block, and once they do not fit into the cache a read of one small record reads hundreds of KiB of them.
    private const int TwoLevels = 2;
    private const int IndexBlockBytes = 4 << 10;

    // rocksdb/options.h, uncache_aggressiveness. By default the blocks of a deleted file stay in the cache until it is full, so that even a
    // store with a few keys fills all of it in the end. With this value, RocksDB evicts them together with their file.
    private const uint UncacheAlways = 10_000;

    private readonly nint _cache;
    private readonly nint _buffers;
    private readonly nint _table;

    public Tuning(RocksDbStoreOptions options, int shards, bool mayCreate)
    {
        NativeHeap.GiveBackLargeBlocks();
        AcceptsDamagedLogs = options.AcceptDamagedLog;
        BetweenTrimSteps = options.BetweenTrimSteps;
        RecordBytesOfShard = options.RecordCacheBytes / shards;
        var bufferBytes = (nuint)Math.Min(options.WriteBufferBytes, options.BlockCacheBytes / 4);
        LogBytesMin = Math.Min((64 << 20) / shards, 4 * (long)bufferBytes);
        _cache = CreateCache(options.BlockCacheBytes);
        _buffers = Native.rocksdb_write_buffer_manager_create_with_cache(
            (nuint)Math.Max(options.BlockCacheBytes / 2, (long)bufferBytes),
            _cache,
            allowStall: 0
        );

        _table = Native.rocksdb_block_based_options_create();
        Native.rocksdb_block_based_options_set_block_cache(_table, _cache);
        Native.rocksdb_block_based_options_set_cache_index_and_filter_blocks(_table, 1);
        Native.rocksdb_block_based_options_set_pin_l0_filter_and_index_blocks_in_cache(_table, 1);
        Native.rocksdb_block_based_options_set_index_type(_table, TwoLevels);
        Native.rocksdb_block_based_options_set_partition_filters(_table, 1);
        Native.rocksdb_block_based_options_set_metadata_block_size(_table, IndexBlockBytes);
        Native.rocksdb_block_based_options_set_pin_top_level_index_and_filter(_table, 1);
        Native.rocksdb_block_based_options_set_block_size(_table, BlockBytes);
        Native.rocksdb_block_based_options_set_block_size_deviation(_table, BlockDeviation);
        Native.rocksdb_block_based_options_set_filter_policy(_table, Native.rocksdb_filterpolicy_create_bloom_full(10));

        Database = Native.rocksdb_options_create();
        Native.rocksdb_options_set_create_if_missing(Database, mayCreate ? (byte)1 : (byte)0);
        Native.rocksdb_options_set_block_based_table_factory(Database, _table);
        Native.rocksdb_options_set_write_buffer_manager(Database, _buffers);
        Native.rocksdb_options_set_write_buffer_size(Database, bufferBytes);
        Native.rocksdb_options_set_max_write_buffer_number(Database, 3);
        Native.rocksdb_options_set_allow_concurrent_memtable_write(Database, 0); // threads seldom write at the same time, and then take turns
        Native.rocksdb_options_set_compression(Database, CompressionLz4);
        Native.rocksdb_options_set_level_compaction_dynamic_level_bytes(Database, 1);
        Native.rocksdb_options_add_compact_on_deletion_collector_factory(Database, DeletionWindow, DeletionWindow / 2);
        Native.rocksdb_options_set_memtable_op_scan_flush_trigger(Database, DeletionWindow);
        Native.rocksdb_options_set_uncache_aggressiveness(Database, UncacheAlways);
        Native.rocksdb_options_set_max_open_files(Database, RocksDbStoreOptions.OpenFilesMax / shards);
        Native.rocksdb_options_set_max_file_opening_threads(Database, 2);
        Native.rocksdb_options_set_max_background_jobs(Database, 2);
        Native.rocksdb_options_set_bytes_per_sync(Database, 1 << 20);
        Native.rocksdb_options_set_wal_recovery_mode(Database, PointInTime);
        Native.rocksdb_options_set_track_and_verify_wals_in_manifest(Database, options.AcceptDamagedLog ? (byte)0 : (byte)1); // a cut log is shorter than listed
        Native.rocksdb_options_set_avoid_flush_during_shutdown(Database, 1);
        Native.rocksdb_options_set_stats_dump_period_sec(Database, 0);
        Native.rocksdb_options_set_stats_persist_period_sec(Database, 0);
        Native.rocksdb_options_set_info_log_level(Database, LogErrorsOnly);
        Native.rocksdb_options_set_max_log_file_size(Database, 1 << 20);
        Native.rocksdb_options_set_keep_log_file_num(Database, 2);

        Read = Native.rocksdb_readoptions_create();
        ReadMemory = Native.rocksdb_readoptions_create();
        Native.rocksdb_readoptions_set_read_tier(ReadMemory, BlockCacheTier);
        Write = Native.rocksdb_writeoptions_create();
        Native.rocksdb_writeoptions_disable_WAL(Write, 1);
    }

    /// <summary>True if a database is to be opened even though its log is damaged before its end.</summary>
    public bool AcceptsDamagedLogs { get; }

    /// <inheritdoc cref="RocksDbStoreOptions.BetweenTrimSteps"/>
    public Action? BetweenTrimSteps { get; }

    /// <summary>The memory for the records that a shard keeps at hand, in bytes.</summary>
    public long RecordBytesOfShard { get; }

    /// <summary>The lock of the one shard that merges all its files to make room.</summary>
    public Lock Reclaiming { get; } = new();

    /// <summary>The options for opening a database.</summary>
    public nint Database { get; }

    /// <summary>The options of reads that may use the disk.</summary>
    public nint Read { get; }

    /// <summary>The options of reads that fail with <see cref="NativeErrorKind.Incomplete"/> rather than use the disk.</summary>
    public nint ReadMemory { get; }

    /// <summary>Creates the options of reads from a snapshot, on request from memory alone. The caller destroys them.</summary>
    public static nint CreateReadOptions(nint snapshot, bool isInMemory)
    {
        var options = Native.rocksdb_readoptions_create();
        Native.rocksdb_readoptions_set_snapshot(options, snapshot);
        if (isInMemory)
        {
            Native.rocksdb_readoptions_set_read_tier(options, BlockCacheTier);
        }

        return options;
    }

    /// <summary>The options of writes, which the log has already.</summary>
    public nint Write { get; }

    /// <summary>The length from which on a file of the log may count as full.</summary>
    public long LogBytesMin { get; }

    public void Dispose()
    {
        Native.rocksdb_writeoptions_destroy(Write);
        Native.rocksdb_readoptions_destroy(ReadMemory);
        Native.rocksdb_readoptions_destroy(Read);
        Native.rocksdb_options_destroy(Database);
        Native.rocksdb_block_based_options_destroy(_table);
        Native.rocksdb_write_buffer_manager_destroy(_buffers);
        Native.rocksdb_cache_destroy(_cache);
    }

    // By default RocksDB divides the cache into parts of about half a MiB. The filter of one large file fills such a part and keeps being
    // evicted, which was seen as reads of hot keys that went to the disk.
    private static nint CreateCache(long bytes)
    {
        var options = Native.rocksdb_lru_cache_options_create();
        Native.rocksdb_lru_cache_options_set_capacity(options, (nuint)bytes);
        Native.rocksdb_lru_cache_options_set_num_shard_bits(
            options,
            bytes >= 1L << 30 ? 4
                : bytes >= 64 << 20 ? 2
                : 0
        );
        var cache = Native.rocksdb_cache_create_lru_opts(options);
        Native.rocksdb_lru_cache_options_destroy(options);
        return cache;
    }
}
