namespace Toystore.Core.Placement;

/// <summary>
/// The number of slots that may move at a time. A move counts from its beginning until its new owners have all data, or it is called off.
/// The rest of a move only changes the topology, and the next moves may copy data meanwhile.
/// </summary>
/// <param name="PerMember">The most moves in which one member gains or loses a copy; with 0, none begins.</param>
/// <param name="InAll">The most moves in the whole cluster; with 0, none begins.</param>
internal readonly record struct MoveLimits(int PerMember, int InAll)
{
    /// <summary>The default limits: 128 per member, 4096 in all.</summary>
    public static MoveLimits Default => new(128, 4096);

    /// <summary>
    /// Returns the limits for slots of a given size: per member as many as come to some 512 MiB, 128 to 4096, and 32 times as many in all.
    /// <paramref name="bytesEach"/>: the size of a slot; 0 if it is empty or unknown.
    /// </summary>
    public static MoveLimits ForSlotsOf(long bytesEach)
    {
        var perMember = (int)Math.Clamp((512L << 20) / Math.Max(1, bytesEach), 128, 4096);
        return new MoveLimits(perMember, 32 * perMember);
    }
}
