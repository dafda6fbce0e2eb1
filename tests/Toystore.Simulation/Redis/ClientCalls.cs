namespace Toystore.Simulation.Redis;

/// <summary>Counts the calls of a node's clients. While a call is the only one, whatever the node's metrics count is about it.</summary>
internal sealed class ClientCalls
{
    private long _begun;
    private int _open;

    /// <summary>Notes that a call begins. Returns its number if no other call is open, and otherwise null.</summary>
    public long? Begin()
    {
        _begun++;
        _open++;
        return _open == 1 ? _begun : null;
    }

    public void End() => _open--;

    /// <summary>True if no other call has been open since the one for which <see cref="Begin"/> returned a number.</summary>
    public bool WasAlone(long? call) => call == _begun;
}
