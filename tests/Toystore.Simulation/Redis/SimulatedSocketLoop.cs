using Toystore.Node.Sockets;
using Toystore.Simulation.Scheduling;

namespace Toystore.Simulation.Redis;

/// <summary>
/// The context of a node's Redis connections, in the place of a <see cref="SocketLoop"/>. Steps that are due at the same moment share an
/// iteration, and so their requests share batches.
/// </summary>
internal sealed class SimulatedSocketLoop(Life life) : SynchronizationContext
{
    private readonly Queue<(SendOrPostCallback Run, object? State)> _steps = new();
    private bool _isDue;

    public override SynchronizationContext CreateCopy() => this;

    public override void Post(SendOrPostCallback d, object? state)
    {
        life.Loop.RequireOwnThread();
        _steps.Enqueue((d, state));
        ScheduleIteration();
    }

    private void ScheduleIteration()
    {
        if (!_isDue && _steps.Count > 0)
        {
            _isDue = true;
            life.Loop.After(TimeSpan.Zero, life, Iterate);
        }
    }

    private void Iterate()
    {
        SetSynchronizationContext(this);
        SocketLoop.RunIteration(TakeSteps);
        _isDue = false;
        ScheduleIteration();
    }

    // Steps that these add wait for the next iteration, so that one that keeps yielding lets the rest of the world run.
    private void TakeSteps()
    {
        for (var left = _steps.Count; left > 0; left--)
        {
            var (run, state) = _steps.Dequeue();
            run(state);
        }
    }
}
