using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Toystore;

/// <summary>Carries the members that a type lacks from the JSON that was read into the JSON that replaces it.</summary>
/// <remarks>
/// An older version reads <c>{"items":["tea"],"coupon":"SPRING"}</c>, adds milk, and writes the coupon back unseen. Nested objects are
/// found again by their property or their dictionary's key. An item of a list is found by its <c>id</c>, or because it is unchanged. Its
/// position was rejected for that: an item that replaces another would inherit its members.
/// </remarks>
internal static class NewerMembers
{
    private const string Id = "id";

    /// <summary>Returns the new JSON, with the unknown members of the values that it replaces.</summary>
    /// <exception cref="JsonException">A member has no certain place, or concurrent values disagree about it.</exception>
    public static ReadOnlyMemory<byte> Keep(IEnumerable<ReadOnlyMemory<byte>> replaced, ReadOnlyMemory<byte> json, JsonTypeInfo contract)
    {
        var root = MemberMismatch.ContractOf(contract.Options, Nullable.GetUnderlyingType(contract.Type)) ?? contract;
        if (root.Kind == JsonTypeInfoKind.None)
        {
            return json;
        }

        JsonNode? target = null;
        foreach (var bytes in replaced)
        {
            using var stored = JsonDocument.Parse(bytes, DocumentOptionsOf(root));
            if (FirstUnknown(stored.RootElement, root) is not { } name)
            {
                continue;
            }

            if (root.Options.ReferenceHandler is { } handler && handler != ReferenceHandler.IgnoreCycles)
            {
                throw Unplaced(name, "The ids of preserved references change with each write.");
            }

            target ??= JsonNode.Parse(json.Span, documentOptions: DocumentOptionsOf(root));
            Carry(stored.RootElement, target, root);
        }

        return target is null ? json : Encoding.UTF8.GetBytes(target.ToJsonString(root.Options));
    }

    private static JsonDocumentOptions DocumentOptionsOf(JsonTypeInfo contract) =>
        new()
        {
            AllowTrailingCommas = true,
            CommentHandling = JsonCommentHandling.Skip,
            MaxDepth = contract.Options.MaxDepth,
        };

    private static JsonException Unplaced(string name, string reason) =>
        new(
            $"The stored object has \"{name}\", which the type lacks, and which would be lost. {reason} Add the member, or a "
                + "[JsonExtensionData] property. If it was removed for good, keep it as a property with [JsonIgnore]."
        );

    private static string? FirstUnknown(JsonElement stored, JsonTypeInfo? contract) =>
        PartsOf(stored, contract)
            .Select(static part => part.IsUnknown ? part.Name : FirstUnknown(part.Value, part.Contract))
            .FirstOrDefault(static name => name is not null);

    private static IEnumerable<Part> PartsOf(JsonElement stored, JsonTypeInfo? contract) =>
        (contract?.Kind, stored.ValueKind) switch
        {
            (JsonTypeInfoKind.Object, JsonValueKind.Object) => MembersOf(stored, contract),
            (JsonTypeInfoKind.Dictionary, JsonValueKind.Object) => stored
                .EnumerateObject()
                .Select(entry => new Part(entry.Name, entry.Value, ItemOf(contract))),
            (JsonTypeInfoKind.Enumerable, JsonValueKind.Array) => stored
                .EnumerateArray()
                .Select(item => new Part("", item, ItemOf(contract))),
            (JsonTypeInfoKind.Enumerable, JsonValueKind.Object) => stored // {"$id":"1","$values":[...]}
                .EnumerateObject()
                .Select(entry => new Part(entry.Name, entry.Value, contract)),
            _ => [],
        };

    private static JsonTypeInfo? ItemOf(JsonTypeInfo collection) => MemberMismatch.ContractOf(collection.Options, collection.ElementType);

    private static List<Part> MembersOf(JsonElement stored, JsonTypeInfo declared)
    {
        var reader = new Utf8JsonReader(JsonMarshal.GetRawUtf8Value(stored), MemberMismatch.ReaderOptionsOf(declared));
        reader.Read();
        var derived = TypeDiscriminator.TypeOf(reader, declared);
        var knownDiscriminator = derived is null ? null : DiscriminatorOf(declared);
        var contract = MemberMismatch.ContractOf(declared.Options, derived) ?? declared;
        var comparison = contract.Options.PropertyNameCaseInsensitive ? StringComparison.OrdinalIgnoreCase : StringComparison.Ordinal;
        var keepsAll = contract.Properties.Any(static property => property.IsExtensionData);
        List<Part> members = [];
        foreach (var member in stored.EnumerateObject())
        {
            var name = member.Name;
            if (contract.Properties.FirstOrDefault(each => each.Name.Equals(name, comparison)) is { } property)
            {
                var hasContract = property is { Get: not null, CustomConverter: null } && JsonContracts.IsRead(contract, property);
                var type = hasContract ? property.PropertyType : null;
                members.Add(new(property.Name, member.Value, MemberMismatch.ContractOf(contract.Options, type)));
            }
            else if (name is not ("$id" or "$ref") && name != knownDiscriminator && (!keepsAll || name == DiscriminatorOf(declared)))
            {
                members.Add(
                    new(name, member.Value, null) { IsUnknown = true, IsFirst = stored.EnumerateObject().First().NameEquals(name) }
                );
            }
        }

        return members;
    }

