namespace Toystore.Tests.Model.Log;

/// <summary>The replicated log that the models take as given. An election is one step; replication uses the network.</summary>
/// <remarks>
/// The leader's own disk gets its entries by a message too. So a leader that crashes may lose entries which are still on their way to
/// other voters, and which a later leader commits.
/// </remarks>
internal sealed class GivenLog<TEntry>
    where TEntry : class
{
    private const int Heartbeat = 10;

    private readonly Network _network;
    private readonly Action<Term<TEntry>> _elected;
    private readonly Replica[] _replicas = [.. Enumerable.Range(0, Network.Size).Select(static _ => new Replica())];
    private readonly int _patience;
    private int _terms;

    public GivenLog(Network network, Action<Term<TEntry>> elected, int[]? voters = null)
    {
        _network = network;
        _elected = elected;
        _patience = network.OneOf(25, 40, 100);
        Voters = voters ?? network.OneOf<int[]>([0, 1, 2, 3, 4], [0, 3, 4], [2, 3, 4]);
        network.Crashed += node => _replicas[node].Led?.IsOver = true;
        network.After(0, ElectAnybody);
        network.Every(5, () => ElectIfSilent(network.OneOf(Voters)));
    }

    public int[] Voters { get; }

    /// <summary>The term of the latest election.</summary>
    public Term<TEntry>? Latest { get; private set; }

    private int Majority => (Voters.Length / 2) + 1;

    /// <summary>Returns the node that this one last heard from as a leader.</summary>
    public int LeaderKnownTo(int node) => _replicas[node].Leader;

    public bool ReachesMajority(int node) => Voters.Count(voter => _network.Reaches(node, voter)) >= Majority;

    /// <summary>Returns the length of a voter's log, and of the prefix that it knows to be committed.</summary>
    public (int Length, int Committed) LengthsAt(int node) => (_replicas[node].Length, _replicas[node].Committed);

    /// <summary>Returns the uncut entries on a voter's disk, below an index.</summary>
    public IEnumerable<TEntry?> EntriesAt(int node, int end) => _replicas[node].Source?.Entries.Take(end).Skip(_replicas[node].First) ?? [];

    /// <summary>Causes one fault, often at the leader, or an election that nothing has called for.</summary>
    public void Disturb()
    {
        if (_network.In(15))
        {
            ElectAnybody();
            return;
        }

        _network.Disturb(Latest is not null && _network.In(40) ? Latest.Node : _network.Below(Network.Size));
    }

    public void ElectAnybody() => Elect(_network.OneOf(Voters));

    private void ElectIfSilent(int voter)
    {
        if (_network.Now - _replicas[voter].HeardAt > _patience)
        {
            Elect(voter);
        }
    }

    private void Elect(int candidate)
    {
        if (!ReachesMajority(candidate))
        {
            return;
        }

        var others = _network.Shuffled(Voters.Where(voter => voter != candidate && _network.Reaches(candidate, voter)));
        var majority = others.Take(Majority - 1).Append(candidate).Select(voter => _replicas[voter]).ToList();
        var best = majority.MaxBy(static voter => (voter.Source?.Number ?? 0, voter.Length))!;
        _terms++;
        foreach (var voter in majority)
        {
            voter.Promised = _terms;
            voter.HeardAt = _network.Now;
        }

        List<TEntry?> entries = [.. best.Source?.Entries.Take(best.Length) ?? [], null];
        Latest = new Term<TEntry>(_terms, candidate, entries) { First = best.First, Committed = best.Committed };
        _replicas[candidate].Led?.IsOver = true;
        _replicas[candidate].Led = Latest;
        _network.Say?.Invoke($"n{candidate} leads term {_terms} with entries {best.First} to {best.Length}");
        _elected(Latest);
        _network.Start(Replicate(Latest));
    }

    private IEnumerable<int> Replicate(Term<TEntry> term)
    {
        var sentAt = 0;
        while (!term.IsOver)
        {
            if (term.NeedsRound || _network.Now - sentAt >= Heartbeat)
            {
                sentAt = _network.Now;
                term.NeedsRound = false;
                term.Round++;
                var append = new Append(term, term.Round, term.Entries.Count, term.Committed, term.First);
                for (var node = 0; node < Network.Size; node++)
                {
                    Send(append, node);
                }
            }

            yield return 2;
        }
    }

    private void Send(Append append, int node) =>
        _network.Call<bool>(append.Term.Node, node, reply => reply(Accept(append, node)), isAccepted => Count(append, node, isAccepted));

    private bool Accept(Append append, int node)
    {
        var replica = _replicas[node];
        if (append.Term.Number < replica.Promised)
        {
            return false;
        }

        replica.Promised = append.Term.Number;
        replica.Leader = append.Term.Node;
        replica.HeardAt = _network.Now;
        if (Voters.Contains(node))
        {
            replica.Length = replica.Source == append.Term ? Math.Max(replica.Length, append.Length) : append.Length;
            replica.Source = append.Term;
            replica.Committed = Math.Max(replica.Committed, append.Committed);
            replica.First = Math.Max(replica.First, append.First);
        }

        return true;
    }

    private void Count(Append append, int node, bool isAccepted)
    {
        var term = append.Term;
        term.IsOver |= !isAccepted;
        if (term.IsOver || !Voters.Contains(node))
        {
            return;
        }

        term.Acknowledged[node] = Math.Max(term.Acknowledged[node], append.Round);
        if (term.Acknowledged.Count(round => round >= append.Round) >= Majority)
        {
            term.Commit(append.Round, append.Length);
        }
    }

    private sealed record Append(Term<TEntry> Term, int Round, int Length, int Committed, int First);

    // A node's log is a prefix of some leader's, so it is kept as that term and a length.
    private sealed class Replica
    {
        public Term<TEntry>? Source { get; set; }

        public int First { get; set; }

        public int Length { get; set; }

        public int Committed { get; set; }

        public int Promised { get; set; }

        public int Leader { get; set; }

        public int HeardAt { get; set; }

        public Term<TEntry>? Led { get; set; }
    }
}
