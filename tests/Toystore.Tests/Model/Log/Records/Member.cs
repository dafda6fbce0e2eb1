using Toystore.Core.Versions;

namespace Toystore.Tests.Model.Log.Records;

/// <summary>A node: its clock and mark, its copy if it is an owner, and the writes that it holds as a stand-in.</summary>
internal sealed class Member(Network network)
{
    /// <summary>The readings of a clock in one tick.</summary>
    public const ulong Tick = 1000;

    private Copy _synced = new();
    private ulong _lastMinted;

    public Copy Copy { get; private set; } = new();

    /// <summary>The writes that this node still has to deliver, each with the owner that it is for.</summary>
    public List<(int Owner, Name Name, Container Container)> Undelivered { get; } = [];

    public ulong Mark { get; set; }

    /// <summary>The ticks by which the clock is behind.</summary>
    public int Lag { get; set; }

    public ulong Clock => (ulong)(network.Now + 1000 - Lag) * Tick;

    /// <summary>The log's stamp, as this node last heard it.</summary>
    public Stamp Stamp { get; set; }

    /// <summary>The owners that this node has to merge from before it answers quorum reads.</summary>
    public HashSet<int> RefillsFrom { get; } = [];

    public HybridTime Mint(ulong above)
    {
        _lastMinted = Math.Max(Clock, Math.Max(_lastMinted, above) + 1);
        return new HybridTime(_lastMinted);
    }

    public void Sync() => _synced = Copy.Clone();

    public void Crash()
    {
        Copy = _synced.Clone();
        _lastMinted = 0;
    }

    /// <summary>Replaces the disk. The mark stays, since a new disk takes no write before it has heard one.</summary>
    public void Wipe()
    {
        Copy = new Copy();
        Sync();
        Undelivered.Clear();
    }
}

/// <summary>The log's stamp, which changes with each term and each barrier.</summary>
internal readonly record struct Stamp(int Term, int Barriers);
