namespace Toystore.Tests.Model.Log.Positions;

// Exchanges between owners, and moves of the first slot.
internal sealed partial class PositionWorld
{
    private readonly HashSet<Copy> _repairing = [];
    private int _exchangeStep;
    private bool _hasReportedLoss;

    private void StartRepairs()
    {
        _exchangeStep = Network.OneOf(1, 1, 4, 30);
        var repairPercent = Network.OneOf(3, 15, 60);
        Network.Every(2, () =>
        {
            if (Network.IsCalm || Network.In(repairPercent))
            {
                Network.Start(Repair(Network.Below(Network.Size), Network.Below(Slots)));
            }
        });

        var learnPercent = Network.OneOf(20, 50, 100);
        Network.Every(3, () => Learn(Network.Below(Network.Size), learnPercent));
        if (Network.In(70))
        {
            Network.Every(Network.OneOf(3, 10), AdvanceMove);
        }
    }

    // Merges from each other owner in turn.
    private IEnumerable<int> Repair(int node, int slot)
    {
        var copy = Copies[node, slot];
        var placement = copy.Placement;
        if (!placement.All.Contains(node) || Network.Now < _refillsFrom || !_repairing.Add(copy))
        {
            yield break;
        }

        var cut = copy.Cut;
        var losses = copy.Losses;
        var merged = new List<(int Node, bool IsKnown)>();
        foreach (var other in Network.Shuffled(placement.All.Where(other => other != node)))
        {
            var source = Copies[other, slot];
            var position = source.Position;
            var isKnown = source.IsKnown;
            var sourceLosses = source.Losses;
            var key = 0;
            for (; key < Copy.Keys && IsUnbroken(); key++)
            {
                copy.Merge(key, source.Values[key]);
                yield return _exchangeStep + Network.Below(2);
            }

            if (key == Copy.Keys && IsUnbroken())
            {
                copy.Reach(Broken == BrokenPosition.PositionFromEndOfExchange ? source.Position : position);
                merged.Add((other, isKnown));
                Network.Say?.Invoke($"n{node} has merged {slot} from n{other}, and is at {copy.Position}");
            }

            bool IsUnbroken() =>
                Network.Reaches(node, other)
                && copy.Placement == placement
                && source.Placement == placement
                && ((copy.Losses == losses && source.Losses == sourceLosses) || Broken == BrokenPosition.ExchangeOutlivesLoss);
        }

        _repairing.Remove(copy);
        if (copy.Losses == losses && copy.Placement == placement)
        {
            Conclude(copy, merged, Broken == BrokenPosition.LossOfLaterCut ? copy.Cut : cut);
        }
    }

    private void Conclude(Copy copy, List<(int Node, bool IsKnown)> merged, int cut)
    {
        var placement = copy.Placement;
        var hasMergedAll = merged.Count == placement.All.Length - 1;
        var isHopeless = hasMergedAll || (merged.Count > 0 && Broken == BrokenPosition.LossWithoutAllOwners);
        if (copy.Position < cut && isHopeless && Broken != BrokenPosition.LossIsNeverAccepted)
        {
            Network.Say?.Invoke($"records {copy.Position + 1} to {cut} are reported as lost");
            _hasReportedLoss = true;
            copy.Reach(cut);
        }

        var isRefilled = hasMergedAll || merged.Count(source => source.IsKnown && placement.Old.Contains(source.Node)) >= 2;
        if (isRefilled && !copy.IsKnown && _placements.Contains(placement))
        {
            copy.Sync();
            copy.IsKnown = true;
        }
    }

    // A former owner drops its copy without handing it over, as if it had been removed.
    private void Learn(int node, int percent)
    {
        var copy = Copies[node, 0];
        if (!Network.IsUp(node) || !(Network.IsCalm || Network.In(percent)))
        {
            return;
        }

        if (copy.Placement != _placements[0])
        {
            copy.Placement = _placements[0];
            Network.Say?.Invoke($"n{node} learns {copy.Placement}");
        }
        else if (!copy.Placement.All.Contains(node) && Network.In(30))
        {
            copy.Drop();
        }
    }

    private void AdvanceMove()
    {
        var now = _placements[0];
        var since = now.Since + 1;
        if (Network.IsCalm)
        {
            return;
        }

        if (now.Stage == Stage.Settled && Network.In(30))
        {
            _placements[0] = new Placement(since, Stage.Refilling, now.Old, Network.Shuffled(Enumerable.Range(0, Network.Size))[..3]);
            foreach (var gaining in _placements[0].New.Except(now.Old))
            {
                Copies[gaining, 0].IsKnown = false;
            }
        }
        else if (now.Stage == Stage.Refilling && Network.In(5))
        {
            _placements[0] = Placement.Settled(since, now.Old);
        }
        else if (now.Stage == Stage.Refilling && now.New.Except(now.Old).All(gaining => Copies[gaining, 0].IsKnown))
        {
            _placements[0] = new Placement(since, Stage.Switching, now.Old, now.New);
        }
        else if (now.Stage == Stage.Switching && now.Old.Count(owner => Copies[owner, 0].Placement == now) >= 2)
        {
            _placements[0] = Placement.Settled(since, now.New);
        }
    }
}
