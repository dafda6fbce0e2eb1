using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Toystore;

/// <summary>
/// An object that was probably stored before a property was renamed: a stored member finds no place, and a parameter of the constructor
/// gets no value. Either alone is an ordinary change between two versions of a type.
/// </summary>
/// <param name="Type">The type that was read.</param>
/// <param name="Stored">The name of the stored member.</param>
/// <param name="Parameter">The name of the parameter.</param>
internal sealed record MemberMismatch(Type Type, string Stored, string Parameter);

/// <summary>Finds the first <see cref="MemberMismatch"/> of each type, under one set of options. Safe to use from any thread.</summary>
internal sealed class MismatchFinder
{
    private const int NameLengthMax = 128;
    private const int ParametersMax = 64; // one bit each

    private readonly ConcurrentDictionary<JsonTypeInfo, Shape> _shapes = new();

    /// <summary>
    /// Returns a mismatch in JSON that a contract has just read; null if it has none, or only of types that have had one.
    /// </summary>
    public MemberMismatch? Find(ReadOnlySpan<byte> json, JsonTypeInfo contract)
    {
        if (contract.Kind == JsonTypeInfoKind.None)
        {
            return null;
        }

        var options = new JsonReaderOptions
        {
            AllowTrailingCommas = true,
            CommentHandling = JsonCommentHandling.Skip,
            MaxDepth = contract.Options.MaxDepth,
        };
        var reader = new Utf8JsonReader(json, options);
        try
        {
            reader.Read();
            return Find(ref reader, contract);
        }
        catch (Exception problem) when (problem is InvalidOperationException or NotSupportedException or JsonException)
        {
            return null; // the serializer has skipped this part, such as a name that is not UTF-8, and a warning must not fail the read
        }
    }

    private static JsonTypeInfo? ContractOf(JsonTypeInfo parent, Type? type) =>
        type is not null && parent.Options.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out var contract) ? contract : null;

    // Leaves the reader at the end of its value, unless it finds a mismatch.
    private MemberMismatch? Find(ref Utf8JsonReader reader, JsonTypeInfo? contract)
    {
        switch (contract?.Kind, reader.TokenType)
        {
            case (JsonTypeInfoKind.Object, JsonTokenType.StartObject) when contract.PolymorphismOptions is null:
                return FindInObject(ref reader, _shapes.GetOrAdd(contract, static contract => new Shape(contract)));
            case (JsonTypeInfoKind.Enumerable, JsonTokenType.StartArray) or (JsonTypeInfoKind.Dictionary, JsonTokenType.StartObject):
                return FindInItems(ref reader, ContractOf(contract, contract.ElementType));
            default:
                reader.Skip();
                return null;
        }
    }

    private MemberMismatch? FindInItems(ref Utf8JsonReader reader, JsonTypeInfo? item)
    {
        while (reader.Read() && reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
        {
            if (reader.TokenType != JsonTokenType.PropertyName && Find(ref reader, item) is { } mismatch)
            {
                return mismatch;
            }
        }

        return null;
    }

    private MemberMismatch? FindInObject(ref Utf8JsonReader reader, Shape shape)
    {
        Span<char> buffer = stackalloc char[NameLengthMax];
        var missing = shape.Parameters;
        string? unplaced = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            ReadOnlySpan<char> name = reader.ValueSpan.Length <= NameLengthMax ? buffer[..reader.CopyString(buffer)] : reader.GetString();
            if (shape.Members.TryGetValue(name, out var member))
            {
                missing &= ~member.Parameter;
            }
            else if (name is not ['$', ..]) // metadata, such as $id
            {
                unplaced ??= name.ToString();
            }

            reader.Read();
            if (Find(ref reader, member.Contract) is { } mismatch)
            {
                return mismatch;
            }
        }

        return unplaced is not null && missing != 0 ? shape.ReportOnce(unplaced, missing) : null;
    }

    // Parameter: the bit of the constructor's parameter that needs this member; 0 if there is none.
    private readonly record struct Member(string? ParameterName, ulong Parameter, JsonTypeInfo? Contract);

    private sealed class Shape
    {
        private readonly Type _type;
        private bool _isReported;

        public Shape(JsonTypeInfo contract)
        {
            var comparer = contract.Options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;
            var members = new Dictionary<string, Member>(comparer);
            foreach (var property in contract.Properties)
            {
                var parameter = property.AssociatedParameter;
                var isNeeded =
                    parameter is { HasDefaultValue: false, IsMemberInitializer: false, Position: < ParametersMax }
                    && property.Get is not null;
                var bit = isNeeded ? 1UL << parameter!.Position : 0;
                Parameters |= bit;
                var hasContract = property is { CustomConverter: null } and not { Get: null, Set: null }; // an ignored type may have none
                members[property.Name] = new(parameter?.Name, bit, hasContract ? ContractOf(contract, property.PropertyType) : null);
            }

            _type = contract.Type;
            _isReported = contract.Properties.Any(static property => property.IsExtensionData); // every member has a place there
            Members = members.GetAlternateLookup<ReadOnlySpan<char>>();
        }

        public Dictionary<string, Member>.AlternateLookup<ReadOnlySpan<char>> Members { get; }

        public ulong Parameters { get; }

        public MemberMismatch? ReportOnce(string stored, ulong missing) =>
            Interlocked.Exchange(ref _isReported, true)
                ? null
                : new(_type, stored, Members.Dictionary.Values.First(member => (member.Parameter & missing) != 0).ParameterName!);
    }
}
