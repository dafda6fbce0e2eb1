using Toystore.Core;
using Toystore.Core.Agreement;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;

namespace Toystore.Node.Changes;

// The search for a topology, while this node has none to use.
internal sealed partial class TopologyAgreement
{
    private const int AskedAtDoor = 16;

    private Task _underway = Task.CompletedTask;
    private int _tries;
    private volatile bool _lacksAcceptors; // in the last attempt to read the register

    /// <summary>True if this node has a new or older disk, and is as good as down until more acceptors answer.</summary>
    public bool HasLostDisk => _lacksAcceptors && Acceptor.MustRead;

    // Returns the pause before the next try.
    private async Task<TimeSpan> FindAsync()
    {
        var words = await _calls.WordsAsync(AskedNow(), tells: false, Stopping);
        if (
            words.Where(word => IsNews(word.Value.Newest)).OrderByDescending(word => word.Value.Newest.Number).FirstOrDefault() is
            { Key: var ahead, Value.Newest.Number: > 0 }
        )
        {
            await FetchAsync(ahead);
        }

        if (_current is null && _seeds is not null && !await HoldsIdAsync())
        {
            return _timing.BetweenTries * 5;
        }

        if (_current is null)
        {
            return _seeds is { } seeds ? Found(seeds, words) : AwaitCluster(words);
        }

        if (!IsIn(_current.Edition.Topology))
        {
            return await EnterAsync(words);
        }

        if (!await HoldsIdAsync())
        {
            return _timing.BetweenTries * 5;
        }

        if (!Acceptor.MustRead)
        {
            return TimeSpan.Zero;
        }

        if (IsUndecidable(_current, words))
        {
            _logger.ReadsWithoutRegister(_current.Decree.Epoch);
            return await Acceptor.TrustAsync() ? TimeSpan.Zero : _timing.BetweenTries;
        }

        _lacksAcceptors = LacksAcceptors(_current.Decree, words);
        if (_underway.IsCompleted)
        {
            _underway = ReadAsync();
        }

        Say(
            $"This disk of {_setup.Self} is not the one that the cluster knows. The node must hear from a majority of {Names(_current.Decree)} first: start them, or check the network."
        );
        return _timing.BetweenTries * (1 + (_current.Edition.Topology.Members.Length / 8));
    }

    // A node whose disk has forgotten something asks all members, since any of them may know more. A node that is no member, or has left,
    // needs only one that answers.
    private NodeId[] AskedNow()
    {
        if (_current is not { Edition.Topology: var topology })
        {
            return MembersOf(_setup.Topology);
        }

        var members = MembersOf(topology);
        if (!IsIn(topology) && members.Length > AskedAtDoor)
        {
            Shuffle(members);
            return members[..AskedAtDoor];
        }

        return members;
    }

    private TimeSpan Found(SeedList list, Dictionary<NodeId, RegisterWord> words)
    {
        if (!Acceptor.Founds)
        {
            Say(
                $"This disk of {_setup.Self} is not its first, and has no topology: {Away(words)}. The node gets the topology as soon as another member answers.{(list.Nodes.Length == 1 ? " If it is the only member, restore its directory from a copy." : "")}"
            );
            return _timing.BetweenTries;
        }

        var seeds = list.Nodes.ToArray();
        var there = seeds.Where(seed => seed == _setup.Self || (words.TryGetValue(seed, out var word) && word.Disk != default)).ToArray();
        if (there.Length < Instance.Majority(seeds.Length))
        {
            _tries = 0;
            Say($"The cluster is not founded: a majority of its {seeds.Length} members must run. {Away(words)}.");
            return _timing.BetweenTries;
        }

        // One region may have most seeds. If it lost its disks while it was cut off, it would found a second cluster.
        var topology = _setup.Topology;
        if (
            topology.Regions.All.Count > 1
            && there.Where(seed => words.GetValueOrDefault(seed).Newest == default).DistinctBy(topology.RegionOf).Count() < 2
        )
        {
            _tries = 0;
            Say($"The cluster is not founded: members of two regions must run. {Away(words)}.");
            return _timing.BetweenTries;
        }

        // One founder is enough; the other seeds step in if it does not found the cluster.
        _tries++;
        var before = Array.IndexOf(there, _setup.Self) + (there.Length == seeds.Length ? 0 : 1);
        if (_underway.IsCompleted && _tries > before * _timing.TriesForAll)
        {
            _tries = 0;
            _underway = FoundAsync(list, words);
        }

        return before == 0 ? _timing.BetweenTries / 4 : _timing.BetweenTries;
    }

