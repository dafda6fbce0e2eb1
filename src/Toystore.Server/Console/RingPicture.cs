using Toystore.Core.Placement;

namespace Toystore.Server.Console;

/// <summary>The owners of all slots in the form that the browser draws: members are numbers, to keep it short.</summary>
/// <param name="Members">The ids of the members. The index of an id is the member's number.</param>
/// <param name="Ranges">Runs of slots with the same owners: the first slot, then the numbers of the owners.</param>
/// <param name="Moves">The future owners of the ranges that move, by the index of the range.</param>
internal sealed record RingPicture(IReadOnlyList<string> Members, IReadOnlyList<int[]> Ranges, IReadOnlyDictionary<int, int[]> Moves)
{
    /// <summary>Converts the ring to this form. Owners that are no longer members are numbered after the members.</summary>
    public static RingPicture Of(RingStatus ring)
    {
        var members = ring.Members.Select(static member => member.Id).ToList();
        var numbers = members
            .Select(static (id, number) => (id, number))
            .ToDictionary(static pair => pair.id, static pair => pair.number, StringComparer.Ordinal);
        var moves = new Dictionary<int, int[]>();
        var ranges = new List<int[]>(ring.Ranges.Count);
        foreach (var range in ring.Ranges)
        {
            if (range.Becoming is { } becoming)
            {
                moves.Add(ranges.Count, [.. becoming.Select(NumberOf)]);
            }

            ranges.Add([range.First, .. range.Owners.Select(NumberOf)]);
        }

        return new RingPicture(members, ranges, moves);

        int NumberOf(string id)
        {
            if (!numbers.TryGetValue(id, out var number))
            {
                numbers.Add(id, number = members.Count);
                members.Add(id);
            }

            return number;
        }
    }

    /// <summary>Returns the owner sets, as ascending numbers of members, and their numbers of slots. The largest comes first.</summary>
    public List<(int[] Owners, int Slots)> OwnerSets() =>
        [
            .. Ranges
                .Select((range, index) => (Owners: range[1..].Order().ToArray(), Slots: EndOf(index) - range[0]))
                .GroupBy(static range => string.Join(' ', range.Owners), StringComparer.Ordinal)
                .Select(static set => (set.First().Owners, Slots: set.Sum(static range => range.Slots)))
                .OrderByDescending(static set => set.Slots),
        ];

    /// <summary>
    /// Returns the colour of a member as CSS. Neighbours in the list are far apart on the colour wheel, and all colours are readable on
    /// light and on dark backgrounds. The browser's script has the same formula.
    /// </summary>
    public static string ColourOf(int member) =>
        FormattableString.Invariant(
            $"hsl({member * 137.508 % 360:0.#} {(member % 2 == 0 ? 70 : 55)}% {(member % 3 == 0 ? 50 : member % 3 == 1 ? 60 : 42)}%)"
        );

    private int EndOf(int range) => range + 1 < Ranges.Count ? Ranges[range + 1][0] : Slot.Count;
}
