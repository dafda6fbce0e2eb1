using System.Globalization;
using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Simulation.Oracles;

namespace Toystore.Simulation.Histories;

/// <summary>
/// What clients asked and were told, in order, and what reached the disks. Everything that happens is told to the oracles.
/// </summary>
internal sealed partial class History
{
    private const byte NameEnd = (byte)'|';

    private readonly IClusterUnderTest _cluster;
    private readonly Dictionary<Key, KeyHistory> _keys = [];
    private readonly Dictionary<string, WriteOp> _byName = [];
    private readonly Dictionary<Guid, WriteOp> _byRequest = [];
    private readonly Dictionary<Key, List<WriteOp>> _unnamed = []; // deletes without a request id
    private readonly Dictionary<Key, VersionVector> _logged = []; // what the committed effects of a key have seen
    private long _now;

    public History(IClusterUnderTest cluster)
    {
        _cluster = cluster;
        Clocks = new Clocks(cluster);
        Groups = new Groups(cluster);
        Ledger = new DotLedger(cluster, Tick)
        {
            Stored = Stored,
            HintRemoved = (holder, place, held) => Tell(oracle => oracle.HintRemoved(holder, place, held)),
        };
        Expectations = new Expectations(this, Ledger, Clocks);
        Commands = new CommandHistory(cluster, this);
        Counters = new CounterHistory(cluster, this);
    }

    /// <summary>The oracles, which observe every event.</summary>
    public IReadOnlyList<IOracle> Oracles { get; set; } = [];

    public DotLedger Ledger { get; }

    /// <summary>True if owners may change.</summary>
    public bool IsElastic => _cluster.Chronicle is not null;

    public Clocks Clocks { get; }

    public Groups Groups { get; }

    /// <summary>The model for requests that the voters serve.</summary>
    public Expectations Expectations { get; }

    /// <summary>What was asked of collections.</summary>
    public CommandHistory Commands { get; }

    /// <summary>What was asked of counters that merge.</summary>
    public CounterHistory Counters { get; }

    /// <summary>All keys that were written or read.</summary>
    public IReadOnlyCollection<KeyHistory> Keys => _keys.Values;

    /// <summary>How many writes were told to be done, not done, and unknown.</summary>
    public (int Done, int NotDone, int Unknown) Writes =>
        (
            _byName.Values.Count(write => write.Told == Told.Done),
            _byName.Values.Count(write => write.Told is Told.NotDone or Told.PreconditionFailed),
            _byName.Values.Count(write => write.Told is Told.Unknown or Told.Nothing)
        );

    /// <summary>How many reads and listings said something, and how many did not.</summary>
    public (int Answered, int Failed) Reads { get; private set; }

    /// <summary>What happened to a key.</summary>
    public KeyHistory Of(Key key)
    {
        if (!_keys.TryGetValue(key, out var history))
        {
            _keys.Add(
                key,
                history = new KeyHistory(key, () => _cluster.Ring.Voters.QuorumsOf(Slot.Of(key)), _cluster.Ring.Topology.PolicyFor(key))
            );
        }

        return history;
    }

    /// <summary>The bytes of a value with this name, at least <paramref name="length"/> long.</summary>
    public static byte[] Payload(string name, int length)
    {
        var bytes = new byte[Math.Max(length, name.Length + 1)];
        bytes.AsSpan().Fill((byte)('a' + (name[^1] % 26)));
        Encoding.ASCII.GetBytes(name, bytes);
        bytes[name.Length] = NameEnd;
        return bytes;
    }

    /// <summary>True if a tombstone without a request id can only be that of the next such delete, since the last one has ended.</summary>
    public bool MayDeleteUnnamed(Key key) => _unnamed.GetValueOrDefault(key) is null or [.., { Told: Told.Done or Told.NotDone }];

