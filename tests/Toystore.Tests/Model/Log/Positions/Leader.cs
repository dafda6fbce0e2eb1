namespace Toystore.Tests.Model.Log.Positions;

/// <summary>The leader of one term: it loads keys, runs operations, writes them behind, streams the records, and cuts the log.</summary>
internal sealed class Leader
{
    /// <summary>The ticks for which a cut waits for reports.</summary>
    public const int CutWait = 10;

    private const int Slots = PositionWorld.Slots;

    private readonly PositionWorld _world;
    private readonly Network _network;
    private readonly BrokenPosition _broken;
    private readonly Term<Entry> _term;
    private readonly Dictionary<(int Slot, int Key), int> _memory = [];
    private readonly Dictionary<(int Slot, int Key), int> _loadsAskedAt = [];
    private readonly Unwritten?[] _unwritten = new Unwritten?[Slots];
    private readonly int[] _numbers = new int[Slots];

    public Leader(PositionWorld world, Term<Entry> term)
    {
        _world = world;
        _network = world.Network;
        _broken = world.Broken;
        _term = term;
        Replay();
        _network.Start(WriteAndStream());
        _network.Start(CutRepeatedly());
    }

    /// <summary>Reads or increments a key, and replies with its value. There is no reply if the load takes too long.</summary>
    public IEnumerable<int> Run(int slot, int key, bool increments, Action<int> reply)
    {
        for (var tries = 0; !_memory.ContainsKey((slot, key)); tries++)
        {
            if (tries == 15 || _term.IsOver)
            {
                yield break;
            }

            Load(slot, key);
            yield return 2;
        }

        if (increments)
        {
            _memory[(slot, key)]++;
            var effect = new Entry.Effect(slot, key, _memory[(slot, key)]);
            Note(effect, _term.Entries.Count);
            _term.Append(effect);
        }

        var value = _memory[(slot, key)];
        _term.Confirm(() => reply(value));
    }

    private void Replay()
    {
        for (var index = _term.First; index < _term.Entries.Count; index++)
        {
            if (_term.Entries[index] is Entry.Effect effect)
            {
                Note(effect, index);
            }
            else if (_term.Entries[index] is Entry.Records records)
            {
                _unwritten[records.Slot] = null;
            }
        }

        for (var slot = 0; slot < Slots; slot++)
        {
            _numbers[slot] = Backlog.Of(_term.Uncut, slot).Last;
            WriteBehind(slot);
        }
    }

    private void Note(Entry.Effect effect, int index)
    {
        _unwritten[effect.Slot] ??= new Unwritten(index, _network.Now, new int[Copy.Keys]);
        _unwritten[effect.Slot]!.Values[effect.Key] = effect.Value;
    }

    private void Load(int slot, int key)
    {
        var now = _network.Now;
        if (_loadsAskedAt.TryGetValue((slot, key), out var askedAt) && now - askedAt < 7)
        {
            return;
        }

        _loadsAskedAt[(slot, key)] = now;
        var number = _broken switch
        {
            BrokenPosition.LoadNamesNoNumber => 0,
            BrokenPosition.LoadNamesCommittedNumber => Backlog.Of(_term.UncutCommitted, slot).Last,
            _ => _numbers[slot],
        };
        var owner = _network.OneOf(PlacementOf(slot).All);
        _network.Call<int>(_term.Node, owner, Answer, Take);

        void Answer(Action<int> reply)
        {
            var copy = _world.Copies[owner, slot];
            if (copy.Position >= number)
            {
                reply(copy.Values[key]);
            }
        }

        void Take(int value)
        {
            if (_loadsAskedAt.GetValueOrDefault((slot, key), -1) == now || _broken == BrokenPosition.LateLoadIsTaken)
            {
                _network.Say?.Invoke($"term {_term.Number} loads {slot}.{key} = {value} from n{owner} at number {number}");
                _memory.TryAdd((slot, key), value);
            }
        }
    }

