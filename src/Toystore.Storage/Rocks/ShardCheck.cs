namespace Toystore.Storage.Rocks;

/// <summary>
/// Checks the files of a shard before RocksDB opens them. RocksDB takes some damage for the end of a log, and hangs on some other.
/// </summary>
internal static class ShardCheck
{
    /// <summary>
    /// Returns the error because of which a shard must not be opened; <c>default</c> if there is none. If damaged logs are accepted, they
    /// are cut before the damage instead.
    /// </summary>
    public static NativeError Run(string directory, Tuning tuning)
    {
        try
        {
            if (!tuning.AcceptsDamagedLogs && LogMarker.IsLogMissing(directory))
            {
                return new NativeError(
                    NativeErrorKind.Missing,
                    "The files *.log had the newest writes, and were deleted. Keep log cleaners out of this directory."
                );
            }

            return FindDamage(directory, tuning) is { } damage ? new NativeError(NativeErrorKind.Corrupt, damage.ToString()) : default;
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            return NativeError.Of(problem.Message, directory); // the directory could not be listed, or a log not be cut
        }
    }

    private static LogDamage? FindDamage(string directory, Tuning tuning)
    {
        if (LogCheck.FindInManifest(directory) is { } damage)
        {
            return damage;
        }

        while (LogCheck.FindInLogs(directory, allowsGaps: tuning.AcceptsDamagedLogs) is { } cut)
        {
            if (!tuning.AcceptsDamagedLogs)
            {
                // RocksDB deletes logs whose records are all in sorted files, but after a power cut some may be there again, in any state.
                // Damage in those does not matter.
                return LogCheck.FindInLogs(directory, OldestLog(directory, tuning));
            }

            Layout.RequireUnused(directory);
            cut.Cut();
        }

        return null;
    }

    private static unsafe ulong OldestLog(string directory, Tuning tuning)
    {
        var options = Native.rocksdb_options_create_copy(tuning.Database);
        Native.rocksdb_options_set_wal_dir(options, Path.GetDirectoryName(directory)!); // which has none: they must not be read
        Native.rocksdb_options_set_track_and_verify_wals_in_manifest(options, 0);
        byte* text = null;
        ulong oldest = 0;
        var db = Native.rocksdb_open_for_read_only(options, directory, 0, &text);
        _ = NativeError.Take(text);
        if (db != 0)
        {
            _ = Native.rocksdb_property_int(db, "rocksdb.min-log-number-to-keep", &oldest);
            Native.rocksdb_close(db);
        }

        Native.rocksdb_options_destroy(options);
        return oldest;
    }
}
