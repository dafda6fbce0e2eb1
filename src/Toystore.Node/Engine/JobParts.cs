using Toystore.Commands;
using Toystore.Node.Collections;
using Toystore.Node.Copies;
using Toystore.Node.Operators;
using Toystore.Node.Publishing;
using Toystore.Node.Requests;
using Toystore.Node.Rounds;
using Toystore.Node.Routing;
using Toystore.Node.Runtime;
using Toystore.Node.Voting;
using Toystore.Node.Watching;

namespace Toystore.Node;

/// <summary>The parts that run jobs and store collections, wired together.</summary>
internal sealed class JobParts
{
    private readonly ReplacedElements _replaced;

    public JobParts(
        NodeBasis basis,
        CopyParts copies,
        RequestParts requests,
        Publisher publisher,
        ChangeStreams streams,
        Func<bool> isReady
    )
    {
        var parts = requests.Coordination;
        var coordinator = requests.Coordinator;
        var seams = basis.Seams;
        Events = new LeaderEvents(seams.Log, seams.Time);
        Reloads = new CollectionReloads(seams.Log, seams.Time);
        Cache = new CollectionCache(seams.CollectionCacheBytes, seams.Heap, Reloads, seams.Time);
        Local = new LocalElements(seams.Store, copies.Replica, copies.Floors);
        _replaced = new ReplacedElements(parts, coordinator, Local, copies.Floors);
        Tidier = new CollectionTidier(parts, Local, Cache, _replaced, copies.Floors, copies.Untidy, basis.Options.ScrubPause, () =>
            Commands!
        );
        var leader = new LeaderParts(
            parts,
            coordinator,
            new KeyOpener(parts, coordinator, Cache, new CollectionLoader(parts, coordinator, Local, Cache), Tidier),
            Cache,
            Tidier,
            copies.Floors,
            new KeyspaceLimits((int)basis.Limits.ValueBytesMax, MemoryShares.OfProcess.Collections),
            new LongWork(seams.RunAside, new Turnstile(seams.ThreadsAside, basis.Wheel))
        )
        {
            LargeWrites = new Turnstile(
                seams.LargeWritesMax ?? (int)Math.Max(1, MemoryShares.OfProcess.Jobs / basis.Limits.ValueBytesMax),
                basis.Wheel
            ),
            Streams = streams,
            Packing = seams.Packing,
            Releases = new HoldReleases(parts),
            OpenBytesMax = seams.OpenBytesMax,
            Refused = (user, refusals) => seams.Access?.NoteRefusals(user, refusals),
            Lister = new KeyLister(parts, requests.Scanner, coordinator, requests.Counter),
            AskServerAsync = (user, request) =>
                seams.RedisServer()?.Invoke(user, request)
                ?? new(new Reply.Error("ERR The node that runs the script needs a Redis endpoint to answer commands about the server.")),
            AuditAsync = async (user, command) =>
                seams.Access?.Audit is not { } log
                || await log.KeepAsync(new AuditEntry(user ?? "?", "?", "script", command, "ordered"))
                || !log.IsStrict,
            Publisher = publisher,
        };
        Voting = new VotingParts(
            parts,
            coordinator,
            copies.Votes,
            copies.Known,
            new Voter(parts, copies.Votes, copies.Known, copies.Marks, copies.Floors.Loaded)
        )
        {
            Events = Events,
            Ahead = seams.BallotsAhead,
        };
        requests.Router.Leader = Leader = new Leader(leader, Voting);
        var reads = new PackedReads(new OpenBatches(requests.BatchAfter, seams.Time), parts.Counters);
        Commands = new CommandRouter(parts, requests.Router, new JobRouter(parts, Leader, seams.Log), reads)
        {
            Reader = coordinator.Reader,
        };
        VoteUpkeep = new VoteUpkeep(Voting, Commands.RecoverAsync);
        VoteRefill = new VoteRefill(Voting, isReady);
        copies.Replica.Applied += Follow;
        if (seams.Meter is { } meter)
        {
            Voting.Metrics.Publish(meter, () => Leader.Borrowed);
            Commands.PublishWaits(meter);
            Reloads.Publish(meter, Cache);
            new QueueMetrics(parts, new KeyLister(parts, requests.Scanner, coordinator, requests.Counter), Commands).Publish(meter);
        }
    }

    /// <summary>The parts that ballots and votes work with.</summary>
    public VotingParts Voting { get; }

    public VoteUpkeep VoteUpkeep { get; }

    public VoteRefill VoteRefill { get; }

    /// <summary>The collections in this node's memory.</summary>
    public CollectionCache Cache { get; }

    public CollectionReloads Reloads { get; }

    /// <summary>This node's records of elements.</summary>
    public LocalElements Local { get; }

    public CollectionTidier Tidier { get; }

    /// <summary>This node as the leader of slots.</summary>
    public Leader Leader { get; }

    /// <summary>Logs and counts changes of leadership.</summary>
    public LeaderEvents Events { get; }

    /// <summary>Runs the commands of this node's clients.</summary>
    public CommandRouter Commands { get; }

    private void Follow(in AppliedChange change)
    {
        if (change.HadHead || change.HasHead)
        {
            Leader.Wake(change.Key);
            if (change.HasSiblings || !(change.HasHead || change.WasWhollyPacked))
            {
                Tidier.Note(change.Key);
            }

            if (change is { ReplacedHeads: { } heads, IsOfSet: false, WasWhollyPacked: false, HasFailed: false })
            {
                _replaced.Note(change.Key, heads, change.Dot);
            }
        }
        else if (change.Origin is not (ChangeOrigin.Round or ChangeOrigin.Swept))
        {
            // The tombstone of an element counts too: memory may have that element although this node's disk has refused it.
            Cache.NoteArrival(change.Key);
        }
    }
}
