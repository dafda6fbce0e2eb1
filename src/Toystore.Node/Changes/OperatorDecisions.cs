using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node.Changes;

/// <summary>Proposes changes that move no data, such as a setting or the level, with timeouts that suit a waiting operator.</summary>
internal sealed class OperatorDecisions(TopologyAgreement agreement, TimeProvider time)
{
    /// <summary>The report of a change whose outcome is unknown.</summary>
    public const string Undecided =
        "The acceptors did not agree in time, but may still do so. `toystore topology show` lists them and who is down. "
        + "Repeat the command when they are back.";

    // An order takes two steps with this timeout: deciding and spreading. Clients wait a little longer than both together.
    private static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan BetweenLooks = TimeSpan.FromMilliseconds(50);

    /// <summary>True if the changes are those of the level, the only ones that a cluster below the newest level takes.</summary>
    public bool ChangesLevel { get; init; }

    /// <summary>Proposes a change. Returns null if its outcome is unknown.</summary>
    public async ValueTask<TopologyOutcome?> DecideAsync(
        string what,
        Func<Edition, TopologyVerdict> change,
        CancellationToken cancellationToken
    )
    {
        using var limit = new CancellationTokenSource(WaitTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, limit.Token);
        try
        {
            return ChangesLevel
                ? await agreement.ChangeAtAnyLevelAsync(what, change, either.Token)
                : await agreement.ChangeAsync(what, change, either.Token);
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <summary>Waits until the reachable members use a topology, so that the operator finds the change at each of them.</summary>
    public async ValueTask SpreadAsync(Epoch epoch, CancellationToken cancellationToken)
    {
        var until = Deadline.After(WaitTimeout, time);
        bool hasSpread;
        do
        {
            hasSpread = (await agreement.HearAsync(cancellationToken)).Values.All(word =>
                word.Newest.Lineage != epoch.Lineage || word.Newest.Number >= epoch.Number
            );
            await Task.Delay(BetweenLooks, time, cancellationToken); // a member uses a topology a moment after it has received it
        } while (!hasSpread && !until.HasPassed(time));
    }
}
