namespace Toystore.Core.Placement;

/// <summary>
/// The numbers of the topologies in which each slot last changed, and with which each ownership began. Immutable, without an object for
/// each slot.
/// </summary>
internal sealed class Tenures
{
    private readonly ulong[] _since;
    private readonly int[] _starts;
    private readonly ulong[] _begun;

    private Tenures(ulong[] since, int[] starts, ulong[] begun)
    {
        _since = since;
        _starts = starts;
        _begun = begun;
    }

    /// <summary>The number of the topology in which each slot last changed.</summary>
    public ReadOnlySpan<ulong> Since => _since;

    /// <summary>The numbers that <see cref="Begun"/> returns, for all slots one after another.</summary>
    public ReadOnlySpan<ulong> AllBegun => _begun;

    /// <summary>
    /// Returns the number of the topology with which each node began to own the slot: first for its owners, in order, then for the gaining
    /// owners that do not own it yet, in order.
    /// </summary>
    public ReadOnlySpan<ulong> Begun(int slot) => _begun.AsSpan(_starts[slot], _starts[slot + 1] - _starts[slot]);

    /// <summary>Counts the owners that each slot has in any stage.</summary>
    public static int[] CountHolders(OwnerTable owners, OwnerTable gaining)
    {
        var counts = new int[Slot.Count];
        for (var slot = 0; slot < counts.Length; slot++)
        {
            var present = owners.Owners(slot);
            counts[slot] = present.Length;
            foreach (var gainer in gaining.Owners(slot))
            {
                counts[slot] += present.Contains(gainer) ? 0 : 1;
            }
        }

        return counts;
    }

    /// <summary>
    /// Creates tenures from arrays, which are not copied. Null unless every slot and every one of its owners has a number, from 1 to
    /// <paramref name="newest"/>, and no ownership began after the slot last changed.
    /// </summary>
    public static Tenures? Create(int[] holders, ulong[] since, ulong[] begun, ulong newest)
    {
        var starts = new int[Slot.Count + 1];
        for (var slot = 0; slot < Slot.Count; slot++)
        {
            starts[slot + 1] = starts[slot] + holders[slot];
            if (since[slot] is 0 || since[slot] > newest || starts[slot + 1] > begun.Length)
            {
                return null;
            }

            foreach (var number in begun.AsSpan(starts[slot], holders[slot]))
            {
                if (number is 0 || number > since[slot])
                {
                    return null;
                }
            }
        }

        return starts[Slot.Count] == begun.Length ? new Tenures(since, starts, begun) : null;
    }
}
