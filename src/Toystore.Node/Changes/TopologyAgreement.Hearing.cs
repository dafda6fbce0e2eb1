using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

// Decrees that other nodes have, and this node has not.
internal sealed partial class TopologyAgreement
{
    private int _fetching;
    private volatile Ahead? _ahead;
    private ulong _strange;

    /// <summary>
    /// Notes that another node has a decree of this epoch, and asks that node for it if it is later than this node's own.
    /// </summary>
    public void HeardOf(NodeId node, Epoch epoch)
    {
        if (epoch == default || epoch == Epoch)
        {
            return;
        }

        if (_current is { } current && current.Decree.Epoch.Lineage != epoch.Lineage)
        {
            if (Interlocked.Exchange(ref _strange, epoch.Lineage) != epoch.Lineage)
            {
                _logger.OtherLineage(node, epoch, current.Decree.Epoch);
            }
        }
        else if (IsNews(epoch))
        {
            if (Interlocked.CompareExchange(ref _fetching, 1, 0) == 0)
            {
                _ = FetchOnceAsync(node);
            }
            else
            {
                _ahead = new Ahead(node, epoch);
            }
        }
    }

    /// <summary>
    /// Asks all members for their newest decrees and their disks, and adds those of this node; members that do not answer soon are missing.
    /// Before there is a topology, asks the members in the options.
    /// </summary>
    public async Task<Dictionary<NodeId, RegisterWord>> HearAsync(CancellationToken cancellationToken)
    {
        var words = await _calls.WordsAsync(MembersOf(_current?.Edition.Topology ?? _setup.Topology), tells: false, cancellationToken);
        words[_setup.Self] = new RegisterWord(Epoch, Acceptor.Name.Disk, Options);
        return words;
    }

    private async Task FetchOnceAsync(NodeId node)
    {
        await Task.Yield();
        try
        {
            await FetchAsync(node);

            // A node heard of meanwhile may have an even later decree, or the one that the first node did not give.
            while (Interlocked.Exchange(ref _ahead, null) is { } ahead && IsNews(ahead.Epoch))
            {
                await FetchAsync(ahead.Node);
            }
        }
        finally
        {
            Volatile.Write(ref _fetching, 0);
        }
    }

    private async Task FetchAsync(NodeId node)
    {
        if (
            await _calls.AskAsync(node, RegisterRequest.Ask.Instance, Stopping) is RegisterReply.Known(_, { } decree)
            && await Acceptor.AnswerAsync(new RegisterRequest.Learn(decree)) is RegisterReply.Refused { Reason: Refusal.OtherSeeds }
        )
        {
            var differences = EditionOf(decree) is { } edition ? OptionsDifference.Of(_setup.Topology, edition.Topology) : [];
            Say(
                $"{node} belongs to a cluster that was founded with different options from those of {_setup.Self}. {string.Join(" ", differences)} Start it with the options that the others were founded with, or let it join: `toystore serve --join HOST:PORT`."
            );
        }
    }

    // Returns the pause before the next gossip.
    private async Task<TimeSpan> GossipAsync()
    {
        var decree = _current!.Decree;
        var edition = _current.Edition;
        var others = OthersIn(edition.Topology);
        if (others.Length > 0)
        {
            var other = others[_random.Below(others.Length)];
            if (await _calls.WordAsync(other, tells: true, Stopping) is { } word)
            {
                HeardOf(other, word.Newest);
                await LearnForcedRemovalAsync(other, word);

                // The question has told the other node of this decree, and the other node asks for it. The decree is handed over only to
                // nodes that cannot ask: they may look for this node at its old address, or know only members that have gone since.
                if (
                    (word.Newest == default || IsEarlier(word.Newest, decree.Epoch))
                    && _time.GetElapsedTime(_learned) > _timing.BetweenGossips * 2
                )
                {
                    await _calls.AskAsync(other, new RegisterRequest.Learn(decree), Stopping);
                }
            }
        }

        await PutOptionsInForceAsync();
        await ClaimAcceptorsAsync();
        return _timing.BetweenGossips * (0.5 + (_random.Below(1024) / 2048.0));
    }

    // Options that all members were started with come into force if they are new and move no data. The first member sees to it.
    private async Task PutOptionsInForceAsync()
    {
        var options = _setup.Topology;
        var edition = _current!.Edition;
        if (
            _setup.Joins
            || options.Fingerprint == edition.Options
            || !CanAdopt(options, edition.Topology)
            || RefusalBeforeRaise is not null
            || edition.Topology.Members[0].Id != _setup.Self
            || !_underway.IsCompleted
        )
        {
            return;
        }

        var words = await HearAsync(Stopping);
        if (
            MembersOf(edition.Topology)
                .All(member => words.TryGetValue(member, out var word) && (word.Options == options.Fingerprint || word.Options == 0))
        )
        {
            _underway = PutInForceAsync();
        }

        async Task PutInForceAsync()
        {
            try
            {
                var what =
                    $"Options that all members have. {string.Join(" ", OptionsDifference.Of(edition.Topology, edition.Topology.WithSettingsOf(options), "before", "now"))}";
                await ChangeAsync(
                    what,
                    newest =>
                        newest.Options == options.Fingerprint || !CanAdopt(options, newest.Topology)
                            ? TopologyVerdict.Settled.Instance
                            : new TopologyVerdict.Next(newest.Topology.WithSettingsOf(options)) { Options = options.Fingerprint },
                    Stopping
                );
            }
            catch (OperationCanceledException)
            {
                // the node stops
            }
        }
    }

    private static bool CanAdopt(Topology options, Topology inForce) =>
        PlacementComparison.AreAlike(options, inForce) && !options.Policies.ConflictsWith(inForce.Regions).Any();

    // True if the epoch is that of a later decree, as far as this node can tell.
    private bool IsNews(Epoch epoch) => epoch != default && (_current is not { } current || IsEarlier(current.Decree.Epoch, epoch));

    private static bool IsEarlier(Epoch one, Epoch other) => one.Lineage == other.Lineage && one.Number < other.Number;

    /// <summary>Another node, and the epoch of its decree.</summary>
    private sealed record Ahead(NodeId Node, Epoch Epoch);
}
