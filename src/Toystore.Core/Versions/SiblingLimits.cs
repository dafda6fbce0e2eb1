namespace Toystore.Core.Versions;

/// <summary>
/// Limits on the concurrent values of a key. They apply to writes, never to merges, and no value is ever dropped because of them.
/// </summary>
/// <param name="CountWarn">The number of values at which a warning is logged.</param>
/// <param name="CountMax">The maximum number of values. A write that would exceed it is refused.</param>
/// <param name="BytesMax">The maximum size of all values together, in bytes. A write that would exceed it is refused.</param>
internal sealed record SiblingLimits(int CountWarn, int CountMax, long BytesMax)
{
    /// <summary>
    /// True if a client that had seen <paramref name="seen"/> may add a value of this size. <paramref name="siblings"/>: the number of
    /// values that the key then has.
    /// </summary>
    public bool Admit(Container current, VersionVector seen, int valueBytes, out int siblings)
    {
        siblings = 1;
        var bytes = (long)valueBytes;
        foreach (var sibling in current.Siblings)
        {
            if (!seen.Covers(sibling.Dot))
            {
                siblings++;
                bytes += sibling.Value.Length;
            }
        }

        return siblings == 1 || (siblings <= CountMax && bytes <= BytesMax);
    }
}
