namespace Toystore.Storage.Rocks;

/// <summary>The reason why a shard takes no writes: the outcome of writes in the meantime, and a sentence for people.</summary>
internal sealed record ShardTrouble(StoreWrite Outcome, string Sentence)
{
    /// <summary>Returns the effect of an error on the writes after it.</summary>
    public static ShardTrouble From(NativeError error, string directory) =>
        error.Kind switch
        {
            NativeErrorKind.NoSpace => new ShardTrouble(
                StoreWrite.Full,
                $"The disk of {directory} is full: free some space, and writes resume automatically. ({error.Message})"
            ),

            // Opening the log again may bring up the failed write after a reader has seen that it is not there. So that is left to the next
            // process.
            NativeErrorKind.ReadOnly when !error.WroteNothing => new ShardTrouble(
                StoreWrite.Failed,
                $"The file system of {directory} became read-only in the middle of a write: mount it writable, then restart the node. ({error.Message})"
            ),
            NativeErrorKind.ReadOnly => new ShardTrouble(
                StoreWrite.ReadOnly,
                $"The file system of {directory} is mounted read-only: mount it writable, and writes resume automatically. ({error.Message})"
            ),
            NativeErrorKind.Corrupt or NativeErrorKind.Missing => new ShardTrouble(
                StoreWrite.Failed,
                $"Files in {directory} are damaged; reads continue where possible. {Layout.Advice(Path.GetDirectoryName(directory)!)} ({error.Message})"
            ),
            _ => new ShardTrouble(
                StoreWrite.Failed,
                $"The disk of {directory} failed; reads continue where possible. Check the disk, then restart the node. ({error.Message})"
            ),
        };
}
