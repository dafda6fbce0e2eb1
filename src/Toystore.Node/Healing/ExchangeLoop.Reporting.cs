using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Node.Peers;

namespace Toystore.Node.Healing;

/// <summary>Greetings and reports: the messages between members besides their exchanges.</summary>
internal sealed partial class ExchangeLoop
{
    /// <summary>Greets a member now, unless this node has yet to read its disk or is stopping.</summary>
    public async Task GreetAsync(NodeId other)
    {
        try
        {
            await GreetAsync(_isLoaded ? [other] : []);
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            // the node stops
        }
    }

    private async Task BeginAsync()
    {
        await GreetAsync(_others);
        if (_others.Length == 0)
        {
            await marks.BeginAloneAsync();
        }

        await introductions.RoundIsOverAsync();
        if (introductions.IsDecided && _introduced.TrySetResult())
        {
            // It is decided now whether this disk is an older copy of itself, so its tide may rise, and the others may hear of it.
            await RaiseTideAsync();
        }
    }

    private async Task GreetAsync(IEnumerable<NodeId> others)
    {
        var hello = introductions.Hello;
        await Task.WhenAll(
            others.Select(async other =>
            {
                if (await client.AskAsync(other, hello, Stopping) is RoundsAnswer.Marked marked)
                {
                    await introductions.HearAsync(other, marked);
                }
            })
        );
    }

    private async Task RaiseTideAsync()
    {
        _nextTide = Jittered(timing.BetweenTides);
        if (await life.RaiseTideAsync())
        {
            await GreetAsync(_others.Where(other => health(other).State != PeerState.Refusing));
        }
    }

    // Asks all members for their reports. One missing answer makes the survey useless, so no survey begins while a member is away.
    private async Task ReportAsync()
    {
        if (_others.Any(other => health(other).State == PeerState.Refusing))
        {
            return;
        }

        var round = new ReportRound(cluster().Topology);
        var goal = repair.Goal;
        var reports = await Task.WhenAll(
            _others.Select(async other =>
                (From: other, Answer: await client.AskAsync(other, new RoundsRequest.Report(goal), Stopping) as RoundsAnswer.Reported)
            )
        );
        if (await repair.ReportAsync(goal) is { } own)
        {
            round.Add(cluster().Self, own.Report);
        }

        foreach (var (from, answer) in reports)
        {
            if (answer is not null)
            {
                round.Add(from, answer.Report);
            }
        }

        if (round.IsComplete)
        {
            _passing = (round, Barrier(Stopping));
        }
    }

    // The log may have writes below the marks that no copy has yet. The round counts once they are here, and the loop goes on meanwhile.
    private async Task CompletePassedAsync()
    {
        if (_passing is (var round, { IsCompleted: true } passing))
        {
            _passing = null;
            round.BehindLog = await passing;
            repair.Complete(round);
            await RaiseAloneAsync();
        }
    }

    // Raises the floors of the slots that only this node owns. Exchanges raise those of the shared slots.
    private async Task RaiseAloneAsync()
    {
        var alone = repair.OwnedAlone();
        if (alone.Count > 0)
        {
            var now = stillness.Look(alone);
            await repair.RaiseAloneAsync(alone);
            if (now.Sum != _aloneSeen.Sum)
            {
                _aloneSeen = now;
            }
        }
    }

    private bool IsQuietAlone()
    {
        var alone = repair.OwnedAlone();
        return (alone.Count == 0 ? _schedules.Count > 0 : stillness.Holds(alone, _aloneSeen));
    }
}
