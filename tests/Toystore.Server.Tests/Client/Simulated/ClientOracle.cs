namespace Toystore.Tests.Client.Simulated;

/// <summary>Checks each call of a world against the client's promise (docs/guarantees.md, "The .NET client").</summary>
internal static class ClientOracle
{
    private static readonly TimeSpan AddedMax = TimeSpan.FromSeconds(1.5);
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan Noticing = TimeSpan.FromSeconds(0.5); // of the end of an outage, by probes

    /// <summary>Returns the rules that calls have broken.</summary>
    public static IEnumerable<string> ViolationsIn(ClientWorld world) =>
        from call in world.Cluster.Calls.Values
        let problem = ProblemOf(call, world.Outages) ?? ProblemInHang(call, world)
        where problem is not null
        select $"{problem}: {call.Kind} {call.Name}, from {call.Began.TotalSeconds:0.000} to {call.Ended.TotalSeconds:0.000}, last at {call.Connection?.Node.Id}. {call.Detail}";

    private static string? ProblemOf(FakeCall call, List<(TimeSpan From, TimeSpan Until)> outages)
    {
        if (call.Kind != FakeCallKind.Read && call.Runs > (call.Outcome == FakeOutcome.NotDone ? 0 : 1))
        {
            return $"A write that is {call.Outcome} ran {call.Runs} times";
        }

        var outage = outages.FindLast(outage => outage.From <= call.Ended && call.Began <= outage.Until + Noticing);
        return call.Outcome switch
        {
            FakeOutcome.Stale => "A read is stale that a majority would have answered",
            FakeOutcome.Done when call.Runs == 0 => "A call is done that never ran",
            FakeOutcome.Done => IsLate(call, outage.Until) ? "The client added too much time" : null,
            FakeOutcome.Unknown when MayGoElsewhere(call) && outage == default && !call.WasRefusedByCluster =>
                "A numbered write is unknown that the cluster would have served",
            FakeOutcome.Unknown when MayGoElsewhere(call) => null,
            FakeOutcome.Unknown when call.WasSentIntoSilence => "A write was sent to a node that was silent",
            FakeOutcome.Unknown => call.Connection?.FaultedAt >= call.Began ? null : "A write is unknown without a fault",
            _ when call.WasRefusedByCluster || call.Kind == FakeCallKind.Impossible => null,
            _ when outage == default => "A call failed that the cluster would have served",
            _ => ProblemInOutage(call, outage.From, outage.Until),
        };
    }

    private static string? ProblemInHang(FakeCall call, ClientWorld world)
    {
        var hangs = world.Hangs.Where(hang => hang.Nodes.Contains(call.Connection?.Node!));
        var isHeld = hangs.Any(hang => Earlier(call.Ended, hang.Until) - Later(call.Began, hang.From) > AddedMax);
        return call.Kind is FakeCallKind.Script or FakeCallKind.Wait && isHeld ? "A call of a queue waited for a hung node" : null;

        static TimeSpan Earlier(TimeSpan one, TimeSpan other) => one < other ? one : other;

        static TimeSpan Later(TimeSpan one, TimeSpan other) => one > other ? one : other;
    }

    private static bool MayGoElsewhere(FakeCall call) => call is { Kind: FakeCallKind.Read } or { IsNumbered: true, WasToldToMerge: false };

    // A write without a number that has reached a node before that hung has to wait for it.
    private static bool IsLate(FakeCall call, TimeSpan outageEnd)
    {
        var heldUntil = MayGoElsewhere(call) ? default : call.Connection!.FaultedAt.GetValueOrDefault();
        var isHeld = heldUntil >= call.Began && heldUntil <= call.Ended && !call.WasSentIntoSilence;
        var couldBegin = call.Began > outageEnd ? call.Began : outageEnd;
        return !isHeld && call.Ended - couldBegin > call.ClusterTime + call.LostTime + AddedMax;
    }

    private static string? ProblemInOutage(FakeCall call, TimeSpan from, TimeSpan until)
    {
        if (call.Ended - from < Timeout && call.Ended - call.Began < Timeout)
        {
            return "A call did not wait for a short outage to end";
        }

        var isOutageKnown = call.Began - from > 2 * Timeout + AddedMax && call.Ended < until;
        return isOutageKnown && call.Ended - call.Began > AddedMax ? "A call waited in an outage that had lasted a whole timeout" : null;
    }
}
