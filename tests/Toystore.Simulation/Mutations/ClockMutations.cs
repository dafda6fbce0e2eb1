using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Mutations;

/// <summary>Mistakes about wrong clocks (docs/protocols/clocks.md).</summary>
internal static class ClockMutations
{
    private const string Clock = "src/Toystore.Node/Runtime/ClusterClock.cs";
    private const string Monitor = "src/Toystore.Node/Membership/ClockMonitor.cs";

    public static IReadOnlyList<Mutation> All { get; } =
    [
        .. new Mutation[]
        {
            new(
                "clock-jump-followed",
                "A node follows a jump of its clock until the next regular comparison.",
                new Edit(Clock, "_trust.AfterStep(step, Members())", "_trust.AfterStep(step, IsPlanted ? 1 : Members())")
            ),
            new(
                "clock-unchecked-at-start",
                "A node that starts ignores the clocks in the members' greetings.",
                new Edit(Monitor, "if (_compared.Contains(from))", "if (IsPlanted || _compared.Contains(from))")
            ),
        }.Select(static mutation => mutation with { From = (int)Shape.FirstWithWrongClock + 500_000 }),
    ];
}
