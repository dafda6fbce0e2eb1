using System.Globalization;
using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>Commands for places: members of a sorted set whose scores are those of a <see cref="GeoPoint"/>.</summary>
internal static class GeoCommands
{
    public static IEnumerable<StoreCommand> All =>
        [
            Merges("geoadd", -5, Add) with
            {
                Events = EventRule.AddsMembers("zadd"),
                MayGrow = true,
                IsAtomic = static request => ScoreRules.Read(request).Rules.DependsOnOldScore,
            },
            Reads("geopos", -2, static (keys, request) => OfEach(keys, request, Position, Reply.NullArray.Instance)),
            Reads("geohash", -2, static (keys, request) =>
                OfEach(keys, request, static point => Reply.Of(point.Geohash), Reply.Null.Instance)
            ),
            Reads("geodist", -4, Measure),
            .. GeoSearch.All,
        ];

    /// <summary>Returns a point as a reply: its longitude and its latitude.</summary>
    public static Reply Position(GeoPoint point) => Reply.Of([new Reply.Double(point.Longitude), new Reply.Double(point.Latitude)]);

    /// <summary>Returns a distance as a reply: a string with four decimals.</summary>
    public static Reply Distance(double distance) => Reply.Of(distance.ToString("f4", CultureInfo.InvariantCulture));

    /// <summary>Returns the length of the unit that an argument names, in meters.</summary>
    /// <exception cref="CommandException">The argument names no unit.</exception>
    public static double UnitAt(Words request, int index) =>
        request.Text(index).ToUpperInvariant() switch
        {
            "M" => 1,
            "KM" => 1000,
            "FT" => 0.3048,
            "MI" => 1609.34,
            _ => throw new CommandException("ERR unsupported unit provided. please use M, KM, FT, MI"),
        };

    private static Reply Add(Keyspace keys, Words request)
    {
        var (rules, first) = ScoreRules.Read(request);
        var (count, rest) = Math.DivRem(request.Count - first, 3);
        if (
            count == 0
            || rest != 0
            || rules is { OnlyAdds: true, OnlyUpdates: true } or { OnlyRaises: true } or { OnlyLowers: true } or { Increments: true }
        )
        {
            return Errors.Syntax;
        }

        var members = new (ReadOnlyMemory<byte> Name, double Score)[count];
        for (var at = 0; at < count; at++)
        {
            members[at] = (request[first + (3 * at) + 2], GeoPoint.Read(request, first + (3 * at)).Score);
        }

        return rules.Apply(keys, request.Key(1), members);
    }

    private static Reply OfEach(Keyspace keys, Words request, Func<GeoPoint, Reply> show, Reply missing)
    {
        var set = SortedSetCommands.Find(keys, request);
        return Reply.Of(
            Enumerable
                .Range(2, request.Count - 2)
                .Select(index => set?.Find(request.Word(index)) is { } member ? keys.ReplyLimit.Admit(show(GeoPoint.Of(member))) : missing)
        );
    }

    private static Reply Measure(Keyspace keys, Words request)
    {
        if (request.Count > 5)
        {
            return Errors.Syntax;
        }

        var unit = request.Count == 5 ? UnitAt(request, 4) : 1;
        var set = SortedSetCommands.Find(keys, request);
        return set?.Find(request.Word(2)) is { } from && set.Find(request.Word(3)) is { } to
            ? Distance(GeoPoint.Of(from).MetersTo(GeoPoint.Of(to)) / unit)
            : Reply.Null.Instance;
    }
}
