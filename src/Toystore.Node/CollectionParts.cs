using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Collections;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Publishing;
using Toystore.Node.Runtime;

namespace Toystore.Node;

/// <summary>The parts that run commands on collections, transactions and scripts, wired together.</summary>
internal sealed class CollectionParts
{
    public CollectionParts(NodeBasis basis, CopyParts copies, RequestParts requests, Publisher publisher)
    {
        var (parts, coordinator, seams) = (requests.Coordination, requests.Coordinator, basis.Seams);
        Cache = new CollectionCache(seams.CollectionCacheBytes);
        Local = new LocalElements(seams.Store, copies.Replica);
        Tidier = new CollectionTidier(parts, Local, Cache, copies.Floors, copies.Untidy, basis.Options.ScrubPause, () => Commands!);
        var leader = new LeaderParts(
            parts,
            coordinator,
            new KeyOpener(parts, coordinator, Cache, new CollectionLoader(parts, coordinator, Local, Cache), Tidier),
            Cache,
            Tidier,
            copies.Floors,
            new KeyspaceLimits((int)basis.Limits.ValueBytesMax, MemoryShares.OfProcess.Collections),
            new LongWork(seams.RunAside, seams.ThreadsAside, basis.Wheel)
        )
        {
            OpenBytesMax = seams.OpenBytesMax,
            Refused = (user, refusals) => seams.Access?.NoteRefusals(user, refusals),
            Publish = message =>
                _ = publisher
                    .PublishAsync(message.IsSharded ? ChannelKind.Shard : ChannelKind.Channel, message.Channel, message.Text)
                    .AsTask(),
        };
        requests.Router.Leader = Runner = new JobRunner(leader);
        Commands = new CommandRouter(parts, requests.Router, new JobRouter(parts, Runner));
        (Action<Key> ofElement, Action<Key> ofHead) = (Cache.NoteArrival, Tidier.Note);
        copies.Replica.CollectionChanged = key => (ElementKeys.Has(key.Span) ? ofElement : ofHead)(key);
    }

    /// <summary>The collections in this node's memory.</summary>
    public CollectionCache Cache { get; }

    /// <summary>This node's records of elements.</summary>
    public LocalElements Local { get; }

    public CollectionTidier Tidier { get; }

    /// <summary>Runs the jobs that are sent to this node.</summary>
    public JobRunner Runner { get; }

    /// <summary>Runs the commands of this node's clients.</summary>
    public CommandRouter Commands { get; }
}
