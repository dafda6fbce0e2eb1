using Toystore.Core.Membership;

namespace Toystore.Node.Membership;

// The start of membership, from the records on the disk to the first packets.
internal sealed partial class MembershipLoop
{
    private async Task BeginAsync()
    {
        await Task.Yield();
        var stopping = _stopping.Token;
        var known = await _records.ReadMembersAsync(stopping);
        var (end, isLost) = await _records.ReadEndAsync(stopping);
        var first = IncarnationClock.First(_time.GetUtcNow(), end, isLost ? AheadIfRecordLost : _setup.ClockSkewMax);
        await Keys.BeginAsync(stopping);
        _generation = (ulong)_random.NextInt64(1, long.MaxValue);
        var places = _places;
        var member = _member;
        var swim = new Swim(_setup.Self, first, _setup.FactsOf(member, _generation), _setup.Options, Keys.NewSeal(), _random);
        swim.Admit(Now, places.Has);
        if (!known.IsEmpty)
        {
            swim.Restore(known.Span);
        }

        await ReserveAsync(swim.Incarnation, stopping);
        Aftermath after;
        lock (_gate)
        {
            if (stopping.IsCancellationRequested)
            {
                return;
            }

            // The keys and the topology may have changed while the disk reserved incarnations.
            swim.Seal = Keys.NewSeal();
            swim.Topology = _epoch;
            swim.IsNear = IsNear;
            if (places != _places)
            {
                swim.Admit(Now, _places.Has);
            }

            _swim = swim;
            _logger.Begun(_places.Endpoints.Count - 1, swim.Incarnation, swim.View.Members.Length - 1);
            swim.Start(Now, _places.Seeds(_setup.Self), _effects);
            if (member != _member)
            {
                swim.Publish(Now, _setup.FactsOf(_member, _generation));
            }

            after = EndTurn();
        }

        var contacts = (after.Calls ?? []).ConvertAll(StartCall);
        Finish(after with { Calls = null });
        await Task.WhenAll(contacts);
    }
}