    private IEnumerable<int> WriteAndStream()
    {
        while (!_term.IsOver)
        {
            var slot = _network.Below(Slots);
            if (_network.Now - _unwritten[slot]?.Since >= _world.Interval)
            {
                WriteBehind(slot);
            }

            var key = _network.Below(Copy.Keys);
            if (_unwritten[slot]?.Values[key] is null or 0 || _broken == BrokenPosition.DirtyKeyIsEvicted)
            {
                _memory.Remove((slot, key));
            }

            var backlog = Backlog.Of(_term.UncutCommitted, slot);
            foreach (var owner in PlacementOf(slot).All.Where(owner => !_world.Log.Voters.Contains(owner)))
            {
                _network.Send(_term.Node, owner, () => _world.Store(owner, slot, backlog));
            }

            yield return 1 + _network.Below(4);
        }
    }

    private void WriteBehind(int slot)
    {
        if (_unwritten[slot] is { } unwritten)
        {
            _numbers[slot]++;
            _unwritten[slot] = null;
            _term.Append(new Entry.Records(slot, _numbers[slot], unwritten.Values));
            _network.Say?.Invoke($"term {_term.Number} logs records {_numbers[slot]} of {slot}: {string.Join(' ', unwritten.Values)}");
        }
    }

    private IEnumerable<int> CutRepeatedly()
    {
        var reports = new int[Network.Size, Slots];
        while (!_term.IsOver)
        {
            var firstUnwritten = _broken == BrokenPosition.CutPassesEffects ? null : _unwritten.Min(static each => each?.FirstIndex);
            var index = Math.Min(_term.Committed, firstUnwritten ?? int.MaxValue);
            yield return _network.Below(2 * CutWait);
            Placement[] placements = [.. Enumerable.Range(0, Slots).Select(PlacementOf)];
            if (_broken != BrokenPosition.ReportsAreKept)
            {
                reports = new int[Network.Size, Slots];
            }

            for (var slot = 0; slot < Slots; slot++)
            {
                AskForReports(slot, placements[slot], reports);
            }

            yield return CutWait;
            Cut(index, [.. placements.Select((placement, slot) => StoredNumber(placement, owner => reports[owner, slot]))]);
            yield return 1 + _network.Below(_world.CutPause);
        }
    }

    private void AskForReports(int slot, Placement placement, int[,] reports)
    {
        foreach (var owner in placement.All)
        {
            _network.Call<int>(_term.Node, owner, reply => Report(_world.Copies[owner, slot], reply), at => reports[owner, slot] = at);
        }

        void Report(Copy copy, Action<int> reply)
        {
            if (_broken != BrokenPosition.ReportIsUnsynced)
            {
                copy.Sync();
            }

            if (copy.Placement.Since == placement.Since || _broken == BrokenPosition.ReportIgnoresSince)
            {
                reply(copy.Position);
            }
        }
    }

    // Returns the highest number that W owners of each set have reported.
    private int StoredNumber(Placement placement, Func<int, int> reportOf)
    {
        var w = _broken == BrokenPosition.CutAfterOneOwner ? 1 : 2;
        var atOld = placement.Old.Select(reportOf).OrderDescending().ElementAt(w - 1);
        var atNew = placement.New.Select(reportOf).OrderDescending().ElementAt(w - 1);
        return _broken switch
        {
            BrokenPosition.CutByOldOwners => atOld,
            BrokenPosition.CutByNewOwners => atNew,
            _ => Math.Min(atOld, atNew),
        };
    }

    private void Cut(int index, int[] stored)
    {
        var before = _term.Entries.Take(index).Skip(_term.First);
        Entry.Records[] remaining =
        [
            .. Enumerable.Range(0, Slots).SelectMany(slot => Backlog.Of(before, slot).Records.Where(each => each.Number > stored[slot])),
        ];
        if (_term.IsOver || (remaining.Length > 0 && _broken == BrokenPosition.CutWaitsForEverySlot))
        {
            return;
        }

        _network.Say?.Invoke($"term {_term.Number} will cut at {index}: stored {string.Join(' ', stored)}, {remaining.Length} remain");
        int[] numbers = _broken == BrokenPosition.CheckpointWithoutNumbers ? new int[Slots] : [.. _numbers];
        _term.Append(new Entry.Checkpoint(numbers, _broken == BrokenPosition.CheckpointWithoutRecords ? [] : remaining));
        _term.Confirm(() => _term.Cut(index));
        if (_broken == BrokenPosition.CutBeforeCommit)
        {
            _term.Cut(index);
        }
    }

    private Placement PlacementOf(int slot) => _world.Copies[_term.Node, slot].Placement;

    private sealed record Unwritten(int FirstIndex, int Since, int[] Values);
}
