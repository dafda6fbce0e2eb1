namespace Toystore.Storage;

/// <summary>The limit for the writes that wait in a store.</summary>
internal class WriteCapacity(long bytesMax, int batchesMax)
{
    private long _bytes;
    private int _batches;

    /// <summary>
    /// Takes room for a batch; false if there is none. A batch larger than the whole limit is admitted if nothing else waits.
    /// </summary>
    public bool TryTake(long bytes)
    {
        var batches = Interlocked.Increment(ref _batches);
        var waiting = Interlocked.Add(ref _bytes, bytes);
        if (batches <= batchesMax && (waiting <= bytesMax || waiting == bytes))
        {
            return true;
        }

        GiveBack(bytes);
        return false;
    }

    /// <summary>Gives back the room of a batch.</summary>
    public void GiveBack(long bytes)
    {
        Interlocked.Decrement(ref _batches);
        Interlocked.Add(ref _bytes, -bytes);
    }
}
