namespace Toystore.Tests.Model.Collections;

/// <summary>Draws the steps of a <see cref="CollectionWorld"/>, alone or a few in a row.</summary>
internal static class RandomSchedule
{
    // O and P stand for owners, M and N for any members, E for an element, R for any record.
    private const string Always =
        "M add E|M add E|M add E|M remove E|M remove E|O pop|O pop, O pop|O read|O open|M restart|O tidy|O sweep|drain|floor|heal|part M|"
        + "part MN|part O3, O add E|part O4, O add E|part 34, 3 add E|part 34, 3 remove E|part O, O open, heal, P add E, O remove E|"
        + "heal, O hint k|heal, O hint R|heal, O hint E, O tidy|O repair R P|wait, drain, floor, O sweep|wait, drain, floor, O tidy";

    // Each is in a third of the runs: they excuse lost adds, and would hide one that has another cause.
    private static readonly string[] Sometimes = ["M del", "M del|M drop", "M set", "M zadd E", "M expire|M expire late|M persist|wait"];

    public static string Of(int seed)
    {
        var chance = new Chance(new Chance((ulong)seed).Next()); // neighbouring seeds give the same numbers, shifted by one
        var kinds = string.Join('|', Sometimes.Where(_ => chance.In(33)).Append(Always)).Split('|');
        var skews = "01234".Select(member => $"{member} skew {(chance.In(50) ? "0" : chance.In(50) ? "-8" : "8")}");
        return string.Join(", ", skews.Concat(Enumerable.Range(0, 10 + chance.Below(31)).Select(_ => Draw())));

        string Draw() =>
            kinds[chance.Below(kinds.Length)]
                .Replace('O', Any("012"))
                .Replace('P', Any("012"))
                .Replace('M', Any("01234"))
                .Replace('N', Any("01234"))
                .Replace('E', Any("xyz"))
                .Replace('R', Any("kxyz"));

        char Any(string choices) => choices[chance.Below(choices.Length)];
    }
}
