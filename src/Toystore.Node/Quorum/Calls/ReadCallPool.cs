namespace Toystore.Node.Quorum;

/// <summary>A pool of objects for reads: one takes half a kilobyte, and lasts some microseconds.</summary>
internal sealed class ReadCallPool(QuorumReadCallServices quorumReadCallServices)
{
    private const int SpareMax = 256;

    // The pool is also its own lock.
    private readonly Stack<QuorumReadCall> _spare = new();

    /// <summary>Takes an object from the pool, or creates one.</summary>
    public QuorumReadCall Rent()
    {
        lock (_spare)
        {
            return _spare.TryPop(out var quorumCall) ? quorumCall : new QuorumReadCall(quorumReadCallServices, this);
        }
    }

    /// <summary>Returns an object to the pool, after its last reference is released.</summary>
    public void Recycle(QuorumReadCall quorumCall)
    {
        lock (_spare)
        {
            if (_spare.Count < SpareMax)
            {
                _spare.Push(quorumCall);
            }
        }
    }
}
