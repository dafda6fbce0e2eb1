namespace Toystore.Node.Requests;

/// <summary>A pool of objects for reads: one takes half a kilobyte, and lasts some microseconds.</summary>
internal sealed class ReadGatherings(CoordinationParts parts)
{
    private const int SpareMax = 256;

    // The pool is also its own lock.
    private readonly Stack<ReadGathering> _spare = new();

    /// <summary>Takes an object from the pool, or creates one.</summary>
    public ReadGathering Rent()
    {
        lock (_spare)
        {
            return _spare.TryPop(out var gathering) ? gathering : new ReadGathering(parts, this);
        }
    }

    /// <summary>Returns an object to the pool, after its last reference is released.</summary>
    public void Recycle(ReadGathering gathering)
    {
        lock (_spare)
        {
            if (_spare.Count < SpareMax)
            {
                _spare.Push(gathering);
            }
        }
    }
}
