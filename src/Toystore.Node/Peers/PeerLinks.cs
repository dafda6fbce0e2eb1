using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Peers;

/// <summary>
/// Calls the other nodes. Each node has up to two links: one for requests, and one for published messages and watches. A link connects at
/// its first call, and reconnects from then on.
/// </summary>
/// <param name="options">The identity of this node, and the bounds of its connections.</param>
/// <param name="directory">Returns the current directory; called for each connection.</param>
/// <param name="transport">Connects with the other nodes.</param>
/// <param name="time">The clock of deadlines and pauses.</param>
/// <param name="random">Spreads attempts to connect. Used only under a lock.</param>
/// <param name="logger">Logs connections made and lost.</param>
internal sealed class PeerLinks(
    PeerOptions options,
    Func<PeerDirectory> directory,
    IPeerTransport transport,
    TimeProvider time,
    Random random,
    ILogger logger
) : IPeers, IAsyncDisposable
{
    private readonly Lock _gate = new(); // guards the replacement of the links
    private Dictionary<(NodeId Node, PeerLane Lane), PeerLink> _links = [];
    private readonly List<Task> _dropped = []; // links that are ending
    private bool _disposed;

    /// <inheritdoc/>
    public ValueTask<PeerReply> CallAsync(
        NodeId to,
        Epoch epoch,
        PeerRequest request,
        Deadline deadline,
        CancellationToken cancellationToken
    )
    {
        if (cancellationToken.IsCancellationRequested)
        {
            return new(new PeerReply.Lost("Cancelled."));
        }

        var lane = request switch
        {
            PeerRequest.Publish or PeerRequest.Watch => PeerLane.Messages,
            PeerRequest.ToVoter => PeerLane.Log,
            _ => PeerLane.Data,
        };
        return Volatile.Read(ref _links).TryGetValue((to, lane), out var link) || TryAdd(to, lane, out link!)
            ? PeerSpans.CallAsync(link, epoch, request, deadline, cancellationToken)
            : new(
                new PeerReply.Unreachable(
                    _disposed ? "This node is stopping."
                    : to == options.Self ? $"{to} is this node."
                    : NoMember(to)
                )
            );
    }

    /// <inheritdoc/>
    public PeerHealth Health(NodeId node) =>
        Volatile.Read(ref _links).TryGetValue((node, PeerLane.Data), out var link) ? link.Health
        : directory().Members.ContainsKey(node) ? default
        : new PeerHealth(PeerState.Refusing, TimeSpan.Zero, 0, NoMember(node));

    /// <inheritdoc/>
    public PeerEvidence Evidence(NodeId node) =>
        Volatile.Read(ref _links).TryGetValue((node, PeerLane.Data), out var link) ? link.Evidence : default;

    /// <inheritdoc/>
    public void HeardFrom(NodeId node)
    {
        foreach (var lane in (ReadOnlySpan<PeerLane>)[PeerLane.Data, PeerLane.Messages, PeerLane.Log])
        {
            if (Volatile.Read(ref _links).TryGetValue((node, lane), out var link))
            {
                link.Retry();
            }
        }
    }

    /// <summary>
    /// Adopts the directory that has replaced <paramref name="before"/>. Links to nodes that are no longer members end, and connections in
    /// a version that is now too old are closed. A member with a new address is tried there at once if there is no connection.
    /// </summary>
    public void Follow(PeerDirectory before)
    {
        var now = directory();
        PeerLink[] links;
        lock (_gate)
        {
            var ordered = _links.OrderBy(each => each.Key).ToArray();
            links = Array.ConvertAll(ordered, static each => each.Value);
            if (links.Any(IsGone))
            {
                _links = ordered.Where(each => !IsGone(each.Value)).ToDictionary();
            }

            _dropped.RemoveAll(static link => link.IsCompleted);
        }

        foreach (var link in links.Where(IsGone))
        {
            var dropping = link.DropAsync(NoMember(link.Peer));
            lock (_gate)
            {
                _dropped.Add(dropping);
            }
        }

        foreach (var link in links.Where(_ => now.VersionMin > before.VersionMin))
        {
            link.Outdate(now.VersionMin);
        }

        foreach (var link in links.Where(HasMoved))
        {
            link.Retry();
        }

        bool IsGone(PeerLink link) => !now.Members.ContainsKey(link.Peer);

        bool HasMoved(PeerLink link) => !IsGone(link) && !now.Members[link.Peer].Equals(before.Members.GetValueOrDefault(link.Peer));
    }

    /// <summary>
    /// Ends every connection; requests that wait are answered with <see cref="PeerReply.Lost"/> or <see cref="PeerReply.Unreachable"/>.
    /// </summary>
    public async ValueTask DisposeAsync()
    {
        Dictionary<(NodeId, PeerLane), PeerLink> links;
        Task[] dropped;
        lock (_gate)
        {
            _disposed = true;
            links = _links;
            _links = [];
            dropped = [.. _dropped];
        }

        foreach (var link in links.Values)
        {
            await link.DisposeAsync();
        }

        await Task.WhenAll(dropped);
    }

    private string NoMember(NodeId node) => $"{node} is not a member of the cluster (topology {directory().Epoch}).";

    private bool TryAdd(NodeId node, PeerLane lane, out PeerLink link)
    {
        lock (_gate)
        {
            if (_links.TryGetValue((node, lane), out link!))
            {
                return true;
            }

            if (_disposed || node == options.Self || !directory().Members.ContainsKey(node))
            {
                return false;
            }

            link = new PeerLink(node, lane, options, directory, transport, time, new Random(random.Next()), logger);
            _links = new Dictionary<(NodeId Node, PeerLane Lane), PeerLink>(_links) { [(node, lane)] = link };
            return true;
        }
    }
}
