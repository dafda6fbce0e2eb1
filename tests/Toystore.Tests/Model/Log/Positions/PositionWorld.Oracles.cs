namespace Toystore.Tests.Model.Log.Positions;

// The promises: what clients see at all times, and what has to come about once the faults have ended.
internal sealed partial class PositionWorld
{
    private const int ForGood = 1_000_000;

    private string? _shortage;

    // Any node could die at any moment, which a run can try only once. So the owners that would be left are checked all along.
    private void CheckCutRecords()
    {
        var slot = Network.Below(Slots);
        var placement = _placements[slot];
        var cut = Backlog.Of(Log.Latest!.UncutCommitted, slot).Cut;
        var owners = placement.Stage == Stage.Refilling ? placement.Old : placement.New;
        if (!_mayLoseData && owners.Count(owner => Copies[owner, slot].Position >= cut || !Copies[owner, slot].IsKnown) < 2)
        {
            _shortage ??= $"fewer than W owners have cut records: number {cut} of {slot} at {Network.Now}";
        }
    }

    private string? JudgeAnswers()
    {
        if (_mayLoseData && _hasReportedLoss)
        {
            return null;
        }

        foreach (var key in _answered.GroupBy(static answer => (answer.Slot, answer.Key)))
        {
            foreach (var later in key)
            {
                var found = later.Increments ? later.Value - 1 : later.Value;
                if (key.Any(earlier => earlier.End < later.Begin && earlier.Value > found))
                {
                    return $"a stale value: {later}";
                }

                if (later.Increments && key.Count(other => other.Increments && other.Value == later.Value) > 1)
                {
                    return $"a stale value, given twice: {later}";
                }
            }
        }

        return null;
    }

    private string? JudgeLoss() => _hasReportedLoss && !_mayLoseData ? "a loss is reported" : null;

    private string? Settle() => SurviveOneDeadNode() ?? CatchUpUnderLoad() ?? SurviveTwoDeadOwners() ?? Converge();

    private string? SurviveOneDeadNode()
    {
        if (_mayLoseData)
        {
            return null;
        }

        var dead = Unrefilled().Append(Network.Below(Network.Size)).First();
        Network.Crash(dead, ForGood);
        var isServed = ServesAllKeys();
        Network.Restart(dead);
        return isServed ? null : "one dead node stops a key";
    }

    private string? CatchUpUnderLoad()
    {
        return Network.RunUntil(() => Enumerable.Range(0, Slots).All(IsCurrent)) ? null : "an owner never catches up";

        bool IsCurrent(int slot)
        {
            var cut = Backlog.Of(Log.Latest!.UncutCommitted, slot).Cut;
            return CopiesOf(slot).All(copy => copy.Position >= cut);
        }
    }

    private string? SurviveTwoDeadOwners()
    {
        var dead = _placements[0].Old.OrderBy(Log.Voters.Contains).Take(2).ToList();
        if (2 * Log.Voters.Except(dead).Count() < Log.Voters.Length)
        {
            return null;
        }

        dead.ForEach(node => Network.Crash(node, ForGood));
        Network.Run(100);
        var length = Log.Latest!.Entries.Count;
        var isCut = Network.RunUntil(() => Log.Latest.First >= length);
        dead.ForEach(Network.Restart);
        return isCut ? null : "the log is not cut";
    }

    private string? Converge()
    {
        _hasLoad = false;
        if (!Network.RunUntil(() => Log.Latest is { IsOver: false } term && term.Uncut.All(IsEmpty)))
        {
            return "the log keeps records";
        }

        if (!ServesAllKeys())
        {
            return "a key is not served";
        }

        return Network.RunUntil(() => Enumerable.Range(0, Slots).All(HasLastAnswers)) ? null : "the copies differ";

        static bool IsEmpty(Entry? entry) => entry is null or Entry.Checkpoint { Remaining: [] };

        bool HasLastAnswers(int slot) =>
            CopiesOf(slot).All(copy => copy.Values.SequenceEqual(CopiesOf(slot).First().Values))
            && (
                _hasReportedLoss
                || _answered.All(answer => answer.Slot != slot || answer.Value <= CopiesOf(slot).First().Values[answer.Key])
            );
    }

    private bool ServesAllKeys()
    {
        var begin = Network.Now;
        var open = Enumerable.Range(0, Slots * Copy.Keys).Select(static each => (Slot: each / Copy.Keys, Key: each % Copy.Keys)).ToList();
        return Network.RunUntil(() =>
        {
            open.RemoveAll(key => _answered.Exists(answer => answer.Begin >= begin && (answer.Slot, answer.Key) == key));
            open.ForEach(key => Request(key.Slot, key.Key, increments: false));
            return open.Count == 0;
        });
    }

    private IEnumerable<Copy> CopiesOf(int slot) => _placements[slot].All.Select(owner => Copies[owner, slot]);
}
