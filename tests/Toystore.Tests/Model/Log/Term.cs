namespace Toystore.Tests.Model.Log;

/// <summary>The log as the leader of one term has it. A deposed leader goes on appending until a voter tells it.</summary>
/// <remarks>Indexes count from 0, so a length is also the next index. The entry that begins a term is null.</remarks>
internal sealed class Term<TEntry>(int number, int node, List<TEntry?> entries)
    where TEntry : class
{
    private readonly Queue<(int Round, Action Reply)> _waiting = new();

    public int Number => number;

    public int Node => node;

    /// <summary>All entries. A model may read only those from <see cref="First"/> on.</summary>
    public List<TEntry?> Entries => entries;

    /// <summary>The index of the first entry that is not cut.</summary>
    public int First { get; set; }

    /// <summary>The length of the prefix that this leader knows to be committed.</summary>
    public int Committed { get; set; }

    public bool IsOver { get; set; }

    /// <summary>The number of the last round of replication.</summary>
    public int Round { get; set; }

    /// <summary>The last round that each voter has acknowledged.</summary>
    public int[] Acknowledged { get; } = new int[Network.Size];

    /// <summary>True if an entry or a reply waits for the next round.</summary>
    public bool NeedsRound { get; set; } = true;

    public IEnumerable<TEntry?> Uncut => entries.Skip(First);

    public IEnumerable<TEntry?> UncutCommitted => entries.Take(Committed).Skip(First);

    public void Append(TEntry entry)
    {
        entries.Add(entry);
        NeedsRound = true;
    }

    /// <summary>Replies once all entries so far are committed, and a majority has confirmed the term since this call.</summary>
    public void Confirm(Action reply)
    {
        _waiting.Enqueue((Round + 1, reply));
        NeedsRound = true;
    }

    /// <summary>Drops the entries before an index, here and at each voter that hears of it.</summary>
    public void Cut(int index) => First = Math.Max(First, Math.Min(index, Committed));

    /// <summary>Notes that a majority has acknowledged a round, which had this many entries.</summary>
    public void Commit(int round, int length)
    {
        Committed = Math.Max(Committed, length);
        while (_waiting.TryPeek(out var next) && next.Round <= round)
        {
            _waiting.Dequeue().Reply();
        }
    }
}