    /// <summary>A client is about to write, or to delete if there is no payload.</summary>
    public WriteOp BeginWrite(
        int client,
        int node,
        Key key,
        string name,
        byte[]? payload,
        WriteOptions options,
        SeenContext? seen,
        DateTimeOffset? expiresAt = null,
        string? contentEncoding = null
    )
    {
        var here = Of(key);
        var quorums = Groups.QuorumsOf(key, Groups.Of(key, node));
        var strict = options.Precondition is null ? 1 : quorums.Strict.Writes;
        var write = new WriteOp(client, node, key, name)
        {
            Payload = payload is null ? (ReadOnlyMemory<byte>?)null : payload,
            Options = options,
            Seen = seen,
            ExpiresAt = expiresAt,
            ContentEncoding = contentEncoding,
            IsLastWrite = here.IsLastWrite,
            IsOfReplacedKey = here.Replaces,
            SkipsLog = Groups.SkipsLog(key),
            Needed = Math.Max(options.W ?? quorums.Writes, strict),
            Durability = options.Durability ?? _cluster.Durability,
            ClocksAtBegin = Clocks.Look(),
        };
        Begin(write);
        write.AttemptBegan = write.Begin;
        write.Group = Groups.Of(key, write);
        var expectations = Expectations.In(write.Group);
        if (write.SeesForItself && here.Replaces && options.Precondition is null)
        {
            write.ToReplace = expectations.MustShow(here, quorums.Covering, write.Begin).Select(must => must.Value.Name).ToHashSet();
        }
        else if (write.SeesForItself && (options.Precondition is not null || options.Sloppy == false || _cluster.Nodes <= quorums.Copies))
        {
            var asked = options.Precondition is null ? Math.Max(quorums.Reads, write.Needed) : quorums.Strict.Reads;
            write.Replaces = expectations.MustShow(here, asked, write.Begin).Select(must => must.Value.Name).ToHashSet();
        }
        else if (seen is not null)
        {
            write.Replaces = seen.Shown;
        }

        _byName.Add(name, write);
        if (options.RequestId is { } request)
        {
            _byRequest.Add(request, write);
        }
        else if (payload is null)
        {
            _unnamed[key] = [.. _unnamed.GetValueOrDefault(key) ?? [], write];
        }

        write.MayBeReplaced = here.Writes.Exists(other => other.MayLookLater);
        here.Add(write);
        Note(
            write,
            $"{(write.IsDelete ? "deletes" : "puts")} {name} {(write.IsDelete ? "from" : $"({payload!.Length} bytes) to")} {key} at n{node + 1:x}{(write.Replaces.Count == 0 ? "" : $" over {string.Join(",", write.Replaces)}")}{(options.Precondition is { } asks ? $" if {asks.GetType().Name.ToLowerInvariant()}" : "")}"
        );
        Tell(oracle => oracle.Began(write));
        return write;
    }

    /// <summary>Records a retry. <paramref name="looksAgain"/>: true if it lacks the context of the first try.</summary>
    public void Again(WriteOp write, int node, bool looksAgain = true)
    {
        write.LooksAgain |= looksAgain;
        write.Node = node;
        write.Process = _cluster.EngineOf(node);
        write.TopologyNumber = TopologyNumberAt(node);
        Regroup(write);
        write.Attempts++;
        write.AttemptBegan = Tick();
        write.End = long.MaxValue;
        Of(write.Key).Pending.Add(write);
        write.SentAt = TimeSpan.FromTicks(_cluster.Loop.Now);
        Note(write, string.Create(CultureInfo.InvariantCulture, $"sends {write.Name} again, to n{node + 1:x}"));
        Tell(oracle => oracle.SentAgain(write));
    }

