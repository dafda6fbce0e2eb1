using Toystore.Core.Placement;

namespace Toystore.Core.Agreement;

/// <summary>
/// One decision of the register: the choice of the decree that follows a given one. Identified by the epoch and fingerprint of the given
/// decree; the first decision follows a list of seeds, which has no epoch.
/// </summary>
/// <param name="After">The epoch of the decree whose acceptors decide; 0 of lineage 0 for a list of seeds.</param>
/// <param name="Fingerprint">The fingerprint of that decree, or of the list.</param>
internal readonly record struct Instance(Epoch After, ulong Fingerprint)
{
    /// <summary>True for the first decision of a cluster, which its seeds make.</summary>
    public bool IsFounding => After == default;

    /// <summary>
    /// True if <paramref name="decree"/> may be chosen here: it has the next number of the lineage (or, as the first, number 1 of any
    /// lineage), and names the decree or list that this instance follows.
    /// </summary>
    public bool Admits(Decree decree) =>
        decree.Previous == Fingerprint
        && decree.Epoch.Number == After.Number + 1
        && (IsFounding ? decree.Origin == Fingerprint : decree.Epoch.Lineage == After.Lineage);

    /// <summary>Returns the number of acceptors that make a majority.</summary>
    public static int Majority(int acceptors) => (acceptors / 2) + 1;
}
