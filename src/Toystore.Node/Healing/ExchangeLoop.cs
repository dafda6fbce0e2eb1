using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Runtime;

namespace Toystore.Node.Healing;

/// <summary>
/// Keeps this node's copies like those of the other owners: hears a mark before it takes writes, asks all members for reports, and compares
/// its slots with every other owner, one after the other, for ever. An owner that comes back is compared at once (after the hints that are
/// on their way to it), and so are slots in which something was dropped or found damaged. Every interval is jittered, so that nodes which
/// start together drift apart.
/// </summary>
internal sealed partial class ExchangeLoop(
    Func<ClusterSnapshot> cluster,
    ExchangeClient run,
    RepairService rounds,
    Marks marks,
    Introductions introductions,
    KnownSlots known,
    DiskLife life,
    Stillness stillness,
    HintStore hints,
    ExchangeResults exchanges,
    Replica replica,
    Func<NodeId, PeerHealth> health,
    Func<NodeId, bool> isBringing,
    HealingTiming timing,
    NodeRandom random,
    TimeProvider time,
    ILogger logger
) : BackgroundLoop
{
    private const int InVainMax = 5;

    private readonly Lock _lock = new(); // guards the fields of the courses, and their replacement
    private volatile NodeId[] _others = OthersIn(cluster());
    private volatile IReadOnlyDictionary<NodeId, Course> _courses = exchanges.Others.ToDictionary(
        each => each.Other,
        each => new Course { Shared = each.Shared }
    ); // replaced, never changed
    private readonly TaskCompletionSource _introduced = new(); // only the start of the node waits for it, and goes on at once
    private volatile bool _isLoaded;
    private Deadline _reportFrom;
    private Deadline _greetFrom;
    private Deadline _tideFrom;
    private Sighting _aloneSeen; // of the slots that this node owns alone

    /// <summary>Completes when this process takes new writes, and knows whether its disk is an older copy of itself.</summary>
    public Task Introduced => _introduced.Task;

    /// <summary>The comparison of this node's disk after a restart, which this loop carries out.</summary>
    public required DiskCheck Check { get; init; }

    /// <summary>Copies the latest votes of a member. Returns false if that fails.</summary>
    public Func<NodeId, Task<bool>> CopyVotes { get; set; } = static _ => Task.FromResult(true);

    /// <summary>Starts the loop.</summary>
    public override void Start()
    {
        hints.Missed += Miss;
        replica.FoundGarbled += FoundGarbled;
        _reportFrom = Later(timing.BetweenReports);
        foreach (var (other, course) in _courses)
        {
            course.From = Later(timing.BetweenExchanges);
            if (Check.Awaits(other) && Check.From.Timestamp < course.From.Timestamp)
            {
                course.From = Check.From;
            }
        }

        base.Start();
    }

    /// <summary>
    /// Follows a newer topology, under which this node may share other slots with the others. Slots that it gains are fetched at once.
    /// </summary>
    public void Follow(ClusterSnapshot cluster)
    {
        Check.Follow(cluster.Whole.Ring);
        lock (_lock)
        {
            var courses = new Dictionary<NodeId, Course>();
            foreach (var (other, shared) in exchanges.Others)
            {
                if (!_courses.TryGetValue(other, out var course))
                {
                    course = new Course { Shared = shared, From = Later(timing.Soon) };
                }
                else if (course.Shared != shared)
                {
                    course.Shared = shared;
                    course.Seen = default;
                    course.InVain = 0;
                    course.WasInVain = false;
                    if (known.WantedFrom(other, shared).Count > 0)
                    {
                        course.From = Deadline.After(TimeSpan.Zero, time);
                    }
                }

                courses.Add(other, course);
            }

            _courses = courses;
            _others = OthersIn(cluster);
        }

        Wakeup.Set();
    }

    /// <summary>Compares with all other owners soon, so that they learn of the floors that have risen here.</summary>
    public void Spread()
    {
        foreach (var other in _courses.Keys)
        {
            Soon(other);
        }
    }

    /// <summary>Stops the loop, and ends what is under way.</summary>
    public override async ValueTask DisposeAsync()
    {
        hints.Missed -= Miss;
        replica.FoundGarbled -= FoundGarbled;
        await base.DisposeAsync();
    }

    private static NodeId[] OthersIn(ClusterSnapshot cluster) =>
        [.. cluster.Topology.Members.ToArray().Select(member => member.Id).Where(id => id != cluster.Self)];

    private void Miss(NodeId owner, Slot slot) => Soon(owner);

    private void FoundGarbled(Key key)
    {
        foreach (var owner in cluster().Ring.AllOwners(Slot.Of(key)))
        {
            Soon(owner);
        }
    }

    private void Soon(NodeId other)
    {
        lock (_lock)
        {
            if (_courses.TryGetValue(other, out var course))
            {
                course.IsWanted = true;
                if (course.From.Remaining(time) > timing.Soon)
                {
                    course.From = Later(timing.Soon);
                }
            }
        }
    }

    // A time between half of the span and all of it from now.
    private Deadline Later(TimeSpan span) => Deadline.After(span * (0.5 + (random.Below(1024) / 2048.0)), time);

    /// <inheritdoc/>
    protected override async Task WorkAsync()
    {
        await Task.Yield();
        await introductions.Ready;
        while (!await marks.LoadAsync(Stopping))
        {
            await Task.Delay(timing.Tick, time, Stopping);
        }

        _isLoaded = true;
        while (true)
        {
            if (!introductions.IsDecided)
            {
                await BeginAsync();
            }
            else if (await TurnAsync())
            {
                continue;
            }

            using var timer = time.CreateTimer(static wake => ((Signal)wake!).Set(), Wakeup, Rest(), Timeout.InfiniteTimeSpan);
            await Wakeup.WaitAsync();
            Stopping.ThrowIfCancellationRequested();
        }
    }

    // True if an exchange brought data that this node lacked: there may be more, so the loop goes on without a pause.
    private async Task<bool> TurnAsync()
    {
        if (life.HasWrittenSinceTide && _tideFrom.HasPassed(time))
        {
            await RaiseTideAsync();
        }

        if (
            _greetFrom.HasPassed(time)
            && _others.Where(other => !introductions.HasAnswered(other) && health(other).State != PeerState.Refusing).ToList()
                is { Count: > 0 } strangers
        )
        {
            _greetFrom = Later(timing.AfterFailure);
            await GreetAsync(strangers);
        }

        if (cluster().AwaitsRaise)
        {
            return false;
        }

        if (_reportFrom.HasPassed(time))
        {
            _reportFrom = Later(timing.BetweenReports);
            if (!IsQuiet())
            {
                await ReportAsync();
            }
        }

        // Other regions wait while this one brings missing data, so that little is left to cross a long link.
        var now = cluster();
        var courses = _courses;
        return await ExchangeDueAsync(courses.Where(each => now.IsNear(each.Key)))
            || await ExchangeDueAsync(courses.Where(each => !now.IsNear(each.Key)));
    }

    private async Task<bool> ExchangeDueAsync(IEnumerable<KeyValuePair<NodeId, Course>> courses)
    {
        var isFetching = false;
        foreach (var (other, course) in courses)
        {
            if (IsDue(other, course))
            {
                isFetching |= await ExchangeAsync(other, course);
            }

            await ExchangeOrderedAsync(other, course);
        }

        return isFetching;
    }

    private TimeSpan Rest()
    {
        lock (_lock)
        {
            // An owner whose time has come and that was not asked is away, or hints are on their way to it: every tick checks that.
            var rest = timing.Tick;
            foreach (var course in _courses.Values.Where(course => course.InVain is > 0 and <= InVainMax))
            {
                var left = course.From.Remaining(time);
                if (left > TimeSpan.Zero && left < rest)
                {
                    rest = left;
                }
            }

            return rest;
        }
    }

    private bool IsDue(NodeId other, Course course)
    {
        var isAway = health(other).State == PeerState.Refusing;
        lock (_lock)
        {
            if (isAway)
            {
                course.WasAway = true;
                return false;
            }

            if (course.WasAway)
            {
                course.WasAway = false;
                course.IsWanted = true;
                course.From = Later(timing.Soon);
            }

            if (course.OrderFrom.HasPassed(time) && exchanges.IsOrdered(other))
            {
                course.IsWanted = true;
                course.From = course.OrderFrom;
            }

            // Slots that this node does not know do not wait for their turn.
            if (!course.From.HasPassed(time))
            {
                return course.InVain == 0 && course.From.Remaining(time) > timing.Soon && IsWanted(other);
            }

            if (!IsQuiet(course))
            {
                return !IsBehindHints(other, course);
            }

            course.Rested++;
            course.From = Later(timing.BetweenExchanges);
            return false;
        }
    }

    // True while an exchange should wait for hints or for purging. It would look key by key for what hints bring, and send that a second
    // time; and it would bring back what this node has purged before the others. The wait is limited, since there may always be some hints.
    private bool IsBehindHints(NodeId other, Course course)
    {
        if (exchanges.IsOrdered(other) || IsWanted(other) || Check.Awaits(other) || !isBringing(other))
        {
            return false;
        }

        course.HintsUntil ??= Deadline.After(timing.BehindHints, time);
        return !course.HintsUntil.Value.HasPassed(time);
    }

    private bool IsQuiet()
    {
        lock (_lock)
        {
            return _courses.Values.All(IsQuiet) && IsQuietAlone();
        }
    }

    private bool IsQuiet(Course course) =>
        !course.IsWanted && course.Rested < timing.QuietTurns - 1 && stillness.Holds(course.Shared, course.Seen);

    // Compares the slots that operators have ordered, one after the other.
    private async Task ExchangeOrderedAsync(NodeId other, Course course)
    {
        while (!course.WasAway && course.OrderFrom.HasPassed(time) && exchanges.OrderedSlot(other) is { } slot)
        {
            if (await RunAsync(other, slot) is not { Problem: null, Unfinished.Count: 0 })
            {
                course.OrderFrom = Later(timing.Soon);
            }
        }
    }

    private async Task<ExchangeResult?> RunAsync(NodeId other, Slot? slot)
    {
        var result = await run.RunAsync(other, exchanges.Begin(other, slot), Stopping);
        exchanges.End(other, slot, result);
        return result;
    }

    // True if the exchange brought some of the data that this node lacked.
    private async Task<bool> ExchangeAsync(NodeId other, Course course)
    {
        // The other owner may be refilling from this one, and must not count an older disk for that.
        if (introductions.MayRevealOlderDisk(other))
        {
            await GreetAsync([other]);
            if (!introductions.HasAnyAnswer)
            {
                lock (_lock)
                {
                    course.From = Later(timing.Soon);
                    course.OrderFrom = course.From;
                }

                return false;
            }
        }

        var now = stillness.Look(course.Shared);
        var mayVerify = Check.From.HasPassed(time);
        lock (_lock)
        {
            course.IsWanted = false;
            course.Rested = 0;
            course.HintsUntil = null;
        }

        // Slots that this node does not know come first, and alone.
        var wanted = known.LacksAny && !course.WasInVain ? known.WantedFrom(other, rounds.SharedWith(other)) : new SlotSet();
        IReadOnlyList<ExchangeResult> results =
            wanted.Count > 0 ? await run.RefillAsync(other, wanted, Stopping)
            : await RunAsync(other, null) is { } one ? [one]
            : [];
        if (mayVerify && Check.Awaits(other))
        {
            await VerifyAsync(other, results, isRefill: wanted.Count > 0);
        }

        var isWhole =
            results.Count > 0 && results.All(result => result.Problem is null && result.Unfinished.Count == 0) && !Check.Awaits(other);
        var isNext = wanted.Count > 0 || IsWanted(other);
        lock (_lock)
        {
            // An owner that has what this node has just gained may not have heard of the change yet: that takes a moment, no more.
            var hasBrought = wanted.Count > 0 && results.Any(result => result.Settled.Count > 0);
            course.InVain = wanted.Count == 0 || hasBrought ? 0 : course.InVain + 1;
            course.WasInVain = course.InVain > InVainMax;
            if (wanted.Count > 0 || !isWhole || results[0].Repairs.Any(repair => repair.IsPhantom))
            {
                course.Seen = default;
            }
            else if (now.Sum != course.Seen.Sum)
            {
                course.Seen = now;
            }

            course.OrderFrom = Later(results.Count == 0 && !isNext ? timing.AfterFailure : timing.Soon);
            course.From = Later(
                hasBrought ? TimeSpan.Zero
                : course.InVain is > 0 and <= InVainMax ? timing.Soon / (1 << (InVainMax - course.InVain + 1))
                : isNext ? timing.Soon
                : results.Count == 0 ? timing.AfterFailure
                : isWhole ? timing.BetweenExchanges
                : timing.Soon
            );
        }

        if (results.FirstOrDefault(result => result.Problem is not null) is { Problem: { } problem })
        {
            Log.EndedEarly(logger, other, problem);
        }

        var repairs = results.SelectMany(result => result.Repairs).ToList();
        if (repairs.Exists(repair => repair.KeysSent + repair.KeysReceived > 0))
        {
            Log.Repaired(logger, other, repairs.Sum(repair => repair.KeysSent), repairs.Sum(repair => repair.KeysReceived), repairs.Count);
        }

        // An owner whose disk cannot sync settles slots that never count, and must not keep the other regions waiting.
        return wanted.Count > 0
            && results.Any(result => result.Settled.Count > 0)
            && (cluster().Region is null || known.WantedFrom(other, wanted).Count < wanted.Count);
    }

    // An owner whose disk stores nothing settles no slot in which it lacks a write. Its data is all that the check needs, though.
    private async Task VerifyAsync(NodeId other, IReadOnlyList<ExchangeResult> results, bool isRefill)
    {
        var isSettled = Check.NoteSettled(other, results.Select(static result => result.Settled));
        if (!isSettled && !isRefill && results.Count > 0)
        {
            isSettled = Check.NoteSettled(other, [await run.TakeAsync(other, Check.UnsettledWith(other), Stopping)]);
        }

        if (isSettled && await CopyVotes(other))
        {
            Check.End(other);
        }
    }

    private bool IsWanted(NodeId other) => known.LacksAny && known.WantedFrom(other, rounds.SharedWith(other)).Count > 0;

    /// <summary>The state of the exchanges with one owner.</summary>
    private sealed class Course
    {
        public Deadline From;
        public Deadline OrderFrom; // ordered comparisons are not tried again before
        public Deadline? HintsUntil; // the end of the wait for hints
        public bool WasAway;
        public bool IsWanted; // for another reason than its turn
        public int Rested; // turns in a row at which there was nothing to do
        public Sighting Seen; // the state when everything was last compared to the end
        public required SlotSet Shared; // replaced, never changed
        public int InVain; // tries in a row that brought nothing of what this node lacks
        public bool WasInVain; // the last tries could not bring what this node lacks
    }
}