    /// <summary>Its client was told something, or lost the connection (null). Gives the context that it has now, if any.</summary>
    public SeenContext? End(WriteOp write, WriteOutcome? outcome)
    {
        var here = Of(write.Key);
        End(write);
        here.Pending.Remove(write);
        write.LatestClockAtEnd = Clocks.Latest;
        write.Outcome = outcome;
        if (_cluster.Regions is not null)
        {
            EndInRegions(write);
        }

        var isFirst = write.Attempts == 1;
        write.Told = outcome switch
        {
            WriteOutcome.Done => Told.Done,

            // The refusal applies only to this attempt. An earlier one may have happened.
            WriteOutcome.NotDone or WriteOutcome.Invalid => isFirst ? Told.NotDone : Told.Unknown,
            WriteOutcome.PreconditionFailed => isFirst ? Told.PreconditionFailed : Told.Unknown,
            _ => Told.Unknown,
        };
        Note(
            write,
            $"is told {(outcome is null ? "nothing: the connection broke" : outcome.GetType().Name)} of {write.Name}{Detail(outcome)}"
        );
        if (write.MayHaveHappened)
        {
            foreach (var other in write.SeesForItself ? here.Writes : [])
            {
                other.MayBeReplaced |= write.MayReplace(other);
            }

            foreach (var name in write.Seen?.Perhaps ?? new HashSet<string>())
            {
                _byName[name].MayBeReplaced = true;
            }
        }

        if (write.Told == Told.Done && HeardEnough(write))
        {
            write.Replaces = write.ToReplace;
        }

        Tell(oracle => oracle.Ended(write));
        if (outcome is not WriteOutcome.Done done)
        {
            return null;
        }

        if (MayHaveLostLog(write) && !IsLogged(write))
        {
            write.LoggedAt = long.MaxValue;
        }

        var floor = isFirst ? write.Highest : write.Lowest;
        Add(
            here,
            write,
            new Fact(write.OwnersTold, write.AttemptBegan, write.End, done.Durability == WriteDurability.Fsync, floor, write)
            {
                IsWhole = done.StandIns == 0 && write.OwnersTold >= Groups.QuorumsOf(write.Key, write.Group).Writes,
            }
        );
        return ContextOf(write.Key, done.Context) is { } vector
            ? new SeenContext(done.Context, vector, new HashSet<string>(), new HashSet<string> { write.Name }) { ReturnedBy = write }
            : null;
    }

    /// <summary>Notes an effect that the log has committed.</summary>
    public void Logged(int node, Key key, Container container)
    {
        Ledger.Logged(node, key, container);
        _logged[key] = _logged.GetValueOrDefault(key).Join(container.Context);
        foreach (var write in _keys.GetValueOrDefault(key)?.Settled ?? [])
        {
            if (write.LoggedAt == long.MaxValue && IsLogged(write))
            {
                write.LoggedAt = Tick();
            }
        }
    }

    private bool IsLogged(WriteOp write) => write.IsOfLog || write.Dots.Exists(dot => _logged.GetValueOrDefault(write.Key).Covers(dot));

    // Evidence against the log outlasts its cause for a moment.
    private bool MayHaveLostLog(WriteOp write) =>
        write is { Options.Sloppy: not false, Group.IsLocal: false, SkipsLog: false, Process: not null }
        && !(_cluster.TogetherSince + TimeSpan.FromSeconds(3) < write.SentAt);

    // Its coordinator gives up on owners after half of the time, or when none is left to ask. For a moment after trouble it may
    // still hold an owner to be gone, and ask stand-ins.
    private bool HeardEnough(WriteOp write) =>
        write.Attempts == 1
        && write.Options.Timeout is { } timeout
        && write.EndedAt - write.SentAt < timeout / write.Timeouts * 0.4
        && _cluster.TogetherSince is { } since
        && since + (_cluster.Nodes > Of(write.Key).Quorums.Copies ? TimeSpan.FromSeconds(1) : TimeSpan.Zero) <= write.SentAt;

    /// <summary>A client is about to read.</summary>
    public ReadOp BeginRead(int client, int node, Key key, ReadOptions options)
    {
        var needed = options.R ?? Groups.QuorumsOf(Of(key).Key, Groups.Of(key, node)).Reads;
        var read = new ReadOp(client, node, key, options, needed)
        {
            EarliestClock = Clocks.Look().Min(),
            AsksOwners = options.R is not null || !(Of(key).IsLastWrite || Of(key).Replaces),
            FallbacksBefore = _cluster.EngineOf(node)?.Counters.Fallbacks,
        };
        Begin(read);
        Tell(oracle => oracle.Began(read));
        return read;
    }

