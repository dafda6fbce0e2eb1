using Toystore.Core.Versions;

namespace Toystore.Simulation.Histories;

/// <summary>Evidence that a number of owners know of a write, from an acknowledgement or a read.</summary>
/// <param name="Copies">How many owners knew.</param>
/// <param name="Since">The moment from which disk losses count against these owners.</param>
/// <param name="Known">It holds for everything that begins after this moment.</param>
/// <param name="IsDurable">True if they had it on their disks, so that a power cut cannot take it.</param>
/// <param name="Floor">Under last-write-wins: they hold this dot or a higher one.</param>
/// <param name="By">The operation that proves it.</param>
internal sealed record Fact(int Copies, long Since, long Known, bool IsDurable, Dot Floor, Operation By)
{
    /// <summary>True if these owners were a write quorum. Moves preserve nothing less.</summary>
    public required bool IsWhole { get; init; }

    /// <summary>The group that these owners belong to.</summary>
    public Group Group { get; init; } = By.Group;
}
