using Toystore.Commands;
using Toystore.Core;

namespace Toystore.Node.Jobs;

/// <content>
/// Finds the unnamed keys of later jobs when one job misses some. Each script of a job queue uses a few, and would otherwise have the
/// round wait for quorum reads of its own.
/// </content>
internal sealed partial class CommandWork
{
    private const int ScoutingsOfJob = 4; // on average; keys that no guess finds would otherwise cost n jobs n * n runs

    private (long RunsLeft, Deadline Until)? _scouting; // null until a job has missed keys

    // Runs a job and those after it on guesses, and undoes them. Returns the keys that they use and that are not open.
    private IReadOnlyList<Key> Scout(Job first, ulong seed)
    {
        var all = Jobs();
        var (runsLeft, until) = _scouting ??= (ScoutingsOfJob * all.Count(), Deadline.After(_deadline.Remaining(Time) / 4, Time));
        if (runsLeft <= 0 || (!first.IsTransaction && ReferenceEquals(first, all.Last())))
        {
            return [];
        }

        var (before, permit) = (_keys.Journal.Count, _keys.Permit);
        try
        {
            _keys.Guessing(() =>
            {
                foreach (var job in all.SkipWhile(job => !ReferenceEquals(job, first)))
                {
                    if (
                        runsLeft-- <= 0
                        || IsFull
                        || until.HasPassed(Time)
                        || !TakePermitOf(job)
                        || Run(job, seed, isBrief: true).Reply is null
                    )
                    {
                        break;
                    }
                }

                return Reply.Ok;
            });
            return [];
        }
        catch (KeysNeededException needed)
        {
            return needed.Keys;
        }
        finally
        {
            _keys.UndoTo(before);
            _ = _keys.TakeRefusals();
            (_keys.Permit, _scouting) = (permit, (runsLeft, until));
        }
    }

    private IEnumerable<Job> Jobs()
    {
        for (var request = _first; request is not null; request = request.Next)
        {
            foreach (var job in request.Jobs)
            {
                yield return job;
            }
        }
    }
}
