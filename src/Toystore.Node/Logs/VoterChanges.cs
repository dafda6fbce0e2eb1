using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node.Logs;

/// <summary>Keeps the log with the right nodes while this one leads: it changes the voters, and hands over to a better leader.</summary>
/// <param name="log">The log.</param>
/// <param name="cluster">The topology.</param>
/// <param name="rank">The order of the voters.</param>
/// <param name="isRunningAsync">Returns true if a member has its part of the log running.</param>
/// <param name="changeAsync">Replaces an electorate by another in the topology, unless it has changed meanwhile.</param>
/// <param name="time">The clock.</param>
internal sealed class VoterChanges(
    ReplicatedLog log,
    CurrentCluster cluster,
    LeaderRank rank,
    Func<NodeId, Task<bool>> isRunningAsync,
    Func<Electorate, Electorate, Task> changeAsync,
    TimeProvider time
)
{
    private const int PromptHandOvers = 8;

    private static readonly TimeSpan BetweenTries = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan BetweenLateTries = TimeSpan.FromSeconds(5); // a better voter may be unable to lead for hours

    private Deadline _nextTry;
    private Task _changing = Task.CompletedTask;
    private int _handOvers;

    /// <summary>Takes the next step, if one is due. To be called once the term has committed an entry.</summary>
    public void Work()
    {
        if (!_nextTry.HasPassed(time) && !(rank.IsStopping && _handOvers == 0))
        {
            return;
        }

        _nextTry = Deadline.After(_handOvers < PromptHandOvers ? BetweenTries : BetweenLateTries, time);
        if (rank.Successors().ToList() is { Count: > 0 } successors)
        {
            log.HandOver(successors[_handOvers++ % successors.Count]);
        }

        if (_changing.IsCompleted)
        {
            _changing = ChangeAsync(cluster.Now);
        }
    }

    private async Task ChangeAsync(ClusterSnapshot now)
    {
        var present = now.Topology.Settings.Electorate!;
        if (!present.Former.IsEmpty)
        {
            await changeAsync(present, present with { Former = [] });
            return;
        }

        // The election needs a majority of the new voters, so each of them has to be running first.
        var wanted = VoterChoice.Wanted(now.Topology, present.Voters.Members);
        if (!wanted.SequenceEqual(present.Voters.Members))
        {
            var added = await Task.WhenAll(wanted.Except(present.Voters.Members).Select(isRunningAsync));
            if (!added.Contains(false))
            {
                await changeAsync(present, VoterChoice.Next(present, wanted));
            }
        }
    }
}
