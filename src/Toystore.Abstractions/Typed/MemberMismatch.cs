using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Toystore;

/// <summary>The members whose absence from stored JSON suggests a rename.</summary>
internal enum NeededMembers
{
    /// <summary>The constructor's parameters that have no default value. This is the rule for values.</summary>
    Parameters,

    /// <summary>The parameters without a default value, and the settable properties. This is the rule for jobs.</summary>
    ParametersAndSetters,
}

/// <summary>
/// An object that was stored before a member was renamed: its JSON has a member that the type lacks, and lacks one that the type needs.
/// Either alone is an ordinary change between two versions of a type.
/// </summary>
/// <remarks>
/// A member that the serializer leaves out looks like one that was never there. It is not needed if its own attribute leaves it out. If the
/// options do, a nullable one is still needed by a job, whose dead letter can be retried, but not by a value, which would stay unreadable.
/// Both are needed if the object would otherwise be empty.
/// </remarks>
/// <param name="Type">The type that was read.</param>
/// <param name="Unknown">The names of the stored members that the type lacks.</param>
/// <param name="Missing">The names of the needed members that are not stored, as they would be in JSON.</param>
internal sealed record MemberMismatch(Type Type, IReadOnlyList<string> Unknown, IReadOnlyList<string> Missing)
{
    private const int NamesShownMax = 5;
    private const int NameLengthMax = 128;

    private static readonly ConditionalWeakTable<JsonTypeInfo, Shape> Shapes = [];

    /// <summary>The mismatch and the ways out, as sentences for an error.</summary>
    public string Message =>
        $"The stored {Type.Name} has {Quoted(Unknown)}, which the type lacks, and lacks {Quoted(Missing)}. If a member was renamed, keep "
        + $"its stored name with [JsonPropertyName(\"{(Unknown is [var only] ? only : "...")}\")]. If one was removed and another added, "
        + "keep the old member, or make the new one a constructor's parameter with a default value.";

    /// <summary>Returns the first mismatch, at any depth, in JSON that a contract has just read; null if it has none.</summary>
    public static MemberMismatch? Find(ReadOnlySpan<byte> json, JsonTypeInfo contract, NeededMembers needed)
    {
        if (contract.Kind == JsonTypeInfoKind.None)
        {
            return null;
        }

        var reader = new Utf8JsonReader(json, ReaderOptionsOf(contract));
        reader.Read();
        var isNullable = Nullable.GetUnderlyingType(contract.Type) is not null;
        return Find(ref reader, isNullable ? ContractOf(contract.Options, contract.Type) : contract, needed);
    }

    /// <summary>Returns options for a reader that accepts whatever JSON a contract may.</summary>
    public static JsonReaderOptions ReaderOptionsOf(JsonTypeInfo contract) =>
        new()
        {
            AllowTrailingCommas = true,
            CommentHandling = JsonCommentHandling.Skip,
            MaxDepth = contract.Options.MaxDepth,
        };

    /// <summary>Returns the contract of a type, without its <c>Nullable</c>; null if the options have none.</summary>
    public static JsonTypeInfo? ContractOf(JsonSerializerOptions options, Type? type)
    {
        try
        {
            return type is not null && options.TryGetTypeInfo(Nullable.GetUnderlyingType(type) ?? type, out var found) ? found : null;
        }
        catch (Exception problem) when (problem is InvalidOperationException or NotSupportedException or ArgumentException)
        {
            return null; // the serializer cannot have read such a type
        }
    }

    private static string Quoted(IReadOnlyList<string> names) =>
        string.Join(", ", names.Take(NamesShownMax).Select(static name => $"\"{name}\""))
        + (names.Count > NamesShownMax ? " and more" : "");

    // Leaves the reader at the end of its value, unless it finds a mismatch.
    private static MemberMismatch? Find(ref Utf8JsonReader reader, JsonTypeInfo? contract, NeededMembers needed)
    {
        switch (contract?.Kind, reader.TokenType)
        {
            case (JsonTypeInfoKind.Object, JsonTokenType.StartObject):
                var derived = ContractOf(contract.Options, TypeDiscriminator.TypeOf(reader, contract));
                var shape = Shapes.GetValue(derived ?? contract, static actual => new Shape(actual));
                return FindInObject(ref reader, shape, contract.PolymorphismOptions?.TypeDiscriminatorPropertyName, needed);
            case (JsonTypeInfoKind.Enumerable, JsonTokenType.StartArray) or (JsonTypeInfoKind.Dictionary, JsonTokenType.StartObject):
                return FindInItems(ref reader, ContractOf(contract.Options, contract.ElementType), needed);
            case (JsonTypeInfoKind.Enumerable, JsonTokenType.StartObject): // {"$id":"1","$values":[...]}
                return FindInItems(ref reader, contract, needed);
            default:
                reader.Skip();
                return null;
        }
    }

    private static MemberMismatch? FindInItems(ref Utf8JsonReader reader, JsonTypeInfo? item, NeededMembers needed)
    {
        while (reader.Read() && reader.TokenType is not (JsonTokenType.EndArray or JsonTokenType.EndObject))
        {
            if (reader.TokenType != JsonTokenType.PropertyName && Find(ref reader, item, needed) is { } mismatch)
            {
                return mismatch;
            }
        }

        return null;
    }

