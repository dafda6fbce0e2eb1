namespace Toystore.Tests.Model.Log.Positions;

// The faults of disks. Most runs lose one disk or record at a time, which must lose no data. The others lose any number.
internal sealed partial class PositionWorld
{
    private bool _mayLoseData;

    // A refill takes longer than a cut waits for its reports, so no cut counts a lost disk that already passes for refilled.
    private int _refillsFrom;

    private void StartFaults()
    {
        _mayLoseData = Network.In(10);
        var lossPercent = _mayLoseData ? 50 : Network.OneOf(0, 20, 50);
        Network.Crashed += LoseUnsynced;
        Network.Every(Network.OneOf(15, 40), () =>
        {
            if (Network.IsCalm)
            {
                return;
            }

            if (Network.In(lossPercent))
            {
                LoseData(Network.Below(Network.Size));
            }
            else
            {
                Log.Disturb();
            }
        });
    }

    private void LoseUnsynced(int node)
    {
        for (var slot = 0; slot < Slots; slot++)
        {
            Copies[node, slot].LoseUnsynced();
        }
    }

    private void LoseData(int node)
    {
        if (!_mayLoseData && Unrefilled().Any(other => other != node))
        {
            return;
        }

        _refillsFrom = Network.Now + Leader.CutWait;
        if (Network.In(50))
        {
            var slot = Network.Below(Slots);
            Network.Say?.Invoke($"n{node} has a damaged record in {slot}");
            Copies[node, slot].Damage(Network.Below(Copy.Keys));
            return;
        }

        Network.Say?.Invoke($"n{node} gets a new disk");
        Network.Crash(node, 5);
        for (var slot = 0; slot < Slots; slot++)
        {
            Copies[node, slot].Wipe();
        }
    }

    // Returns the nodes that have lost data and are not refilled yet.
    private IEnumerable<int> Unrefilled() =>
        from slot in Enumerable.Range(0, Slots)
        from owner in _placements[slot].Stage == Stage.Refilling ? _placements[slot].Old : _placements[slot].All
        where !Copies[owner, slot].IsKnown
        select owner;
}
