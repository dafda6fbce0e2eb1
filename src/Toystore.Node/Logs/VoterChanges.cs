using System.Collections.Immutable;
using Toystore.Core;
using Toystore.Core.Logs;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Runtime;

namespace Toystore.Node.Logs;

/// <summary>
/// Keeps the logs with the right nodes. Every leader hands over to a better one. That of the main log also changes its voters, and begins
/// and ends set logs.
/// </summary>
/// <param name="term">The leader's term.</param>
/// <param name="log">The log.</param>
/// <param name="cluster">The topology.</param>
/// <param name="rank">The order of the voters.</param>
/// <param name="tryInheritAsync">Returns true once the log has what the ballots of an upgraded cluster have left.</param>
/// <param name="isRunningAsync">Returns true if a member has its part of the log running.</param>
/// <param name="isDrained">Returns true if a set log that is ending is no longer needed.</param>
/// <param name="changeAsync">Replaces the logs of a topology by those of other settings, unless they have changed meanwhile.</param>
/// <param name="time">The clock.</param>
internal sealed class VoterChanges(
    Term term,
    ReplicatedLog log,
    CurrentCluster cluster,
    LeaderRank rank,
    Func<Task<bool>> tryInheritAsync,
    Func<NodeId, Task<bool>> isRunningAsync,
    Predicate<LogId> isDrained,
    Func<Topology, ClusterSettings, Task> changeAsync,
    TimeProvider time
)
{
    private const int PromptHandOvers = 8;

    private static readonly TimeSpan BetweenTries = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan BetweenLateTries = TimeSpan.FromSeconds(5); // a better voter may be unable to lead for hours
    private static readonly TimeSpan DeputyStays = TimeSpan.FromSeconds(2); // the leader that it has replaced may be about to fail again

    private Deadline _nextTry = rank.Log.IsMain ? default : Deadline.After(DeputyStays, time);
    private (Topology? Under, ImmutableArray<SetLog> Logs) _planned;
    private Task _changing = Task.CompletedTask;
    private int _handOvers;
    private bool _couldLead = true;

    /// <summary>Takes the next step, if one is due. To be called once the term has committed an entry.</summary>
    public void Work()
    {
        var canLead = rank.CanLead;
        if (canLead != _couldLead)
        {
            _couldLead = canLead;
            _handOvers = 0;
        }
        else if (!_nextTry.HasPassed(time))
        {
            return;
        }

        _nextTry = Deadline.After(_handOvers < PromptHandOvers ? BetweenTries : BetweenLateTries, time);

        // Without enough disks no other voter could be elected, and this one still serves reads.
        if (!log.Disks.AreTooFew && rank.Successors().ToList() is { Count: > 0 } successors)
        {
            log.HandOver(successors[_handOvers++ % successors.Count]);
        }

        if (rank.Log.IsMain && _changing.IsCompleted)
        {
            _changing = ChangeAsync(cluster.Now);
        }
    }

    private async Task ChangeAsync(ClusterSnapshot now)
    {
        // A later generation may have begun during this turn. It needs its former voters until it has elected a leader.
        var present = now.Topology.Settings.Electorate!;
        if (present.Generation != term.Generation)
        {
            return;
        }

        // The new generation ends every term that could still add an inherited record.
        if (!present.IsOpen)
        {
            if (await tryInheritAsync())
            {
                await ChangeToAsync(VoterChoice.Next(present, present.Voters.Members));
            }

            return;
        }

        if (!present.Former.IsEmpty)
        {
            await ChangeToAsync(present with { Former = [] });
            return;
        }

        if (WithWantedSetLogs(now) is { } settings)
        {
            await changeAsync(now.Topology, settings);
            return;
        }

        var wanted = VoterChoice.Wanted(now.Topology, present.Voters.Members);
        if (!wanted.SequenceEqual(present.Voters.Members) && await AreReadyAsync(now, wanted))
        {
            await ChangeToAsync(VoterChoice.Next(present, wanted));
        }

        Task ChangeToAsync(Electorate next) => changeAsync(now.Topology, now.Topology.Settings with { Electorate = next });
    }

    // Returns null if the set logs are as they should be.
    private ClusterSettings? WithWantedSetLogs(ClusterSnapshot now)
    {
        var settings = now.Topology.Settings;
        if (_planned.Under != now.Topology)
        {
            _planned = (now.Topology, SetLogChoice.Next(now.Ring));
        }

        var ending = settings.SetLogs.Where(static each => each.IsEnding).Select(static each => each.Id).ToList();
        var wanted = _planned.Logs.RemoveAll(each => ending.Contains(each.Id) && isDrained(each.Id));
        if (wanted.SequenceEqual(settings.SetLogs))
        {
            return null;
        }

        // A new generation ends the term of any leader that does not know yet, and could lend to a log after it has been dropped.
        var present = settings.Electorate!;
        var endsMore = wanted.Any(each => each.IsEnding && !ending.Contains(each.Id));
        return settings with { SetLogs = wanted, Electorate = endsMore ? VoterChoice.Next(present, present.Voters.Members) : present };
    }

    // The change ends this term, and only a leader could undo it. So the new voters have to be able to elect one, and to commit.
    private async Task<bool> AreReadyAsync(ClusterSnapshot now, ImmutableArray<NodeId> wanted)
    {
        var present = now.Electorate!;
        var others = wanted.Remove(now.Self);
        var answers = await Task.WhenAll(others.Select(isRunningAsync));
        var missing = others.Where((_, index) => !answers[index]).ToList();
        return missing.TrueForAll(present.Voters.Members.Contains)
            && wanted.Length - missing.Count >= VoterChoice.Next(present, wanted).CommitQuorum;
    }
}
