using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Changes;

/// <summary>Fetches a newer decree (a decided topology) from a node that is known to have one.</summary>
internal sealed class DecreeFetcher(
    NodeSetup setup,
    KnownTopology known,
    HostedAcceptor acceptor,
    RegisterCalls calls,
    TopologyWait wait,
    ILogger logger,
    CancellationToken stopping
)
{
    private int _fetching; // 1 while a fetch that HeardOf has begun is running
    private volatile Ahead? _nodeAhead; // the last node that was heard of during that fetch
    private ulong _loggedLineage; // the last foreign lineage, so that each is logged once

    /// <summary>
    /// Notes that another node has a decree of this epoch, and asks that node for it if it is later than this node's own.
    /// </summary>
    public void HeardOf(NodeId node, Epoch epoch)
    {
        if (epoch == default || epoch == known.Epoch)
        {
            return;
        }

        if (known.Newest is { } current && current.Decree.Epoch.Lineage != epoch.Lineage)
        {
            if (Interlocked.Exchange(ref _loggedLineage, epoch.Lineage) != epoch.Lineage)
            {
                logger.OtherLineage(node, epoch, current.Decree.Epoch);
            }
        }
        else if (known.IsNews(epoch))
        {
            if (Interlocked.CompareExchange(ref _fetching, 1, 0) == 0)
            {
                _ = FetchOnceAsync(node);
            }
            else
            {
                _nodeAhead = new Ahead(node, epoch);
            }
        }
    }

    /// <summary>Asks a node for its newest decree, and hands that to this node's acceptor.</summary>
    public async Task FetchAsync(NodeId node)
    {
        if (
            await calls.AskAsync(node, RegisterRequest.Ask.Instance, stopping) is RegisterReply.Known(_, { } decree)
            && await acceptor.AnswerAsync(new RegisterRequest.Learn(decree)) is RegisterReply.Refused { Reason: Refusal.OtherSeeds }
        )
        {
            var differences = known.EditionOf(decree) is { } edition ? OptionsDifference.Of(setup.Topology, edition.Topology) : [];
            wait.Say(
                $"{node} belongs to a cluster that was founded with different options from those of {setup.Self}. {string.Join(" ", differences)} Start it with the options that the others were founded with, or let it join: `toystore serve --join HOST:PORT`."
            );
        }
    }

    private async Task FetchOnceAsync(NodeId node)
    {
        await Task.Yield();
        try
        {
            await FetchAsync(node);

            // A node heard of meanwhile may have an even later decree, or the one that the first node did not give.
            var ahead = Interlocked.Exchange(ref _nodeAhead, null);
            while (ahead is not null && known.IsNews(ahead.Epoch))
            {
                await FetchAsync(ahead.Node);
                ahead = Interlocked.Exchange(ref _nodeAhead, null);
            }
        }
        finally
        {
            Volatile.Write(ref _fetching, 0);
        }
    }

    /// <summary>Another node, and the epoch of its decree.</summary>
    private sealed record Ahead(NodeId Node, Epoch Epoch);
}
