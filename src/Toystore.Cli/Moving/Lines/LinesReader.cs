using System.Text.Json;
using Toystore.Commands.Streams;

namespace Toystore.Cli.Moving.Lines;

/// <summary>
/// Reads the lines that <see cref="LinesSink"/> writes. The elements of a collection are read one by one if its key and type stand before
/// them, as they do in an export. Otherwise, as after <c>jq --sort-keys</c>, its line is in memory as a whole.
/// </summary>
/// <param name="file">The file.</param>
/// <param name="valueBytesMax">The length of the longest JSON value that is held in memory.</param>
internal sealed class LinesReader(Stream file, int valueBytesMax)
{
    private static readonly string[] Members = ["db", "key", "type", "values", "expiresAt", "elements", "stream", "incomplete", "hidden"];

    private readonly JsonTokens _tokens = new(file, valueBytesMax);

    /// <summary>Returns the parts of all keys.</summary>
    /// <exception cref="InvalidDataException">A line is damaged or cut short; the message has its number, and the offset.</exception>
    public IEnumerable<KeyPart> Read()
    {
        using var parts = Lines().GetEnumerator();
        while (MoveNext())
        {
            yield return parts.Current;
        }

        bool MoveNext()
        {
            try
            {
                return parts.MoveNext();
            }
            catch (Exception e) when (e is JsonException or FormatException or InvalidOperationException)
            {
                var line = (e as JsonException)?.LineNumber + 1 ?? _tokens.Line;
                var problem = e.Message.Split(" LineNumber:")[0];
                throw new InvalidDataException($"line {line}, after byte {_tokens.Offset}: {problem}", e);
            }
        }
    }

    private IEnumerable<KeyPart> Lines()
    {
        while (_tokens.Token().Type is not JsonTokenType.None and var first)
        {
            foreach (var part in first == JsonTokenType.StartObject ? Line() : throw new FormatException("A line must be a JSON object."))
            {
                yield return part;
            }
        }
    }

    private IEnumerable<KeyPart> Line()
    {
        var members = new Dictionary<string, JsonElement>();
        var pager = default(Pager);
        while (NextMember() is { } member)
        {
            KeyLine.Allow([member], Members); // at once, so that a line cannot fill the memory with members
            if (members.ContainsKey(member))
            {
                throw new FormatException($"'{member}' appears twice.");
            }

            if (member == "db" && pager is not null)
            {
                throw new FormatException("'db' must come before 'elements'.");
            }

            if (member == "elements" && members.ContainsKey("key") && members.ContainsKey("type"))
            {
                members[member] = default;
                foreach (var page in Pages(Elements()))
                {
                    yield return page;
                }
            }
            else
            {
                members[member] = _tokens.Value()!.Value;
            }
        }

        if (Needed("type").GetString() == KeyLine.StringType)
        {
            KeyLine.Allow(members.Keys, "db", "key", "type", "values", "hidden");
            yield return Needed("values").EnumerateArray().Select(KeyLine.ReadValue).ToList() is { Count: > 0 } values
                ? new KeyPart.Values(Name(), values) { Database = Database(), AreHidden = Given("hidden")?.GetBoolean() == true }
                : throw new FormatException("'values' must have at least one value.");
            yield break;
        }

        var isStream = Type() == CollectionType.Stream;
        KeyLine.Allow(members.Keys, ["db", "key", "type", "expiresAt", "elements", "incomplete", .. isStream ? ["stream"] : (string[])[]]);
        foreach (var page in pager is null ? Pages(Needed("elements").EnumerateArray()) : [])
        {
            yield return page;
        }

        var stream = Given("stream") is { } state ? KeyLine.ReadStream(state) : new StreamState(default, default, 0, []);
        yield return Given("incomplete")?.GetBoolean() == true
            ? new KeyPart.Broken(Name(), "The export could not read the whole collection.") { Database = Database() }
            : pager!.End(isStream ? stream : null) with
            {
                Database = Database(),
                ExpiresAt = ExpiresAt(),
            };

        IEnumerable<KeyPart.Page> Pages(IEnumerable<JsonElement> elements)
        {
            var type = Type();
            pager = new Pager(Name(), type, ExpiresAt());
            return pager
                .Add(elements.Select(element => KeyLine.ReadElement(element, type)))
                .Select(page => page with { Database = Database() });
        }

        ReadOnlyMemory<byte> Name() => ElementJson.ReadBytes(Needed("key"));

        int Database() =>
            (Given("db")?.GetInt32() ?? 0) is >= 0 and var number ? number : throw new FormatException("'db' must be a number from 0.");

        DateTimeOffset? ExpiresAt() => Given("expiresAt") is { } moment ? ElementJson.ReadMoment(moment) : null;

        CollectionType Type() =>
            Enum.GetValues<CollectionType>().Where(type => Needed("type").ValueEquals(type.JsonName())).ToList() is [var type]
                ? type
                : throw new FormatException("The type must be string (with 'values'), hash, set, zset, list or stream.");

        JsonElement? Given(string name) => members.TryGetValue(name, out var value) && value.ValueKind != JsonValueKind.Null ? value : null;

        JsonElement Needed(string name) => Given(name) ?? throw new FormatException($"'{name}' is missing.");
    }

    private string? NextMember() =>
        _tokens.Token() is { Type: not JsonTokenType.None } token ? token.Name : throw new FormatException("The file is cut short.");

    private IEnumerable<JsonElement> Elements()
    {
        if (_tokens.Token().Type != JsonTokenType.StartArray)
        {
            throw new FormatException("'elements' must be an array.");
        }

        while (_tokens.Value() is { } element)
        {
            yield return element;
        }
    }
}
