using Toystore.Core.Membership;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Scheduling;

namespace Toystore.Simulation.Worlds;

/// <summary>One run of one seed.</summary>
internal static class SimulationRun
{
    /// <summary>Seeds that differ by a multiple of this are <em>variants</em>: only their shape and their faults are the same.</summary>
    public const ulong VariantStep = 1_000_000_000;

    /// <summary>The first variant under <c>order slot</c>, with set logs. Those up to <see cref="FirstLocal"/> are.</summary>
    public const ulong FirstBySlot = 250 * VariantStep;

    /// <summary>
    /// The first variant whose plain keys are local, so that Dynamo serves them alone. Beside the log, most of its mistakes stay hidden.
    /// </summary>
    public const ulong FirstLocal = 500 * VariantStep;

    /// <summary>The first seed whose nodes have a cluster key. The seeds below it are too many to change what each of them does.</summary>
    public const ulong FirstWithKey = 1000 * VariantStep;

    /// <summary>Runs a seed to its end, or to the first thing that is wrong. Everything happens on the calling thread.</summary>
    public static RunResult Run(ulong seed, RunOptions? options = null)
    {
        var shape = Shape.Draw(seed);
        var faults = options?.Faults ?? FaultSchedule.Draw(seed % VariantStep, shape);
        var world = new World(seed, shape, options?.Listener, seed >= FirstWithKey ? OneKey() : null);
        var scenario = new Scenario(world, faults);
        try
        {
            world.Loop.Run(scenario.RunAsync, () => world.Violations.First is not null);
        }
        catch (EscapedException e)
        {
            world.Violations.Add(FailureKind.Escaped, "EventLoop", e.Message);
        }
        catch (StuckException e)
        {
            world.Violations.Add(FailureKind.Stuck, "EventLoop", e.Message);
        }
        catch (Exception e)
        {
            world.Violations.Add(FailureKind.NodeThrew, "EventLoop", e.ToString());
        }

        var wrong = world.Violations.First;
        return new RunResult(
            seed,
            wrong?.Kind ?? FailureKind.None,
            wrong?.Oracle,
            wrong?.Text,
            [.. world.Trace.Last],
            world.Trace.Hash,
            TimeSpan.FromTicks(world.Loop.Now),
            scenario.Figures,
            shape.ToString(),
            faults
        );
    }

    private static KeyRing OneKey()
    {
        _ = ClusterKey.TryCreate(new byte[32], out var key);
        _ = KeyRing.Empty.Add(key!, out var ring);
        return ring;
    }
}
