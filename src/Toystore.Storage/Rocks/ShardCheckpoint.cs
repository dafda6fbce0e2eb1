namespace Toystore.Storage.Rocks;

/// <summary>
/// Copies all shards into a directory that appears completely or not at all, because it is built under another name first.
/// </summary>
internal static unsafe class ShardCheckpoint
{
    /// <summary>
    /// Makes the copy. Blocks on the disk. The level is read after the shards are copied, so that it covers everything in them.
    /// </summary>
    /// <exception cref="StoreException">The copy failed; nothing of it is left.</exception>
    public static void Write(Shard[] shards, Func<int> level, string directory) => DurableFile.WriteCheckpoint(directory, partial =>
        {
            if (Directory.Exists(partial))
            {
                Directory.Delete(partial, recursive: true); // the remains of a crash
            }

            PrivateDirectory.Create(partial);
            for (var i = 0; i < shards.Length; i++)
            {
                var copy = Layout.ShardDirectory(partial, i);
                shards[i].WhileAllIsSaved(database => Write(database, copy));
            }

            Layout.Write(partial, level(), shards.Length, creating: false);
        });

    private static void Write(nint database, string directory)
    {
        byte* text = null;
        var checkpoint = Native.rocksdb_checkpoint_object_create(database, &text);
        if (text is null)
        {
            Native.rocksdb_checkpoint_create(checkpoint, directory, logSizeForFlush: 0, &text);
            Native.rocksdb_checkpoint_object_destroy(checkpoint);
        }

        if (text is not null)
        {
            throw new StoreException(NativeError.Take(text).Message ?? directory);
        }
    }
}
