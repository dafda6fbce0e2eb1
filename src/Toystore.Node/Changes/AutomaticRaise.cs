using Microsoft.Extensions.Logging;
using Toystore.Core;

namespace Toystore.Node.Changes;

/// <summary>
/// Raises a cluster that an earlier release has left at an old level. This release serves only at the newest level, so each of its nodes
/// waits here after its start, and keeps proposing the raise until one of them succeeds (docs/protocols/levels.md).
/// </summary>
/// <param name="level">Checks that the members are ready, and proposes the raise.</param>
/// <param name="without">The members that the raise need not wait for.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed class AutomaticRaise(LevelChange level, IReadOnlyList<string> without, TimeProvider time, ILogger logger)
{
    private const int TriesInSilence = 8; // members that start together need no warning
    private static readonly TimeSpan BetweenTries = TimeSpan.FromMilliseconds(250);

    private readonly TaskCompletionSource _raised = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string? _problem;

    /// <summary>The reason why this node waits, and what an operator can do; null unless it waits for the raise.</summary>
    public string? Problem => _raised.Task.IsCompleted ? null : _problem;

    /// <summary>Completes when this node has stopped proposing. A proposal may outlast the wait, since it has to become final.</summary>
    public Task Ended { get; private set; } = Task.CompletedTask;

    /// <summary>Ends the wait. To be called once this node's engine follows a topology of the newest level.</summary>
    public void NoteRaised() => _raised.TrySetResult();

    /// <summary>Waits until the cluster has been raised, by any node or by an operator.</summary>
    /// <param name="from">The level that the cluster has now.</param>
    /// <param name="mayVote">Completes when this node's acceptor may vote.</param>
    /// <param name="cancellationToken">Cancelled when the node stops.</param>
    public async Task WaitAsync(int from, Task mayVote, CancellationToken cancellationToken)
    {
        _problem = PendingRaise.Opening(from);
        Ended = ProposeAsync(mayVote, cancellationToken);
        using var stop = cancellationToken.Register(() => _raised.TrySetCanceled(cancellationToken));
        await _raised.Task; // WaitAsync would continue on the thread pool, outside a simulation
        logger.Raised(from, ClusterLevel.Newest);
    }

    private async Task ProposeAsync(Task mayVote, CancellationToken cancellationToken)
    {
        try
        {
            await mayVote.WaitAsync(cancellationToken);
            string? logged = null;
            for (var tries = 1; !_raised.Task.IsCompleted; tries++)
            {
                _problem = await level.TryRaiseAsync(without, cancellationToken) ?? _problem;
                if (tries > TriesInSilence && Problem is { } problem && problem != logged)
                {
                    logged = problem;
                    logger.WaitsForRaise(problem);
                }

                await Task.Delay(BetweenTries, time, cancellationToken);
            }
        }
        catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
        {
            // the node stops
        }
        catch (Exception problem)
        {
            _raised.TrySetException(problem); // the node cannot start, and says why
        }
    }
}
