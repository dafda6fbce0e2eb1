using static Toystore.Commands.StoreCommand;

namespace Toystore.Commands;

/// <summary>One request for the places in a <see cref="GeoArea"/>: <c>GEOSEARCH</c>, or a form of the older <c>GEORADIUS</c>.</summary>
internal sealed class GeoSearch
{
    private readonly Words _request;
    private readonly Collection? _set;
    private GeoPoint? _center;
    private bool _isFromMember;
    private GeoArea? _area;
    private double _unitMeters;
    private bool? _isNearestFirst;
    private int? _count;
    private bool _takesAny;
    private bool _withDistance;
    private bool _withScore;
    private bool _withPosition;
    private int? _target; // the index of the key to store in
    private bool _storesDistance;

    private GeoSearch(Keyspace keys, Words request, int source)
    {
        _request = request;
        _set = keys.Find(request.Key(source), KeyType.SortedSet);
    }

    private enum Form
    {
        Search,
        SearchAndStore,
        Radius,
        RadiusReadOnly,
    }

    public static IEnumerable<StoreCommand> All =>
        [
            Reads("geosearch", -7, static (keys, request) => new GeoSearch(keys, request, 1).Run(keys, Form.Search, 2)).Scans(),
            Merges("geosearchstore", -8, static (keys, request) =>
                new GeoSearch(keys, request, 2) { _target = 1 }.Run(keys, Form.SearchAndStore, 3)
            ) with
            {
                Cost = CommandCosts.WholeKeys,
                MayGrow = true,
                KeyLast = 2,
            },
            .. Radius("georadius", isFromMember: false),
            .. Radius("georadiusbymember", isFromMember: true),
        ];

    private static IEnumerable<StoreCommand> Radius(string name, bool isFromMember)
    {
        var options = isFromMember ? 5 : 6;
        return
        [
            Reads($"{name}_ro", -options, (keys, request) => Run(keys, request, Form.RadiusReadOnly)).Scans(),
            Merges(name, -options, (keys, request) => Run(keys, request, Form.Radius)) with
            {
                Cost = CommandCosts.WholeKeys,
                Events = EventRule.Named("georadiusstore"),
                MayGrow = true,
                OnlyReads = request => TargetOf(request, options) is null,
                FindKeys = request => TargetOf(request, options) is { } target ? [1, target] : [1],
                FindTarget = request => TargetOf(request, options) ?? 1,
            },
        ];

        Reply Run(Keyspace keys, Words request, Form form)
        {
            // Redis does not look at the radius around a member of a key that does not exist.
            var search = new GeoSearch(keys, request, 1);
            search.ReadCenter(2, isFromMember);
            if (!isFromMember || search._set is not null)
            {
                search.ReadCircle(options - 2);
            }

            return search.Run(keys, form, options);
        }
    }

    private static int? TargetOf(Words request, int options)
    {
        int? target = null;
        for (var index = options; index + 1 < request.Count; index++)
        {
            if (request.Is(index, "STORE"u8) || request.Is(index, "STOREDIST"u8))
            {
                target = ++index;
            }
        }

        return target;
    }

    private Reply Run(Keyspace keys, Form form, int options)
    {
        for (var index = options; index < _request.Count; index++)
        {
            index += ReadOption(form, index);
        }

        if (ProblemOf(form) is { } problem)
        {
            return new Reply.Error(problem);
        }

        return _target is { } target
            ? SortedSetCommands.Store(keys, _request.Key(target), [.. Find().Select(Stored)])
            : Reply.Of(Find().Select(Shown).Select(keys.ReplyLimit.Admit));
    }

