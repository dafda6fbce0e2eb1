using Toystore.Core.Bytes;
using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>
/// The set of processes, one of each member, that answered a round of reports, as a 64-bit hash: equal for two rounds exactly if the
/// processes are the same (to 2^-64). 0 means no set.
/// </summary>
internal readonly record struct ProcessSet(ulong Hash)
{
    /// <summary>No set.</summary>
    public static ProcessSet None => default;

    /// <summary>
    /// Returns the set of these processes, in any order. Of the topology it covers only the lineage: the number grows whenever a slot
    /// moves, and the processes themselves show who the members are.
    /// </summary>
    public static ProcessSet Of(ulong lineage, IEnumerable<ActorId> processes)
    {
        var hash = SplitMix.Mix(lineage);
        var count = 0UL;
        foreach (var process in processes.Order())
        {
            hash = SplitMix.Mix(SplitMix.Mix(hash ^ process.Node.Value) ^ process.Generation);
            count++;
        }

        hash = SplitMix.Mix(hash ^ count);
        return new ProcessSet(hash == 0 ? 1 : hash);
    }
}
