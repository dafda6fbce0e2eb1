namespace Toystore.Node.Cluster;

/// <summary>
/// The addresses of the Redis clients that a Sentinel has sent to this node. Nothing on a connection shows that it came through a
/// Sentinel, so the Sentinel tells the node. Safe to call from any thread.
/// </summary>
internal sealed class SentinelClients
{
    /// <summary>The number of recent addresses that are certain to be remembered. At most twice as many are.</summary>
    public const int Capacity = 32_768;

    private readonly Lock _lock = new(); // guards both generations
    private Dictionary<string, string> _newer = [];
    private Dictionary<string, string> _older = [];

    /// <summary>Records a client's address, and the id of the member that it was told is the master.</summary>
    public void Add(string client, string master)
    {
        lock (_lock)
        {
            if (_newer.Count == Capacity)
            {
                _older = _newer;
                _newer = [];
            }

            _newer[client] = master;
        }
    }

    /// <summary>Returns the id of the master that a client was last given; null if no Sentinel has sent it here.</summary>
    public string? MasterOf(string client)
    {
        lock (_lock)
        {
            return _newer.GetValueOrDefault(client) ?? _older.GetValueOrDefault(client);
        }
    }
}