    /// <summary>It was told something, or lost the connection (null). Gives the context that it has now, if any.</summary>
    public SeenContext? End(ReadOp read, ReadOutcome? outcome)
    {
        End(read);
        read.Outcome = outcome;
        read.Group = GroupOf(read);
        read.MayLackLog =
            read is { Options.Sloppy: not false, Client: not Operation.LastReader, Group.IsLocal: false }
            && read.FallbacksBefore != _cluster.EngineOf(read.Node)?.Counters.Fallbacks
            && Of(read.Key).Writes.Exists(static write => !write.IsOfLog);
        var token = Take(read, outcome);
        Reads = read.IsAnswered ? (Reads.Answered + 1, Reads.Failed) : (Reads.Answered, Reads.Failed + 1);
        Note(read, read.ToString());
        if (read.IsAnswered)
        {
            Expectations.In(read.Group).Judge(read);
        }

        Tell(oracle => oracle.Ended(read));
        if (!read.IsAnswered)
        {
            return null;
        }

        Learn(read);
        var shown = read.Shown.Select(write => write.Name).ToHashSet();
        return token is { } given && read.Context is { } context ? new SeenContext(given, context, shown, shown) : null;
    }

    /// <summary>A client is about to list keys, from the first to the last.</summary>
    public ListOp BeginList(int client, int node, ListOptions options)
    {
        var list = new ListOp(client, node, options.R ?? _cluster.Ring.Voters.QuorumsOf(default).Reads, options.R is not null);
        Begin(list);
        Tell(oracle => oracle.Began(list));
        return list;
    }

    /// <summary>Ends a listing with its keys, or with null if it failed.</summary>
    public void End(ListOp list, IReadOnlyList<Key>? keys)
    {
        End((Operation)list);
        list.Keys = keys;
        Reads = keys is not null ? (Reads.Answered + 1, Reads.Failed) : (Reads.Answered, Reads.Failed + 1);
        Note(list, list.ToString());
        Tell(oracle => oracle.Ended(list));
    }

    /// <summary>
    /// Notes that all hints are delivered. Writes acknowledged by stand-ins are now with their owners, unless a disk lost them first.
    /// </summary>
    public void Drained()
    {
        var moment = Tick();
        foreach (var key in _keys.Values)
        {
            foreach (var write in key.Writes)
            {
                if (write.Outcome is not WriteOutcome.Done { StandIns: > 0 } done)
                {
                    continue;
                }

                var isDurable = done.Durability == WriteDurability.Fsync;
                if (
                    !write
                        .Dots.SelectMany(Ledger.HintLossesOf)
                        .Any(loss => loss.Moment > write.AttemptBegan && !(isDurable && loss.How == DiskLoss.PowerCut))
                )
                {
                    Add(
                        key,
                        write,
                        new Fact(
                            done.Copies,
                            write.AttemptBegan,
                            moment,
                            isDurable,
                            write.Attempts == 1 ? write.Highest : write.Lowest,
                            write
                        )
                        {
                            IsWhole = write.MayHaveFallenBack || done.Copies >= Groups.QuorumsOf(key.Key, write.Group).Writes,
                            Group = write.MayHaveFallenBack ? Group.Unknown : write.Group,
                        }
                    );
                }
            }
        }
    }

    /// <summary>A node's wall clock was set.</summary>
    public void ClockWasSet() => Clocks.WereSet(Tick());

    private void Stored(StoredDot now, StoredDot first)
    {
        if (ReferenceEquals(now, first))
        {
            var write = WriterOf(now);
            write?.Dots.Add(now.Sibling.Dot);
            write?.FirstDotAt = Math.Min(write.FirstDotAt, Tick());
            Tell(oracle => oracle.FirstStored(now, write));
        }
        else
        {
            Tell(oracle => oracle.StoredAgain(now, first));
        }
    }