    private static MemberMismatch? FindInObject(ref Utf8JsonReader reader, Shape shape, string? discriminator, NeededMembers needed)
    {
        Span<char> buffer = stackalloc char[NameLengthMax];
        Span<bool> isStored =
            shape.Members.Length <= NameLengthMax ? stackalloc bool[shape.Members.Length] : new bool[shape.Members.Length];
        List<string>? unknown = null;
        while (reader.Read() && reader.TokenType == JsonTokenType.PropertyName)
        {
            var name = NameOf(reader, buffer);
            JsonTypeInfo? contract = null;
            if (shape.Indexes.TryGetValue(name, out var index))
            {
                isStored[index] = true;
                contract = shape.Members[index].Contract;
            }
            else if (!shape.ReadsUnknownMembers && name is not ['$', ..] && !name.SequenceEqual(discriminator)) // $id is metadata
            {
                unknown ??= [];
                unknown.Add(name.ToString());
            }

            reader.Read();
            if (Find(ref reader, contract, needed) is { } mismatch)
            {
                return mismatch;
            }
        }

        return unknown is not null && shape.Missing(isStored, needed) is [_, ..] missing ? new(shape.Type, unknown, missing) : null;
    }

    // The serializer skips a name that is not valid Unicode, so that must not fail here.
    private static ReadOnlySpan<char> NameOf(Utf8JsonReader reader, Span<char> buffer)
    {
        try
        {
            return reader.ValueSpan.Length <= buffer.Length ? buffer[..reader.CopyString(buffer)] : reader.GetString();
        }
        catch (InvalidOperationException)
        {
            return Encoding.UTF8.GetString(reader.ValueSpan);
        }
    }

    // NeededFrom: the most lenient rule that needs the member; null if none does.
    private readonly record struct Member(string Name, NeededMembers? NeededFrom, JsonTypeInfo? Contract)
    {
        // The most lenient rule that needs the member although the serializer may have left it out; null if none does.
        public NeededMembers? LeftOutNeededFrom { get; init; }
    }

    private sealed class Shape
    {
        public Shape(JsonTypeInfo contract)
        {
            Type = contract.Type;
            ReadsUnknownMembers =
                contract.OnDeserialized is not null && contract.Properties.Any(static property => property.IsExtensionData);
            Members = [.. contract.Properties.Select(property => MemberOf(contract, property))];
            var comparer = contract.Options.PropertyNameCaseInsensitive ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;
            var indexes = new Dictionary<string, int>(comparer);
            for (var index = 0; index < Members.Length; index++)
            {
                indexes[Members[index].Name] = index;
            }

            Indexes = indexes.GetAlternateLookup<ReadOnlySpan<char>>();
        }

        public Type Type { get; }

        // True if the type's own code may take former members from its extension data.
        public bool ReadsUnknownMembers { get; }

        public Member[] Members { get; }

        public Dictionary<string, int>.AlternateLookup<ReadOnlySpan<char>> Indexes { get; }

        public List<string> Missing(ReadOnlySpan<bool> isStored, NeededMembers needed)
        {
            var isEmpty = !isStored.Contains(true);
            List<string> missing = [];
            for (var index = 0; index < Members.Length; index++)
            {
                var member = Members[index];
                if (!isStored[index] && member.NeededFrom <= needed && (isEmpty || member.LeftOutNeededFrom <= needed))
                {
                    missing.Add(member.Name);
                }
            }

            return missing;
        }

        private static Member MemberOf(JsonTypeInfo parent, JsonPropertyInfo property)
        {
            NeededMembers? neededFrom = property switch
            {
                { Get: null } or { IsExtensionData: true } => null, // it is never written under its name
                { AssociatedParameter: { IsMemberInitializer: false, HasDefaultValue: true } } => null,
                { AssociatedParameter.IsMemberInitializer: false } => NeededMembers.Parameters,
                { Set: not null } or { AssociatedParameter: not null } => NeededMembers.ParametersAndSetters,
                _ => null,
            };
            var isRead = JsonContracts.IsRead(parent, property);
            return new(
                property.Name,
                neededFrom,
                isRead && property.CustomConverter is null ? ContractOf(parent.Options, property.PropertyType) : null
            )
            {
                LeftOutNeededFrom =
                    IsMarkedAsLeftOut(property) ? null
                    : IsLeftOutAsNull(property) ? NeededMembers.ParametersAndSetters
                    : NeededMembers.Parameters,
            };
        }

        private static JsonIgnoreCondition? ConditionOf(JsonPropertyInfo property) =>
            (property.AttributeProvider as MemberInfo)?.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition;

        private static bool IsMarkedAsLeftOut(JsonPropertyInfo property) =>
            ConditionOf(property) is not (null or JsonIgnoreCondition.Never);

        // The serializer's IsGetNullable is also true for every reference in code without annotations.
        private static bool IsLeftOutAsNull(JsonPropertyInfo property) =>
            (ConditionOf(property) ?? property.Options.DefaultIgnoreCondition) != JsonIgnoreCondition.Never
            && property.AttributeProvider is PropertyInfo member
            && new NullabilityInfoContext().Create(member).ReadState == NullabilityState.Nullable;
    }
}
