using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Jobs;

namespace Toystore.Node.Rounds;

/// <summary>
/// Predicts the keys that later jobs will use without naming them, so that one quorum read fetches them all. The scripts of a job-queue
/// library each use a few such keys, and the round would otherwise wait for separate reads for each script.
/// </summary>
/// <param name="jobs">All jobs of the work, in order.</param>
/// <param name="keys">The open keys.</param>
/// <param name="execution">Runs a job on these keys.</param>
/// <param name="mustStop">Returns true if there is no time or memory for another run.</param>
internal sealed class KeyScout(Job[] jobs, Keyspace keys, JobExecution execution, Func<bool> mustStop)
{
    private const int RunsOfJob = 4; // on average; keys that no guess finds would otherwise cost n jobs n * n runs

    private int _runsLeft = RunsOfJob * jobs.Length;

    /// <summary>Runs a job and those after it on guesses, and undoes them. Returns the keys that they use and that are not open.</summary>
    public IReadOnlyList<Key> KeysFrom(Job first, ulong seed)
    {
        if (_runsLeft <= 0 || (!first.IsTransaction && ReferenceEquals(first, jobs[^1])))
        {
            return [];
        }

        var before = keys.Journal.Count;
        var permit = keys.Permit;
        try
        {
            keys.Guessing(() =>
            {
                RunFrom(first, seed);
                return Reply.Ok;
            });
            return [];
        }
        catch (KeysNeededException needed)
        {
            return needed.Keys;
        }
        catch (QueryNeededException)
        {
            return []; // each job runs its own queries
        }
        finally
        {
            keys.UndoTo(before);
            _ = keys.TakeRefusals();
            keys.Permit = permit;
        }
    }

    private void RunFrom(Job first, ulong seed)
    {
        foreach (var job in jobs.SkipWhile(job => !ReferenceEquals(job, first)))
        {
            _runsLeft--;
            if (_runsLeft < 0 || mustStop() || !execution.TryActAsUserOf(job) || !execution.Run(job, seed, isBrief: true).HasReplied)
            {
                return;
            }
        }
    }
}
