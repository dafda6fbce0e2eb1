using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Voting;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Workloads;

namespace Toystore.Simulation.Ballots;

/// <summary>
/// All that workloads and oracles know of votes, ballots and rounds. No client can see or cause these, so everything else goes by replies
/// and by the stored copies, and holds for any way to order atomic operations.
/// </summary>
internal static class BallotEngine
{
    /// <summary>True if a write of a key may be only a vote at a node so far, and take effect when the idle slot is recovered.</summary>
    public static bool HasOpenVote(IClusterUnderTest cluster, int node, Key key) =>
        cluster.EngineOf(node)?.Votes.VoteOf(Slot.Of(key)).Open is not null;

    /// <summary>Returns the number of interrupted rounds that the running nodes have recovered. Their events are lost.</summary>
    public static long CountRecoveries(IClusterUnderTest cluster) =>
        Enumerable.Range(0, cluster.Nodes).Sum(node => cluster.EngineOf(node)?.Recoveries ?? 0);

    /// <summary>Has a node ask the leader of a key to recover its slot, several times at once, as any owner may at any time.</summary>
    public static Task RecoverAsync(IClusterUnderTest cluster, int node, Key key, int times) =>
        Task.WhenAll(
            Enumerable
                .Range(0, times)
                .Select(_ => cluster.AskNodeAsync(node, async engine => await engine.Commands.RecoverAsync(Slot.Of(key)), whenGone: false))
        );

    /// <summary>True for the record in which a round stores the replies of its jobs.</summary>
    public static bool IsReceipt(Key record) => Receipt.IsKey(record);

    /// <summary>
    /// Returns the settings for getting ballots ahead. In half of the banks, one or two new slots make a node get those of all accounts.
    /// </summary>
    public static BallotsAheadOptions AheadOf(BankPlan? bank) =>
        bank is null || bank.Salt % 2 == 0
            ? new BallotsAheadOptions()
            : new BallotsAheadOptions
            {
                Threshold = bank.Salt % 4 == 1 ? 1 : 2,
                SlotsAtOnce = 2,
                Slots = [.. Enumerable.Range(0, bank.Slots).Select(account => Slot.Of(bank.LedgerOf(account))).Distinct()],
            };
}
