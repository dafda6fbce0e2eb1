namespace Toystore.Tests.Model;

/// <summary>A member, its process (if it runs) and its disk. One that was removed comes back under another index.</summary>
internal sealed class Member(int index)
{
    public int Index { get; } = index;

    public int Bit => 1 << Index;

    public Disk Disk { get; private set; } = new();

    /// <summary>What a power cut leaves.</summary>
    public Disk Durable { get; private set; } = new();

    public Disk? Snapshot { get; set; }

    public bool IsUp { get; set; }

    /// <summary>The process.</summary>
    public int Actor { get; set; }

    /// <summary>The actor under which the process mints at present.</summary>
    public int Minter { get; set; }

    /// <summary>The highest reading minted or adopted.</summary>
    public long Last { get; set; }

    /// <summary>How far the wall clock is off.</summary>
    public long Offset { get; set; }

    /// <summary>Set once another member, which knows this one as a member, has told its mark to this process.</summary>
    public bool HasHeard { get; set; }

    public int Stamp { get; set; }

    /// <summary>The members that this process has talked to, and the highest marks that they have ever told.</summary>
    public int Met { get; set; }

    public readonly long[] Told = new long[World.MembersMax];

    /// <summary>The slots' last changes that this member has acknowledged at any time, whatever it has forgotten since.</summary>
    public readonly int[] Acknowledged = new int[World.Slots];
    public readonly int[] Drops = new int[World.Slots];
    public readonly int[] MergedSince = new int[World.Slots];
    public readonly int[] MergedKnowing = new int[World.Slots];
    public readonly int[] MergedAny = new int[World.Slots];
    public readonly int[] GivenTo = new int[World.Slots];
    public readonly Reading[] Settled = new Reading[World.Slots];
    public readonly Reading[,] Pair = new Reading[World.Slots, World.MembersMax];
    public readonly Reading[,] Row = new Reading[World.Slots, World.MembersMax];
    public readonly List<Frame> Unsynced = [];

    public Round? Asking { get; set; }

    public Round? Asked { get; set; }

    public void Sync() => Durable.CopyFrom(Disk);

    /// <summary>What was not synced is gone.</summary>
    public void LosePower() => Disk.CopyFrom(Durable);

    public void Replace(Disk disk)
    {
        Disk = disk;
        Durable = disk.Duplicate();
    }

    public void RaiseMark(long mark) => Durable.Mark = Disk.Mark = Math.Max(Disk.Mark, mark);

    public void RaiseFloor(int slot, long floor) => Durable.Floor[slot] = Disk.Floor[slot] = Math.Max(Disk.Floor[slot], floor);

    public void SetKnown(int slot, int begun) => Durable.KnownFor[slot] = Disk.KnownFor[slot] = begun;

    /// <summary>What a process has in its memory only, and loses when it ends.</summary>
    public void ForgetProcess(bool keepsReadings)
    {
        Unsynced.Clear();
        Asking = null;
        Asked = null;
        Met = 0;
        foreach (var array in new[] { MergedSince, MergedKnowing, MergedAny, GivenTo })
        {
            Array.Clear(array);
        }

        for (var slot = 0; slot < World.Slots && !keepsReadings; slot++)
        {
            ForgetReadings(slot);
        }
    }

    public void ForgetReadings(int slot)
    {
        Settled[slot] = default;
        for (var other = 0; other < World.MembersMax; other++)
        {
            Pair[slot, other] = Row[slot, other] = default;
        }
    }
}

/// <summary>
/// A clock reading up to which something is settled among certain processes, by one placement of the slot: the tie stands for both.
/// </summary>
internal readonly record struct Reading(long Clock, ulong Tie);
