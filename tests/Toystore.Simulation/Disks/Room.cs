namespace Toystore.Simulation.Disks;

/// <summary>What room is left on a disk.</summary>
internal enum Room
{
    /// <summary>Enough.</summary>
    Enough,

    /// <summary>Less than the reserve: the store accepts only system records and writes that free space.</summary>
    Reserve,

    /// <summary>So little that it takes nothing.</summary>
    None,
}
