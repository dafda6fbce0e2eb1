using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Programs;

/// <summary>Runs five idle nodes.</summary>
internal static class IdleMeasure
{
    // The warm-up. JIT compilation takes longer than simulating an idle hour.
    private static readonly TimeSpan Before = TimeSpan.FromMinutes(10);

    /// <summary>Measures a span of virtual time on this thread, after a warm-up run.</summary>
    public static IdleFigures Run(TimeSpan span, TimeProvider time)
    {
        Measure(Before, time);
        return Measure(span, time);
    }

    private static IdleFigures Measure(TimeSpan span, TimeProvider time)
    {
        var began = time.GetTimestamp();
        var world = new World(1, new Shape { Members = 5 });
        world.Loop.Run(
            async () =>
            {
                await world.StartAllAsync();
                await world.Loop.PassAsync(span);
            },
            () => world.Violations.First is not null
        );
        return new IdleFigures(
            TimeSpan.FromTicks(world.Loop.Now),
            time.GetElapsedTime(began),
            world.Loop.Steps,
            world.Violations.First?.Text
        );
    }
}
