using Toystore.Commands.Streams;
using Toystore.Core;

namespace Toystore.Commands.Rdb;

/// <summary>Reads one collection of an RDB file, in any of its encodings.</summary>
internal sealed class RdbCollection(RdbInput input, RdbCode code)
{
    private const int PlainNode = 1;
    private const int PackedNode = 2;

    private long _expiriesFrom; // the moment from which the expiries of fields are counted

    /// <summary>The type of the collection.</summary>
    public CollectionType Type =>
        code switch
        {
            RdbCode.List or RdbCode.ListZiplist or RdbCode.ListOfZiplists or RdbCode.ListOfListpacks => CollectionType.List,
            RdbCode.Set or RdbCode.SetIntset or RdbCode.SetListpack => CollectionType.Set,
            RdbCode.SortedSet or RdbCode.SortedSetWithTexts or RdbCode.SortedSetZiplist or RdbCode.SortedSetListpack =>
                CollectionType.SortedSet,
            RdbCode.Stream
            or RdbCode.StreamWithFigures
            or RdbCode.StreamWithActiveTimes
            or RdbCode.StreamWithProducers
            or RdbCode.StreamWithReleasedEntries => CollectionType.Stream,
            _ => CollectionType.Hash,
        };

    /// <summary>True if the stream remembers the IDs of its producers' messages. Known after the last element.</summary>
    public bool HasProducers { get; private set; }

    /// <summary>The figures and groups of a stream. Known after the last element.</summary>
    public StreamState? Stream { get; private set; }

    /// <summary>True for the code of a collection that this class reads.</summary>
    public static bool Reads(RdbCode code) =>
        Enum.IsDefined(code)
        && code is (> RdbCode.String and < RdbCode.Array and not (RdbCode.Module or RdbCode.OpaqueModule)) or RdbCode.ValkeyExpiringHash;

    /// <summary>Reads the elements as the result is enumerated.</summary>
    /// <exception cref="InvalidDataException">The file is damaged.</exception>
    public IEnumerable<CollectionElement> Elements()
    {
        if (code is RdbCode.ExpiringHash or RdbCode.ExpiringHashListpack)
        {
            _expiriesFrom = input.Integer(sizeof(long)) - 1;
        }

        return code switch
        {
            RdbCode.List => Counted(() => new CollectionElement(default, input.String())),
            RdbCode.Set => Counted(() => new CollectionElement(input.String())),
            RdbCode.Hash => Counted(Field),
            RdbCode.EarlyExpiringHash or RdbCode.ExpiringHash => Counted(ExpiringField),
            RdbCode.ValkeyExpiringHash => Counted(ValkeyExpiringField),
            RdbCode.SortedSet or RdbCode.SortedSetWithTexts => Counted(() => new CollectionElement(input.String()) { Score = Score() }),
            RdbCode.ListOfZiplists => Counted(Packed).SelectMany(static items => items),
            RdbCode.ListOfListpacks => Counted(Node).SelectMany(static items => items),
            _ when Type == CollectionType.Stream => Entries(),
            _ => Packed(),
        };
    }

    private IEnumerable<T> Counted<T>(Func<T> read)
    {
        for (var left = input.Count(); left > 0; left--)
        {
            yield return read();
        }
    }

    private CollectionElement Field() => new(input.String(), input.String());

    private CollectionElement ExpiringField()
    {
        var expiry = (long)input.Length();
        return Field() with { ExpiresAt = expiry == 0 ? null : MomentOf(_expiriesFrom + expiry) };
    }

    private CollectionElement ValkeyExpiringField() =>
        Field() with
        {
            ExpiresAt = input.Integer(sizeof(long)) is not -1 and var expiry ? MomentOf(expiry) : null,
        };

    private static DateTimeOffset MomentOf(long milliseconds) => new UnixTime(milliseconds).ToDateTimeOffset();

    // As text, a score follows its length, in whose place 253 to 255 stand for NaN and the infinities.
    private double Score()
    {
        var start = input.Offset;
        var score =
            code == RdbCode.SortedSet
                ? BitConverter.Int64BitsToDouble(input.Integer(sizeof(double)))
                : input.Byte() switch
                {
                    253 => double.NaN,
                    254 => double.PositiveInfinity,
                    255 => double.NegativeInfinity,
                    var length => Scores.Parse(input.Bytes(length)),
                };
        return double.IsNaN(score) ? throw RdbInput.Damage(start, "A score is not a number.") : score;
    }

    private IEnumerable<CollectionElement> Node() =>
        input.Length() switch
        {
            PlainNode => [new CollectionElement(default, input.String())],
            PackedNode => Packed(),
            _ => throw RdbInput.Damage(input.Offset - 1, "A part of a list is damaged."),
        };

    private IEnumerable<CollectionElement> Packed()
    {
        var pack = new Packs(input);
        var strings = code switch
        {
            RdbCode.HashZipmap => pack.Zipmap(),
            RdbCode.SetIntset => pack.Intset(),
            RdbCode.ListZiplist or RdbCode.ListOfZiplists or RdbCode.SortedSetZiplist or RdbCode.HashZiplist => pack.Ziplist(),
            _ => pack.Listpack(),
        };
        var width =
            code is RdbCode.ExpiringHashListpack or RdbCode.EarlyExpiringHashListpack ? 3
            : Type is CollectionType.Hash or CollectionType.SortedSet ? 2
            : 1;
        foreach (var parts in strings.Chunk(width))
        {
            yield return Type switch
            {
                _ when parts.Length < width => throw pack.Damage(),
                CollectionType.List => new CollectionElement(default, parts[0]),
                CollectionType.Set => new CollectionElement(parts[0]),
                CollectionType.Hash => new CollectionElement(parts[0], parts[1])
                {
                    ExpiresAt =
                        width == 2 ? null
                        : !Arguments.TryInteger(parts[2].Span, out var expiry) ? throw pack.Damage()
                        : expiry == 0 ? null
                        : MomentOf(expiry),
                },
                _ => Scores.Parse(parts[1].Span) is not double.NaN and var score
                    ? new CollectionElement(parts[0]) { Score = score }
                    : throw pack.Damage(),
            };
        }
    }

    private IEnumerable<CollectionElement> Entries()
    {
        foreach (var entry in Counted(() => RdbStreams.ReadNode(input)).SelectMany(static entries => entries))
        {
            yield return entry;
        }

        Stream = RdbStreams.ReadState(input, code);
        HasProducers = code >= RdbCode.StreamWithProducers && RdbStreams.SkipProducers(input) > 0;
    }
}