    /// <summary>
    /// The write that a dot on a disk belongs to, by its request id or by the name in its value; null if nobody sent such a write.
    /// </summary>
    public WriteOp? WriterOf(StoredDot stored) =>
        (stored.Sibling.RequestId is { } request && _byRequest.TryGetValue(request, out var write))
        || _byName.TryGetValue(NameIn(stored.Sibling.Value.Span), out write)
            ? write
        : stored.Sibling is { Kind: ValueKind.Tombstone, RequestId: null } ? WriterOfTombstone(stored.Key, stored.Sibling.Dot)
        : null;

    private WriteOp? WriterOfTombstone(Key key, Dot dot) =>
        dot.Actor.Node == default ? ExpiredAtOnce(key, dot) ?? UnnamedDelete(key, dot) : UnnamedDelete(key, dot) ?? ExpiredAtOnce(key, dot);

    // As in Redis, the log's leader runs a SET whose expiry has passed as a delete, and so does its fallback. Its tombstone has no name, so
    // it is taken for that of the oldest such SET that is under way. If a later one was faster, the two have each other's tombstones.
    private WriteOp? ExpiredAtOnce(Key key, Dot dot)
    {
        var expired = (_keys.GetValueOrDefault(key)?.Writes ?? []).FindAll(write =>
            write is { Options.RequestId: null, MayHaveHappened: true } && write.ExpiresAt <= dot.Time.Physical.ToDateTimeOffset()
        );
        var unseen = expired.FindAll(static write => write.Dots.Count == 0);
        return expired.Find(write => write.Dots.Contains(dot))
            ?? unseen.Find(static write => write.Told == Told.Nothing)
            ?? unseen.FindLast(static write => write.Told != Told.Done)
            ?? unseen.FindLast(write => expired.Exists(slower => write.Begin < slower.FirstDotAt && slower.FirstDotAt < write.End));
    }

    // The first try of an earlier delete may reach a disk after the try that was acknowledged.
    private WriteOp? UnnamedDelete(Key key, Dot dot) =>
        _unnamed.TryGetValue(key, out var deletes)
            ? deletes.Find(delete => delete.Dots.Exists(its => its.Actor == dot.Actor && its.Time >= dot.Time)) ?? deletes[^1]
            : null;

    private ContextToken? Take(ReadOp read, ReadOutcome? outcome)
    {
        switch (outcome)
        {
            case ReadOutcome.Found found:
                foreach (var value in found.Values)
                {
                    Show(read, value);
                }

                read.Context = ContextOf(read.Key, found.Context);
                return found.Context;
            case ReadOutcome.NotFound { Context: { } token }:
                read.Context = ContextOf(read.Key, token);
                return token;
            default:
                return null;
        }
    }

    /// <summary>Attributes a value that a read returned to its write, or notes that nobody wrote it.</summary>
    public void Show(ReadOp read, Value value)
    {
        var name = NameIn(value.Bytes.Span);
        if (!_byName.TryGetValue(name, out var write))
        {
            read.Strange.Add($"a value of {value.Bytes.Length} bytes that begins with \"{name}\", which nobody ever wrote");
        }
        else if (write.Key != read.Key || write.Payload is not { } payload)
        {
            read.Strange.Add($"the value of {write}, which was not put there");
        }
        else if (!payload.Span.SequenceEqual(value.Bytes.Span) || value.ContentEncoding != write.ContentEncoding)
        {
            read.Strange.Add(
                $"a value of {value.Bytes.Length} bytes ({value.ContentEncoding}) that is not the one of {write}, which has {payload.Length} ({write.ContentEncoding})"
            );
        }
        else if (read.Shown.Contains(write))
        {
            read.Strange.Add($"{write.Name} twice");
        }
        else
        {
            read.Shown.Add(write);
        }
    }