    private async Task FoundAsync(SeedList seeds, Dictionary<NodeId, RegisterWord> words)
    {
        try
        {
            await _run.RunAsync(() => Task.FromResult(new Amendment(_setup.Self, seeds, First, Chance())), Stopping);
        }
        catch (OperationCanceledException)
        {
            // the node stops
        }

        Decree First(IReadOnlyList<AcceptorName> promised)
        {
            var topology = _setup.Topology;
            var disks = DisksIn(words);
            foreach (var (node, disk) in promised)
            {
                disks[node] = disk;
            }

            var edition = Edition.First(
                topology,
                _setup.Self,
                _time.GetUtcNow(),
                $"The cluster was founded by {string.Join(", ", seeds.Nodes.ToArray())}.",
                _setup.LevelToFound
            );
            if (edition.Topology.Level.Number == ClusterLevel.Newest && _setup.SettingsToFound != default)
            {
                edition = edition with { Topology = edition.Topology.With(_setup.SettingsToFound) };
            }

            // The edition keeps the fingerprint of the options, whose owners stay mixed in every release.
            if (!_setup.FoundsMixed)
            {
                edition = edition with { Topology = edition.Topology.LaidOut() };
            }

            return Decree.First(seeds, topology.Epoch.Lineage, ChooseAcceptors([], topology, disks), edition.Encode());
        }
    }

    private async Task ReadAsync()
    {
        try
        {
            var what = $"{_setup.Self} goes on with disk {Acceptor.Name.Disk}.";
            var done = await AmendAsync(
                what,
                edition => edition.Tells(_setup.Self, what) ? TopologyVerdict.Settled.Instance : new TopologyVerdict.Next(edition.Topology),
                Stopping
            );
            if (done is AmendmentNext.Done && await Acceptor.TrustAsync())
            {
                Wakeup.Set();
            }
        }
        catch (OperationCanceledException)
        {
            // the node stops
        }
    }

    // True if all other members have reported their newest decree, and too few acceptors are left to decide on another one: see the remarks
    // of the class.
    private bool IsUndecidable(Current known, Dictionary<NodeId, RegisterWord> words) =>
        LacksAcceptors(known.Decree, words)
        && OthersIn(known.Edition.Topology)
            .All(member => words.TryGetValue(member, out var word) && word.Disk != default && !IsNews(word.Newest));

    private bool LacksAcceptors(Decree decree, Dictionary<NodeId, RegisterWord> words) =>
        AcceptorsLeft(decree, words).Count() < Instance.Majority(decree.Acceptors.Length);

    // The acceptors that answer, and still have the disk that the decree names.
    private IEnumerable<NodeId> AcceptorsLeft(Decree decree, Dictionary<NodeId, RegisterWord> words) =>
        decree
            .Acceptors.ToArray()
            .Where(name => name == Acceptor.Name || (words.TryGetValue(name.Node, out var word) && word.Disk == name.Disk))
            .Select(name => name.Node);

    private string Away(Dictionary<NodeId, RegisterWord> words)
    {
        var away = OthersIn(_setup.Topology).Where(seed => !words.ContainsKey(seed)).ToArray();
        return away.Length == 0
            ? "no other member has it"
            : $"{string.Join(", ", away)} cannot be reached{(_network.Peers.Health(away[0]).Problem is { } why ? $" ({why.TrimEnd('.')})" : "")}";
    }

    private static string Names(Decree decree) => string.Join(", ", decree.Acceptors.ToArray().Select(name => name.Node));

    private NodeId[] OthersIn(Topology topology) => Array.FindAll(MembersOf(topology), member => member != _setup.Self);

    private static NodeId[] MembersOf(Topology topology) => Array.ConvertAll(topology.Members.ToArray(), member => member.Id);
}
