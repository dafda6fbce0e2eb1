using Toystore.Core.Versions;

namespace Toystore.Tests.Model.Log.Records;

/// <summary>The leader of one term: it runs operations in memory, writes them behind, and logs what comes from outside.</summary>
internal sealed class Leader
{
    private readonly RecordWorld _world;
    private readonly Network _network;
    private readonly BrokenRecord _broken;
    private readonly Term<Entry> _term;
    private readonly Dictionary<Name, Container> _memory = [];
    private readonly Dictionary<Name, Load> _loads = [];
    private readonly List<Effect> _unwritten;
    private int _dirtySince;
    private int _number;
    private int _operations;
    private Stamp _stamp;

    public Leader(RecordWorld world, Term<Entry> term)
    {
        _world = world;
        _network = world.Network;
        _broken = world.Broken;
        _term = term;
        _stamp = new Stamp(term.Number, 0);
        _number = term.Entries.OfType<Entry.Records>().LastOrDefault()?.Number ?? 0;
        _unwritten = [.. Plan.Unwritten(term.Entries).Select(Replayed)];
        WriteBehind([]);
        _network.Start(WriteAndStream());
    }

    public Term<Entry> Term => _term;

    public Stamp Stamp => _stamp;

    /// <summary>Runs an operation, and replies with the container of its key. One that cannot load its key in time gets no reply.</summary>
    public IEnumerable<int> Run(Operation operation, Action<Container> reply)
    {
        var names = Versions.OfKey(operation.Name);
        for (var tries = 0; !names.All(_memory.ContainsKey); tries++)
        {
            if (tries == 20 || _term.IsOver)
            {
                yield break;
            }

            StartLoad(names);
            yield return 2;
        }

        // Everything below a floor is logged, so memory has it too.
        var floor = _world.FloorKnownTo(_term.Node);
        foreach (var name in names)
        {
            _memory[name] = _memory[name].Under(floor);
        }

        _operations++;
        operation.Place = (_term.Number, _operations);
        operation.Seen = Versions.Shown(operation.Name, name => _memory[name]);
        Execute(operation, floor);
        _network.Say?.Invoke($"term {_term.Number} runs {operation}");
        var container = _memory[names[0]];
        _term.Confirm(() => reply(container));
    }

    /// <summary>Logs a container from outside. Replies with the present stamp, which differs from the sender's if it was refused.</summary>
    public void Sync(Name name, Container container, Stamp stamp, Action<Stamp> reply)
    {
        if (stamp != _stamp && _broken != BrokenRecord.SyncWithoutStamp)
        {
            reply(_stamp);
            return;
        }

        WriteBehind([(name, container)]);
        if (_broken == BrokenRecord.SyncMergesInMemory && _memory.TryGetValue(name, out var known))
        {
            _memory[name] = known.Merge(container);
        }
        else if (_broken != BrokenRecord.SyncKeepsMemory)
        {
            _memory.Remove(name);
        }

        if (_broken != BrokenRecord.LoadMissesSync)
        {
            _loads.GetValueOrDefault(Versions.OfKey(name)[0])?.Arrivals.Add((name, container));
        }

        Reply(() => reply(stamp), isAtOnce: _broken == BrokenRecord.SyncIsAnsweredAtOnce);
    }

    /// <summary>Replies with the number of the records that will include every entry so far.</summary>
    public void Barrier(Action<int> reply)
    {
        ChangeStamp();
        var number = _unwritten.Count > 0 && _broken != BrokenRecord.BarrierOmitsEffects ? _number + 1 : _number;
        Reply(() => reply(number), isAtOnce: _broken == BrokenRecord.BarrierIsUnconfirmed);
    }

    public void ChangeStamp() => _stamp = _stamp with { Barriers = _stamp.Barriers + 1 };

    private void Reply(Action reply, bool isAtOnce)
    {
        if (isAtOnce)
        {
            reply();
        }
        else
        {
            _term.Confirm(reply);
        }
    }

    private void Execute(Operation operation, HybridTime floor)
    {
        var writes = new List<Effect>();
        var held = Versions.SetOf(_memory[operation.Name]);
        if (operation.Verb == Verb.Put || (operation.Verb == Verb.Remove && (held & operation.Seen) != 0))
        {
            operation.Replaced = held;
            writes.Add(Write(operation.Name, operation.Verb == Verb.Put ? operation.Value : null));
            operation.Time = writes[0].Version.Dot.Time;
        }

        if (operation.Name != Name.Text)
        {
            var awaited = Versions.ValuesOf(_memory[Name.Head]).DefaultIfEmpty().Max();
            var isEmpty = !Versions.HasValue(_memory[Name.X]) && !Versions.HasValue(_memory[Name.Y]);
            var ends = isEmpty && (awaited <= floor.Value || _broken == BrokenRecord.NothingIsAwaited);
            if (writes.Count > 0 || (ends && Versions.HasValue(_memory[Name.Head])))
            {
                writes.Add(Write(Name.Head, ends ? null : awaited));
            }
        }

        if (writes.Count == 0)
        {
            return;
        }

        if (_unwritten.Count == 0)
        {
            _dirtySince = _network.Now;
        }

        _unwritten.AddRange(writes);
        _term.Append(new Entry.Effects(writes));
    }

