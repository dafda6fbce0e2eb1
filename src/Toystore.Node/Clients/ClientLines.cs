using System.Runtime.InteropServices;
using Toystore.Core.Logs;
using Toystore.Node.Cluster;
using Toystore.Node.Running;

namespace Toystore.Node.Clients;

/// <summary>Puts each client's operations into lines, which keep their order. Not thread-safe.</summary>
/// <remarks>
/// A client has one line for each home of its slots, so under <c>order all</c> it has one. The lines of set logs share no slot, and run
/// side by side. The main log's line may have any slot, so it runs alone: an operation waits here until the lines of the other kind have
/// ended. It also waits for the lines of an earlier topology, in which its slot may have had another home.
/// </remarks>
internal sealed class ClientLines(CurrentCluster cluster)
{
    private readonly Dictionary<ClientState, ClientLine> _ofMain = [];
    private readonly Dictionary<ClientState, Spread> _spread = []; // of the clients with lines of set logs, or with operations that wait

    /// <summary>Adds an operation. Returns its line if that is new, and has to be started; otherwise null.</summary>
    public ClientLine? Add(WaitingOperation waiting)
    {
        if (waiting.Operation.Client is not { } client)
        {
            return new ClientLine(client: null, LogId.Main) { Waiting = { waiting } };
        }

        var now = cluster.Now;
        var home = LogClients.HomeOf(waiting.Operation, now);
        var spread = _spread.Count > 0 ? _spread.GetValueOrDefault(client) : null;
        if (home.IsMain && spread is null)
        {
            return Join(ref CollectionsMarshal.GetValueRefOrAddDefault(_ofMain, client, out _), home, waiting);
        }

        spread ??= _spread[client] = new Spread(now);
        if (home.IsMain || spread.Held.Count > 0 || spread.Under != now || _ofMain.ContainsKey(client))
        {
            spread.Held.Add(waiting);
            return null;
        }

        return Join(ref CollectionsMarshal.GetValueRefOrAddDefault(spread.Lines, home, out _), home, waiting);
    }

    /// <summary>Ends a line that has no operations left. Returns the new lines of those that have waited for it; null for none.</summary>
    public List<ClientLine>? End(ClientLine line)
    {
        if (line.Client is not { } client)
        {
            return null;
        }

        var spread = _spread.Count > 0 ? _spread.GetValueOrDefault(client) : null;
        _ = line.Home.IsMain ? _ofMain.Remove(client) : spread!.Lines.Remove(line.Home);
        if (spread is not { Lines.Count: 0 })
        {
            return null;
        }

        _spread.Remove(client);
        var begun = spread.Held.Select(Add).OfType<ClientLine>().ToList();
        begun.ForEach(next => next.AnsweredAt = line.AnsweredAt);
        return begun;
    }

    private static ClientLine? Join(ref ClientLine? line, LogId home, WaitingOperation waiting)
    {
        var isNew = line is null;
        line ??= new ClientLine(waiting.Operation.Client, home);
        line.Waiting.Add(waiting);
        return isNew ? line : null;
    }

    private sealed class Spread(ClusterSnapshot under)
    {
        public ClusterSnapshot Under => under;

        public Dictionary<LogId, ClientLine?> Lines { get; } = [];

        public List<WaitingOperation> Held { get; } = [];
    }
}
