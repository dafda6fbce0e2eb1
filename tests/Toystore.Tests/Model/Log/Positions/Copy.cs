namespace Toystore.Tests.Model.Log.Positions;

/// <summary>One node's copy of a slot, with its position.</summary>
internal sealed class Copy(Placement placement, BrokenPosition broken)
{
    public const int Keys = 3;

    private int[] _syncedValues = new int[Keys];
    private int _syncedPosition;

    // The copy also has the records above the first number, up to the second. Only memory knows that.
    private (int Above, int Last) _run;

    public int[] Values { get; private set; } = new int[Keys];

    /// <summary>The number up to which the copy has all records. An empty copy is at 0.</summary>
    public int Position { get; private set; }

    /// <summary>The highest number up to which this node has seen the slot's records cut.</summary>
    public int Cut { get; private set; }

    /// <summary>The placement that this node knows.</summary>
    public Placement Placement { get; set; } = placement;

    /// <summary>True if the node knows the slot, in the sense of docs/protocols/floors.md. Only moves and faults depend on that.</summary>
    public bool IsKnown { get; set; } = true;

    /// <summary>The number of times that the copy may have lost something.</summary>
    public int Losses { get; private set; }

    public void Store(Backlog backlog)
    {
        Cut = Math.Max(Cut, backlog.Cut);
        foreach (var records in backlog.Records)
        {
            Store(records);
        }
    }

    public void Merge(int key, int value) => Values[key] = Math.Max(Values[key], value);

    public void Reach(int position)
    {
        Position = Math.Max(Position, position);
        if (Position >= _run.Above)
        {
            Position = Math.Max(Position, _run.Last);
        }

        if (broken == BrokenPosition.PositionInOwnBatch)
        {
            _syncedPosition = Position;
        }
    }

    public void Sync()
    {
        _syncedValues = [.. Values];
        _syncedPosition = Position;
    }

    public void LoseUnsynced()
    {
        Values = [.. _syncedValues];
        Position = _syncedPosition;
        NoteLoss();
    }

    public void Damage(int key)
    {
        Values[key] = 0;
        Reset(keepsPosition: broken == BrokenPosition.DamageKeepsPosition);
    }

    /// <summary>Empties the copy, for a new disk.</summary>
    public void Wipe()
    {
        Array.Clear(Values);
        Reset(keepsPosition: false);
    }

    /// <summary>Empties the copy of a former owner.</summary>
    public void Drop()
    {
        Array.Clear(Values);
        Reset(keepsPosition: broken == BrokenPosition.DropKeepsPosition);
    }

    private void Store(Entry.Records records)
    {
        var isAfterGap = records.Number > Position + 1;
        if (records.Number <= Position || (isAfterGap && broken == BrokenPosition.GapStopsStream))
        {
            return;
        }

        for (var key = 0; key < Keys; key++)
        {
            Merge(key, records.Values[key]);
        }

        if (!isAfterGap || broken == BrokenPosition.PositionSkipsGap)
        {
            Reach(records.Number);
        }
        else if (records.Number > _run.Last)
        {
            _run = (records.Number == _run.Last + 1 ? _run.Above : records.Number - 1, records.Number);
        }
    }

    private void Reset(bool keepsPosition)
    {
        if (!keepsPosition)
        {
            Position = 0;
        }

        IsKnown = false;
        NoteLoss();
        Sync();
    }

    private void NoteLoss()
    {
        Losses++;
        if (broken != BrokenPosition.RunOutlivesLoss)
        {
            _run = default;
        }
    }
}