    private Effect Write(Name name, ulong? value)
    {
        var effect = new Effect(name, _memory[name], Versions.Of(Mint(_memory[name]), value));
        _memory[name] = Versions.Replace(effect.Base, effect.Version);
        return effect;
    }

    private Dot Mint(Container record)
    {
        var member = _world.Members[_term.Node];
        var mark = _broken == BrokenRecord.DotIgnoresMark ? 0 : member.Mark;
        return new Dot(Versions.ActorOfTerm(_term.Number), member.Mint(Math.Max(mark, Versions.Highest(record))));
    }

    private Effect Replayed(Effect effect) =>
        _broken switch
        {
            BrokenRecord.ReplayMintsDots => effect with { Version = Versions.Of(Mint(effect.Base), Versions.ValueOf(effect.Version)) },
            BrokenRecord.ReplayReadsCopy when !_world.Members[0].Copy.Read(effect.Name).Context.Covers(effect.Version.Dot) => effect with
            {
                Base = _world.Members[0].Copy.Read(effect.Name),
            },
            _ => effect,
        };

    private void StartLoad(Name[] names)
    {
        if (_loads.TryGetValue(names[0], out var pending) && _network.Now - pending.AskedAt < _world.LoadTimeout)
        {
            return;
        }

        var load = new Load([.. names.Where(name => !_memory.ContainsKey(name))], _network.Now, _stamp, []);
        _loads[names[0]] = load;
        var number = _broken == BrokenRecord.LoadNamesNoNumber ? 0 : _number;
        var owner = _network.OneOf(RecordWorld.Owners);
        _network.Call<Copy?>(_term.Node, owner, Answer, copy => FinishLoad(names[0], load, copy));

        void Answer(Action<Copy?> reply)
        {
            var copy = _world.Members[owner].Copy;
            reply(copy.Position >= number ? copy.Clone() : null);
            if (copy.Hints.Exists(hint => load.Names.Contains(hint.Name)))
            {
                _world.MaybeLoseDisk(owner);
            }
        }
    }

    private void FinishLoad(Name key, Load load, Copy? copy)
    {
        if (_term.IsOver || !ReferenceEquals(_loads.GetValueOrDefault(key), load))
        {
            return;
        }

        _loads.Remove(key);
        if (copy is null)
        {
            return;
        }

        var hinted = load
            .Names.Where(name => copy.Hints.Exists(hint => hint.Name == name))
            .Select(name => (name, copy.Read(name)))
            .ToList();
        if (hinted.Count > 0 && _broken != BrokenRecord.LoadIgnoresHint)
        {
            if (load.Stamp != _stamp && _broken != BrokenRecord.LoadOutlivesBarrier)
            {
                return;
            }

            WriteBehind(hinted);
        }

        foreach (var name in load.Names)
        {
            var arrivals = load.Arrivals.Where(arrival => arrival.Name == name);
            _memory[name] = arrivals.Aggregate(copy.Read(name), static (record, arrival) => record.Merge(arrival.Container));
        }
    }

    private IEnumerable<int> WriteAndStream()
    {
        while (!_term.IsOver)
        {
            if (_network.Now - _dirtySince >= _world.Interval)
            {
                WriteBehind([]);
            }

            var key = Versions.OfKey(_network.OneOf(Name.Text, Name.Head));
            if (_network.In(_world.EvictionPercent) && !_unwritten.Exists(effect => key.Contains(effect.Name)))
            {
                Array.ForEach(key, name => _memory.Remove(name));
            }

            var end = _broken == BrokenRecord.RecordsSentUncommitted ? _term.Entries.Count : _term.Committed;
            var owner = _network.OneOf(RecordWorld.Owners);
            var records = _term.Entries.Take(end).OfType<Entry.Records>().Where(each => each.Number > _world.Cut).ToList();
            _network.Send(_term.Node, owner, () => records.ForEach(_world.Members[owner].Copy.Store));
            yield return 1 + _network.Below(_world.StreamPause);
        }
    }

    private void WriteBehind(List<(Name Name, Container Container)> fromOutside)
    {
        if (_unwritten.Count == 0 && fromOutside.Count == 0)
        {
            return;
        }

        var records = Plan.RecordsOf(_unwritten, _broken);
        foreach (var (name, container) in fromOutside)
        {
            records[name] = records.GetValueOrDefault(name, Container.Empty).Merge(container);
        }

        _unwritten.Clear();
        _number++;
        _term.Append(new Entry.Records(_number, records));
        _network.Say?.Invoke($"term {_term.Number} logs records {_number}: {string.Join(", ", records)}");

        // A collection in memory has only its live elements.
        foreach (var field in _memory.Keys.Where(name => name > Name.Head && !Versions.HasValue(_memory[name])).ToList())
        {
            _memory[field] = Container.Empty;
        }
    }

    /// <summary>A load on its way, with the containers of its key that were logged since it was asked for.</summary>
    private sealed record Load(Name[] Names, int AskedAt, Stamp Stamp, List<(Name Name, Container Container)> Arrivals);
}
