namespace Toystore.Server.Resp;

/// <summary>
/// Moves clients away from a node that cannot write. Most of them look for a master only when they connect, so their connections are
/// closed, as a Redis Sentinel closes those of a master that it demotes. Clients that have chosen this node stay, and can still read.
/// </summary>
internal sealed class ClientFailover(Connections connections, ServerRole role, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan HandshakeTime = TimeSpan.FromSeconds(1); // in which a new connection may ask for the role

    // Other Sentinels may send a client back until they have noticed too. One that connects later wants this very node.
    private static readonly TimeSpan EvictionPeriod = TimeSpan.FromSeconds(10);

    private readonly Lock _lock = new(); // guards _isWatching
    private bool _isWatching;

    /// <summary>Starts to watch the node's health, until the last connection has ended. To be called for each new connection.</summary>
    public void Watch()
    {
        lock (_lock)
        {
            if (_isWatching)
            {
                return;
            }

            _isWatching = true;
        }

        _ = WatchAsync();
    }

    private async Task WatchAsync()
    {
        long? failedAt = null;
        do
        {
            await Task.Delay(Interval, time);
            failedAt = role.WriteProblem is null ? null : failedAt ?? time.GetTimestamp();
            Disconnect(role.IsMaster, isEvicting: failedAt is { } since && time.GetElapsedTime(since) < EvictionPeriod);
        } while (KeepWatching());
    }

    private void Disconnect(bool isMaster, bool isEvicting)
    {
        var moved = new HashSet<(string Host, string Name)>();
        connections.ForEach(session =>
        {
            if (!session.IsClosed && MustReconnect(session, isMaster, isEvicting))
            {
                moved.Add((session.Host, session.Name));
                session.Close();
            }
        });
        if (isMaster || moved.Count == 0)
        {
            return;
        }

        // StackExchange.Redis subscribes on a second connection of the same name, which does not ask for the role.
        connections.ForEach(session =>
        {
            if (!session.IsClosed && session.Name.Length > 0 && moved.Contains((session.Host, session.Name)))
            {
                session.CloseIfListening();
            }
        });
    }

    private bool MustReconnect(RespSession session, bool isMaster, bool isEvicting) =>
        session.ReportedRole switch
        {
            ReportedRole.Replica => isMaster,
            ReportedRole.Master when !isMaster => true,
            _ => isEvicting && time.GetElapsedTime(session.Began) > HandshakeTime && role.Nodes.IsReferred(session),
        };

    private bool KeepWatching()
    {
        lock (_lock)
        {
            _isWatching = connections.Count > 0;
            return _isWatching;
        }
    }
}

/// <summary>The value that <see cref="ServerRole.IsMaster"/> had when a client asked for this node's role.</summary>
internal enum ReportedRole
{
    /// <summary>The client has not asked.</summary>
    None,

    /// <summary>A master.</summary>
    Master,

    /// <summary>A replica.</summary>
    Replica,
}