    // Whatever the change has removed, or has replaced with another type, takes its members along.
    private static void Carry(JsonElement stored, JsonNode? target, JsonTypeInfo? contract)
    {
        if (contract is null)
        {
            return;
        }

        if (target is JsonArray items && stored.ValueKind == JsonValueKind.Array)
        {
            CarryItems([.. PartsOf(stored, contract)], items);
        }
        else if (target is JsonObject members && stored.ValueKind == JsonValueKind.Object && HaveOneType(stored, members, contract))
        {
            foreach (var part in PartsOf(stored, contract))
            {
                CarryMember(part, members, contract);
            }
        }
    }

    private static string? DiscriminatorOf(JsonTypeInfo contract) => contract.PolymorphismOptions?.TypeDiscriminatorPropertyName;

    private static bool HaveOneType(JsonElement stored, JsonObject target, JsonTypeInfo contract) =>
        DiscriminatorOf(contract) is not { } name
        || ReadAs(stored.TryGetProperty(name, out var type) ? type.ToString() : null, contract)
            == ReadAs(target[name]?.ToString(), contract);

    // A type that only a newer version has is read as its base type, if the contract allows that.
    private static Type ReadAs(string? discriminator, JsonTypeInfo contract) =>
        contract
            .PolymorphismOptions!.DerivedTypes.FirstOrDefault(each =>
                discriminator?.Equals($"{each.TypeDiscriminator}", StringComparison.Ordinal) == true
            )
            .DerivedType
        ?? contract.Type;

    private static void CarryMember(Part part, JsonObject target, JsonTypeInfo parent)
    {
        if (!part.IsUnknown)
        {
            Carry(part.Value, target[part.Name], part.Contract);
            return;
        }

        var value = JsonNode.Parse(JsonMarshal.GetRawUtf8Value(part.Value), documentOptions: DocumentOptionsOf(parent));
        if (!target.ContainsKey(part.Name))
        {
            target.Insert(part.IsFirst && !HasOwnDiscriminator(target, parent) ? 0 : target.Count, part.Name, value);
        }
        else if (!JsonNode.DeepEquals(target[part.Name], value))
        {
            throw Unplaced(part.Name, "Concurrent values disagree about it, and only a type that has it can merge them.");
        }
    }

    private static bool HasOwnDiscriminator(JsonObject target, JsonTypeInfo contract) =>
        DiscriminatorOf(contract) is { } name && target.ContainsKey(name);

    private static void CarryItems(List<Part> stored, JsonArray target)
    {
        if (stored is not [{ Contract: { } contract }, ..] || stored.TrueForAll(item => FirstUnknown(item.Value, contract) is null))
        {
            return;
        }

        var read = stored.ConvertAll(item => IdentityOf(item.Value.Deserialize(contract), contract));
        var hasIds = read.TrueForAll(static item => item.Id is not null) && read.DistinctBy(static item => item.Id).Count() == read.Count;
        var unclaimed = target
            .GroupBy(item => KeyOf(IdentityOf(item.Deserialize(contract), contract)))
            .ToDictionary(static alike => alike.Key, static alike => new Queue<JsonNode?>(alike));
        string? unplaced = null;
        foreach (var (item, identity) in stored.Zip(read))
        {
            if (unclaimed.TryGetValue(KeyOf(identity), out var alike) && alike.TryDequeue(out var found))
            {
                Carry(item.Value, found, contract);
            }
            else if (!hasIds)
            {
                unplaced ??= FirstUnknown(item.Value, contract);
            }
        }

        // Without a new item, those that are gone were removed.
        if (unplaced is not null && unclaimed.Values.Any(static alike => alike.Count > 0))
        {
            throw Unplaced(unplaced, "It belongs to an item of a list, which has no Id of its own, and was changed or replaced.");
        }

        object KeyOf((object? Id, string Json) identity) => (hasIds ? identity.Id : null) ?? identity.Json;
    }

    // Returns an item's id, if it has one that is compared by value, and its JSON as this version writes it.
    private static (object? Id, string Json) IdentityOf(object? item, JsonTypeInfo contract)
    {
        var property = contract.Properties.FirstOrDefault(static each => each.Name.Equals(Id, StringComparison.OrdinalIgnoreCase));
        var id = item is null ? null : property?.Get?.Invoke(item);
        var isUnset = id is 0 or 0L or "" || Guid.Empty.Equals(id);
        return (id is string or ValueType && !isUnset ? id : null, JsonSerializer.Serialize(item, contract));
    }

    // A member of an object, an entry of a dictionary, or an item of a list. Contract: null if its inside is not the serializer's.
    private readonly record struct Part(string Name, JsonElement Value, JsonTypeInfo? Contract)
    {
        public bool IsUnknown { get; init; }

        // The first member may be a type discriminator, which the serializer finds only there.
        public bool IsFirst { get; init; }
    }
}
