namespace Toystore.Node.Changes;

/// <summary>The intervals at which the driver of moves asks members and proposes topologies.</summary>
internal sealed record MoveTiming
{
    /// <summary>The shortest time between two questions to the members; a millisecond more for each member. Default 100 ms.</summary>
    public TimeSpan Quick { get; init; } = TimeSpan.FromMilliseconds(100);

    /// <summary>
    /// The longest time between two questions to the members. Below it, the time is a 16th of the topology's age. Default 2 s.
    /// </summary>
    public TimeSpan Slow { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The interval at which a node looks for work if nothing wakes it. Default 2 s.</summary>
    public TimeSpan Idle { get; init; } = TimeSpan.FromSeconds(2);

    /// <summary>The shortest time between two topologies ("documents") that the driver proposes. Default 200 ms.</summary>
    public TimeSpan BetweenTopologies { get; init; } = TimeSpan.FromMilliseconds(200);

    /// <summary>
    /// The time for which a new topology waits for more steps, as long as fewer than half of the moving slots would take one. Default 10 s.
    /// </summary>
    public TimeSpan WaitForMoreSteps { get; init; } = TimeSpan.FromSeconds(10);

    /// <summary>
    /// The time without a change after which the next member steps in, in case the first one cannot drive; twice as long for the member
    /// after it, and so on. Default 30 s.
    /// </summary>
    public TimeSpan StepIn { get; init; } = TimeSpan.FromSeconds(30);

    /// <summary>The time that a member has to answer. Default 1 s.</summary>
    public TimeSpan Answer { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The time between two attempts to remove lost members. Default 1 minute.</summary>
    public TimeSpan BetweenRemovals { get; init; } = TimeSpan.FromMinutes(1);
}
