using Toystore.Core.Versions;

namespace Toystore.Core.Healing;

/// <summary>The verdict on a container that another member sends outside an exchange.</summary>
internal enum Admission : byte
{
    /// <summary>Accepted: the container is merged.</summary>
    Taken = 0,

    /// <summary>
    /// Refused: the container brings a new write whose dot is not above the mark. The coordinator adopts the mark and mints a new dot.
    /// </summary>
    TooLow = 1,

    /// <summary>
    /// Refused: the container brings an old write, and may have been read before this member last reported. The sender must read its store
    /// again, and send what it then holds.
    /// </summary>
    Stale = 2,
}

/// <summary>
/// Decides which containers a member accepts once it has reported its mark (docs/protocols/floors.md, rules 5 and 9). A floor rests on what
/// members hold. A copy that is in flight meanwhile, and whose holders have lost it, appears in no report. If it were accepted after the
/// floor has passed it, its own write would be dropped as known but its context believed: the versions that it claims to replace would
/// vanish with it.
/// </summary>
internal static class Admissions
{
    /// <summary>
    /// Decides on <paramref name="incoming"/>. <paramref name="held"/>: this member's container of the key, with no floor but its own.
    /// <paramref name="newest"/>: the dot of the new write that arrives; default for a copy. <paramref name="isPresent"/>: true if the
    /// message carries the receiver's present stamp.
    /// </summary>
    public static Admission Of(Container held, Container incoming, Dot newest, HybridTime mark, bool isPresent) =>
        Of((VersionView)held, incoming, newest, mark, isPresent);

    /// <summary>Decides on containers of either form.</summary>
    internal static Admission Of(in VersionView held, in VersionView incoming, Dot newest, HybridTime mark, bool isPresent)
    {
        if (newest != default && newest.Time <= mark && !Knows(held, newest))
        {
            return Admission.TooLow;
        }

        for (var index = 0; !isPresent && index < incoming.LiveCount; index++)
        {
            var dot = incoming.LiveAt(index);
            if (dot != newest && dot.Time <= mark && !Knows(held, dot))
            {
                return Admission.Stale;
            }
        }

        return isPresent || incoming.Packed.IsEmpty || KnowsOldElements(held, incoming, newest, mark) ? Admission.Taken : Admission.Stale;
    }

    private static bool KnowsOldElements(in VersionView held, in VersionView incoming, Dot newest, HybridTime mark)
    {
        foreach (var element in incoming.Packed)
        {
            if (element.Dot != newest && element.Dot.Time <= mark && !Knows(held, element.Dot) && !held.Packed.Has(element.Dot))
            {
                return false;
            }
        }

        return true;
    }

    // A dot below the floor is no proof that this member has seen it.
    private static bool Knows(in VersionView held, Dot dot) => held.Holds(dot) || (dot.Time > held.Floor && held.Covers(dot));
}
