using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Node.Runtime;

namespace Toystore.Node.Changes;

/// <content>The loop: it searches for a topology while this node has none to use, and gossips afterwards.</content>
internal sealed partial class TopologyAgreement
{
    private const int AskedByOutsiderMax = 16;

    /// <summary>Looks for a topology, and then for newer ones. The network must pass its calls to <see cref="TryAnswer"/>.</summary>
    protected override async Task WorkAsync()
    {
        await Task.Yield();
        await Acceptor.LoadAsync(_loss?.Why, Stopping);
        _loaded.SetResult();
        await _founder.LoadAsync(Stopping);
        var isFirstStart = _known.Newest is null;
        if (!isFirstStart)
        {
            _options.WarnOfDifferences();
            await _removal.LookForRemovalAsync();
        }

        while (true)
        {
            var isReady = _known.Newest is not null && !Acceptor.MustRead && await _idCheck.HoldsIdAsync();
            if (isReady && !_wait.IsOver)
            {
                Begin(isFirstStart);
            }

            var pause = isReady ? await GossipAsync() : await FindTopologyAsync();
            await RestAsync(pause);
            Stopping.ThrowIfCancellationRequested();
        }
    }

    private void Begin(bool isFirstStart)
    {
        var topology = _known.Newest!.Edition.Topology;
        if (!topology.HasMember(Self))
        {
            _wait.Say(
                Departure
                    ?? $"{_setup.Self} is not a member of the cluster (topology {topology.Epoch}), and its data belongs to a former member. Give it an empty directory, and let it join with `toystore serve --join HOST:PORT`."
            );
            return;
        }

        if (isFirstStart && !_setup.Joins)
        {
            _options.WarnOfDifferences();
            _options.WarnOfInitialSettings(topology);
        }

        _wait.End(topology);
    }

    private async ValueTask RestAsync(TimeSpan pause)
    {
        if (pause > TimeSpan.Zero)
        {
            using var timer = _time.CreateTimer(static wake => ((Signal)wake!).Set(), Wakeup, pause, Timeout.InfiniteTimeSpan);
            await Wakeup.WaitAsync();
        }
    }

    // Returns the pause before the next try.
    private async Task<TimeSpan> FindTopologyAsync()
    {
        var words = await _calls.WordsAsync(MembersToAsk(), tells: false, Stopping);
        if (
            words.Where(word => _known.IsNews(word.Value.Newest)).OrderByDescending(word => word.Value.Newest.Number).FirstOrDefault() is
            { Key: var ahead, Value.Newest.Number: > 0 }
        )
        {
            await _fetcher.FetchAsync(ahead);
        }

        if (_known.Newest is null && _seeds is not null && !await _idCheck.HoldsIdAsync())
        {
            return _timing.BetweenTries * 5;
        }

        if (_known.Newest is null)
        {
            return _seeds is { } seeds ? _founding.Advance(seeds, words) : _entry.AwaitCluster(words);
        }

        if (!_known.Newest.Edition.Topology.HasMember(Self))
        {
            return await _entry.EnterAsync(words);
        }

        if (!await _idCheck.HoldsIdAsync())
        {
            return _timing.BetweenTries * 5;
        }

        if (!Acceptor.MustRead)
        {
            return TimeSpan.Zero;
        }

        if (_reading.IsUndecidable(_known.Newest, words))
        {
            _logger.ReadsWithoutRegister(_known.Newest.Decree.Epoch);
            return await Acceptor.TrustAsync() ? TimeSpan.Zero : _timing.BetweenTries;
        }

        return _reading.Advance(words);
    }

    // A node whose disk has forgotten something asks all members, since any of them may know more. A node that is no member, or has left,
    // needs only one that answers.
    private NodeId[] MembersToAsk()
    {
        if (_known.Newest is not { Edition.Topology: var topology })
        {
            return _setup.Topology.MemberIds();
        }

        var members = topology.MemberIds();
        if (!topology.HasMember(Self) && members.Length > AskedByOutsiderMax)
        {
            _random.Shuffle(members);
            return members[..AskedByOutsiderMax];
        }

        return members;
    }

    // Returns the pause before the next gossip.
    private async Task<TimeSpan> GossipAsync()
    {
        var decree = _known.Newest!.Decree;
        var edition = _known.Newest.Edition;
        var others = edition.Topology.MemberIdsExcept(Self);
        if (others.Length > 0)
        {
            var other = others[_random.Below(others.Length)];
            if (await _calls.WordAsync(other, tells: true, Stopping) is { } word)
            {
                HeardOf(other, word.Newest);
                await _removal.LearnForcedRemovalAsync(other, word);

                // The question has named this decree, so a node that is behind normally fetches it. If that node is still behind after two
                // gossip intervals, push the decree: the node may be looking for this one at an old address, or know only members that are
                // gone.
                if (
                    (word.Newest == default || KnownTopology.IsEarlier(word.Newest, decree.Epoch))
                    && _time.GetElapsedTime(_known.LearnedAt) > _timing.BetweenGossips * 2
                )
                {
                    await _calls.AskAsync(other, new RegisterRequest.Learn(decree), Stopping);
                }
            }
        }

        await _options.AdoptAsync();
        await _claim.ClaimAsync();
        return _timing.BetweenGossips * (0.5 + (_random.Below(1024) / 2048.0));
    }
}