    // Returns the number of the option's arguments.
    private int ReadOption(Form form, int index)
    {
        var word = _request.Text(index).ToUpperInvariant();
        var following = _request.Count - index - 1;
        var isSearch = form is Form.Search or Form.SearchAndStore;
        switch (word)
        {
            case "WITHDIST":
                _withDistance = true;
                return 0;
            case "WITHHASH":
                _withScore = true;
                return 0;
            case "WITHCOORD":
                _withPosition = true;
                return 0;
            case "ANY":
                _takesAny = true;
                return 0;
            case "ASC" or "DESC":
                _isNearestFirst = word == "ASC";
                return 0;
            case "COUNT" when following >= 1:
                var count = _request.Integer(index + 1);
                _count = count > 0 ? (int)Math.Min(count, int.MaxValue) : throw new CommandException("ERR COUNT must be > 0");
                return 1;
            case "STORE" or "STOREDIST" when form == Form.Radius && following >= 1:
                _target = index + 1;
                _storesDistance = word == "STOREDIST";
                return 1;
            case "STOREDIST" when form == Form.SearchAndStore:
                _storesDistance = true;
                return 0;
            case "FROMMEMBER" when isSearch && following >= 1 && (_center is null || _isFromMember):
                ReadCenter(index + 1, isFromMember: true);
                return 1;
            case "FROMLONLAT" when isSearch && following >= 2 && !_isFromMember:
                ReadCenter(index + 1, isFromMember: false);
                return 2;
            case "BYRADIUS" when isSearch && following >= 2 && _area is not GeoArea.Box:
                ReadCircle(index + 1);
                return 2;
            case "BYBOX" when isSearch && following >= 3 && _area is not GeoArea.Circle:
                ReadBox(index + 1);
                return 3;
            default:
                throw new CommandException(Errors.Syntax);
        }
    }

    private void ReadCenter(int index, bool isFromMember)
    {
        _isFromMember = isFromMember;
        _center =
            !isFromMember ? GeoPoint.Read(_request, index)
            : _set is null ? default
            : GeoPoint.Of(_set.Find(_request.Word(index)) ?? throw new CommandException("ERR could not decode requested zset member"));
    }

    private void ReadCircle(int index)
    {
        var radius = _request.Double(index, new Reply.Error("ERR need numeric radius"));
        _unitMeters = radius >= 0 ? GeoCommands.UnitAt(_request, index + 1) : throw new CommandException("ERR radius cannot be negative");
        _area = new GeoArea.Circle(radius * _unitMeters);
    }

    private void ReadBox(int index)
    {
        var width = _request.Double(index, new Reply.Error("ERR need numeric width"));
        var height = _request.Double(index + 1, new Reply.Error("ERR need numeric height"));
        _unitMeters =
            width >= 0 && height >= 0
                ? GeoCommands.UnitAt(_request, index + 2)
                : throw new CommandException("ERR height or width cannot be negative");
        _area = new GeoArea.Box(width * _unitMeters, height * _unitMeters);
    }

    private string? ProblemOf(Form form) =>
        _target is not null && (_withDistance || _withScore || _withPosition)
            ? $"ERR {(form == Form.Radius ? "STORE option in GEORADIUS" : "GEOSEARCHSTORE")} is not compatible with WITHDIST, WITHHASH and WITHCOORD options"
        : _center is null ? $"ERR exactly one of FROMMEMBER or FROMLONLAT can be specified for {_request.Text(0)}"
        : _area is null && form is Form.Search or Form.SearchAndStore
            ? $"ERR exactly one of BYRADIUS and BYBOX can be specified for {_request.Text(0)}"
        : _takesAny && _count is null ? "ERR the ANY argument requires COUNT argument"
        : null;

    // With ANY the search ends at the count, and what it has found is sorted. Without ANY, a count asks for the nearest.
    private IEnumerable<Element> Find()
    {
        var found = _set is null ? [] : _area!.Search(_set.ByScore, _center!.Value);
        if (_takesAny)
        {
            found = found.Take(_count!.Value);
        }

        if (_isNearestFirst == false)
        {
            found = found.OrderByDescending(DistanceOf);
        }
        else if (_isNearestFirst == true || (_count is not null && !_takesAny))
        {
            found = found.OrderBy(DistanceOf);
        }

        return found.Take(_count ?? int.MaxValue);
    }

    private double DistanceOf(Element member) => _center!.Value.MetersTo(GeoPoint.Of(member)) / _unitMeters;

    private Element Stored(Element member) => _storesDistance ? Element.Of(member.Name.Span, Element.ValueOf(DistanceOf(member))) : member;

    private Reply Shown(Element member)
    {
        Reply?[] parts =
        [
            new Reply.Bulk(member.Name),
            _withDistance ? GeoCommands.Distance(DistanceOf(member)) : null,
            _withScore ? Reply.Of((long)member.Score) : null,
            _withPosition ? GeoCommands.Position(GeoPoint.Of(member)) : null,
        ];
        return _withDistance || _withScore || _withPosition ? Reply.Of(parts.OfType<Reply>()) : parts[0]!;
    }
}
