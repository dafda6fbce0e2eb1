using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Simulation.Histories;
using Toystore.Storage;

namespace Toystore.Simulation.Oracles;

/// <summary>All oracles of a run, and the history that they judge by.</summary>
internal sealed class OracleSet
{
    // Longer than any request and its background work.
    private static readonly TimeSpan Rest = TimeSpan.FromSeconds(20);

    private readonly IClusterUnderTest _cluster;
    private readonly IReadOnlyList<IOracle> _oracles;
    private readonly CommittedEffects _effects = new();
    private readonly Bounds _bounds;
    private readonly Decrees _decrees;
    private readonly PackedRecords _packed;

    public OracleSet(IClusterUnderTest cluster)
    {
        _cluster = cluster;
        History = new History(cluster);
        _bounds = new Bounds(cluster, History.Ledger);
        _packed = new PackedRecords(cluster, History.Commands);
        Levels = new Levels(cluster);
        _decrees = new Decrees(cluster) { Followed = Follow, Kept = Levels.Kept };
        var commands = History.Commands;
        var items = new ItemExpectations(cluster, History, History.Commands);
        Carts = new CartsKeepItems(cluster);
        Bank = new BankBalances(cluster);
        Backups = new Backups(cluster, History, items, new BankBackups(Bank));
        Restores = new Restores(cluster, History);
        History.Oracles = _oracles = [
            new Allocation(cluster),
            new Transfers(cluster, History),
            new Outcomes(cluster, History),
            new StaleReads(cluster),
            new LocalRequests(cluster),
            new ConditionalWrites(cluster, History),
            new UniqueDots(cluster, History),
            new DurableWhenTold(cluster, History),
            new AcknowledgedWritesSurvive(cluster, History),
            new DeletedStaysDeleted(cluster, History),
            new LastWriteWins(cluster, History),
            new LateWrites(cluster),
            new Sessions(cluster, History),
            new CausalModel(cluster, History),
            new Listings(cluster, History),
            _bounds,
            new Deadlines(cluster),
            new ErrorLogs(cluster),
            new Hints(cluster, History),
            new Scrubbed(cluster, History),
            new Floors(cluster, History),
            new Trees(cluster, History),
            new Convergence(cluster, History),
            new PoppedOnce(cluster, commands, items),
            new PagesTrue(cluster, commands, items),
            new CountersAddUp(cluster, commands, items),
            new CollectionsAgree(cluster, History, commands, items),
            new ElementsAddWins(cluster, commands, items),
            new BatchesWhole(cluster, commands, items),
            new NothingLeft(cluster, History, commands),
            new CountersMerge(cluster, History, History.Counters),
            Carts,
            Bank,
            Restores,
            new Membership(cluster),
            new RolledBackDisks(cluster),
            new Refilled(cluster, History),
            Levels,
            _decrees,
        ];
    }

    /// <summary>What clients asked and were told.</summary>
    public History History { get; }

    /// <summary>The items that shopping carts must and must not have.</summary>
    public CartsKeepItems Carts { get; }

    /// <summary>The balances, tickets and coins that a bank's accounts must have.</summary>
    public BankBalances Bank { get; }

    /// <summary>What backups must and must not have.</summary>
    public Backups Backups { get; }

    /// <summary>What restores write, and what they must leave.</summary>
    public Restores Restores { get; }

    /// <summary>When a cluster may be raised, and what its nodes may do before.</summary>
    public Levels Levels { get; }

    /// <summary>
    /// A batch became visible on a node's disk; or, with <paramref name="synced"/>, reached the platter, at once or after it had been
    /// visible.
    /// </summary>
    public void Written(int node, StoreBatch batch, bool synced)
    {
        History.Ledger.Written(node, batch, synced);
        History.Commands.Written(node, batch);
        History.Counters.Written(node, batch);
        _packed.Written(batch);
        Levels.Written(node, batch);
        _decrees.Written(node, batch);
    }

    /// <summary>A node has learned that a piece of the log is committed.</summary>
    public void Committed(int node, long index, LogEntry piece)
    {
        var batch = new StoreBatch();
        foreach (var (key, container) in _effects.Add(index, piece))
        {
            History.Logged(node, key, container);
            batch.Put(StoreKey.Data(key), RecordFormat.Encode(StoreKey.Data(key), container, RecordFlags.None));
        }

        History.Commands.Written(node, batch);
        History.Counters.Written(node, batch);
    }

    /// <summary>A change of the topology was made, as its proposer was told.</summary>
    public void Changed(string what) => _decrees.Changed(what);

    /// <summary>A node's disk is not as its process left it: looks what is on it now.</summary>
    public void DiskChanged(int node, DiskLoss how)
    {
        History.Ledger.DiskChanged(node, how);
        _decrees.DiskChanged(node, how);
    }

    /// <summary>What is on the platter of a key was damaged.</summary>
    public void Damaged(int node, Key key) => History.Ledger.Damaged(node, key);

    /// <summary>A node's wall clock was set. Call it after every jump.</summary>
    public void ClockWasSet() => History.ClockWasSet();

    /// <summary>Frames were handed to a wire, all at once.</summary>
    public void Sent(string wire, int frames, int bytes)
    {
        foreach (var oracle in _oracles)
        {
            oracle.Sent(wire, frames, bytes);
        }
    }

    /// <summary>A node has logged something.</summary>
    public void Logged(string node, LogLevel level, string text)
    {
        foreach (var oracle in _oracles)
        {
            oracle.Logged(node, level, text);
        }
    }

    private void Follow(Ring before, Ring after)
    {
        History.Changed(before.Topology, after.Topology);
        foreach (var oracle in _oracles)
        {
            oracle.Changed(before, after);
        }
    }

    /// <summary>Checks the state that changes without an event. Call it periodically.</summary>
    public void Sample()
    {
        foreach (var oracle in _oracles)
        {
            oracle.Sampled();
        }
    }

    /// <summary>The end of a run: everything works again, all nodes are up, and all clients have finished.</summary>
    public async Task EndAsync()
    {
        await _cluster.Loop.PassAsync(_cluster.WriteBehindMax); // until then, copies that agree need not be the final ones
        foreach (var oracle in _oracles)
        {
            await oracle.RepairedAsync();
        }

        await _cluster.Loop.PassAsync(Rest);
        await _bounds.RestAsync();
        foreach (var oracle in _oracles)
        {
            oracle.CameToRest();
        }
    }
}
