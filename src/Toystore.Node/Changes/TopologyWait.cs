using Microsoft.Extensions.Logging;
using Toystore.Core.Placement;

namespace Toystore.Node.Changes;

/// <summary>A starting node's wait for the first topology that it may use, and the reason why it still waits.</summary>
internal sealed class TopologyWait(ILogger logger)
{
    // A problem that is over in a moment, as when all members start together, needs no warning.
    private const int WaitsBeforeWarning = 5;

    private readonly TaskCompletionSource<Topology> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile string? _problem = "The node is starting.";
    private int _waits;
    private readonly HashSet<string> _logged = []; // at most a few for each member

    /// <summary>Completes with the first topology that this node may use.</summary>
    public Task<Topology> First => _first.Task;

    /// <summary>True once the wait has ended, or was cancelled.</summary>
    public bool IsOver => _first.Task.IsCompleted;

    /// <summary>The reason why this node has no topology yet, in a sentence; null if it has one.</summary>
    public string? Problem => _problem;

    /// <summary>Notes why the node waits, and logs the reason if the wait lasts.</summary>
    public void Say(string problem)
    {
        _problem = problem;
        _waits++;
        if (_waits > WaitsBeforeWarning && _logged.Add(problem))
        {
            logger.Waits(problem);
        }
    }

    /// <summary>Ends the wait with a topology.</summary>
    public void End(Topology topology)
    {
        _problem = null;
        _first.TrySetResult(topology);
    }

    /// <summary>Ends the wait without a topology, because the node stops.</summary>
    public void Cancel(CancellationToken stopping) => _first.TrySetCanceled(stopping);
}