    // What a read proves: the owners that answered agree, or what they know together was written back to W of them. Where R + W <= N it is
    // not, and only one owner is sure.
    private void Learn(ReadOp read)
    {
        if (read.Heard < read.Needed || read.MayLackLog || read.Outcome is { MayBeStale: true })
        {
            return; // such an answer is not written back, or given to the log, before it is given out
        }

        var key = Of(read.Key);
        var quorums = Groups.QuorumsOf(read.Key, read.Group);
        var copies = read.Needed + quorums.Writes > quorums.Copies ? Math.Min(read.Needed, quorums.Writes) : 1;
        foreach (var write in read.Shown)
        {
            Add(key, write, new Fact(copies, read.Begin, read.End, false, write.Lowest, read) { IsWhole = copies >= quorums.Writes });
        }

        if (!key.IsLastWrite && read.Context is { } context)
        {
            var absence = new Absence(
                context,
                read.Shown.Select(write => write.Name).ToHashSet(),
                new Fact(copies, read.Begin, read.End, false, default, read) { IsWhole = copies >= quorums.Writes }
            );
            key.Absences.RemoveAll(older => older.Fact.Group == read.Group && older.Fact.Copies <= copies && context.Covers(older.Context));
            key.Absences.Add(absence);
        }
    }

    private void Add(KeyHistory key, WriteOp write, Fact fact)
    {
        foreach (var known in write.Facts)
        {
            if (
                known.Group == fact.Group
                && known.Copies >= fact.Copies
                && (known.IsDurable || !fact.IsDurable)
                && known.Floor.CompareTo(fact.Floor) >= 0
                && LostSince(known) == 0
            )
            {
                return;
            }
        }

        if (write.Facts.Count == 0)
        {
            key.Settled.Add(write);
        }

        write.Facts.Add(fact);

        int LostSince(Fact known) => Ledger.Lost(write.Dots, known, write.Key);
    }

    /// <summary>The versions in the context of an answer; null if it has none.</summary>
    public VersionVector? ContextOf(Key key, ContextToken token) =>
        CausalContext.TryParse(token.Text, _cluster.Ring.Topology.ClusterId, Slot.Of(key), out var context, out _) ? context.Seen : null;

    private static string NameIn(ReadOnlySpan<byte> bytes)
    {
        var end = bytes.IndexOf(NameEnd);
        return end is > 0 and < 32 ? Encoding.ASCII.GetString(bytes[..end]) : "";
    }

    private static string Detail(WriteOutcome? outcome) =>
        outcome switch
        {
            WriteOutcome.Done done => string.Create(CultureInfo.InvariantCulture, $" ({done.Copies} copies)"),
            WriteOutcome.NotDone not => $" ({not.Reason}: {not.Detail})",
            WriteOutcome.Unknown unknown => $" ({unknown.Detail})",
            WriteOutcome.Invalid invalid => $" ({invalid.Problem})",
            _ => "",
        };

    /// <summary>Returns the next moment.</summary>
    public long Tick() => ++_now;

    /// <summary>Gives an operation the moment and the time of its beginning.</summary>
    public void Begin(Operation op)
    {
        op.Begin = Tick();
        op.Process = _cluster.EngineOf(op.Node);
        op.TopologyNumber = TopologyNumberAt(op.Node);
        op.BeganAt = op.SentAt = TimeSpan.FromTicks(_cluster.Loop.Now);
    }

    /// <summary>Gives an operation the moment and the time of its end.</summary>
    public void End(Operation op)
    {
        op.End = Tick();
        op.EndedAt = TimeSpan.FromTicks(_cluster.Loop.Now);
        Clocks.Look();
    }

    /// <summary>Writes what the client of an operation does into the trace.</summary>
    public void Note(Operation op, string what) =>
        _cluster.Trace.Note(
            op.Client == Operation.LastReader ? "last" : string.Create(CultureInfo.InvariantCulture, $"c{op.Client}"),
            what
        );

    /// <summary>Tells all oracles.</summary>
    public void Tell(Action<IOracle> what)
    {
        foreach (var oracle in Oracles)
        {
            what(oracle);
        }
    }
}
