using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Toystore;

/// <summary>The members of a type whose values are not written as JSON, or may not be read back.</summary>
/// <remarks>
/// A property without a setter proves nothing by itself: a constant, or a sum that the constructor computes, comes back all the same. So
/// an object that keeps such a property in a field is read back once, and compared.
/// </remarks>
/// <param name="Contract">The contract by which the object is written, which may be that of a base type.</param>
/// <param name="Type">The type of the object.</param>
/// <param name="Unwritten">The members that the JSON lacks.</param>
/// <param name="Unread">The properties that have a field, and are written, but cannot be set.</param>
internal sealed record MemberLoss(JsonTypeInfo Contract, Type Type, List<MemberInfo> Unwritten, List<JsonPropertyInfo> Unread)
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
    private const string OnlyWhatIsKept = "A member that was trimmed has no value to lose.";
    private const string ForMembers =
        "Use properties that have a setter or a constructor parameter, or mark the members [JsonInclude] or [JsonIgnore]";

    // The serializer writes a stack from its top, and pushes the items in that order when it reads.
    private static readonly Type[] Stacks =
    [
        typeof(Stack),
        typeof(Stack<>),
        typeof(ConcurrentStack<>),
        typeof(ImmutableStack<>),
        typeof(IImmutableStack<>),
    ];

    private string Remedy =>
        Contract.Kind != JsonTypeInfoKind.Object ? "Only the items of a collection are stored, so make it a property of another class"
        : Unwritten.Exists(member => !Contract.Type.IsAssignableTo(member.DeclaringType))
            ? $"It is stored as {Contract.Type.Name}, so add [JsonDerivedType] for it there, with a type discriminator"
        : ForMembers;

    /// <summary>Returns what objects of a type may lose under a contract; null if they lose nothing.</summary>
    public static MemberLoss? Of(JsonTypeInfo contract, Type actual)
    {
        List<MemberInfo> unwritten = [];
        List<JsonPropertyInfo> unread = [];
        foreach (var member in StateOf(actual, contract).Where(static member => !IsIgnored(member)))
        {
            var property = contract.Properties.FirstOrDefault(each => NameOf(each) == member.Name);
            if (property is null && IsLeftOutUnasked(contract, member))
            {
                unwritten.Add(member);
            }
            else if (property is { Get: not null, Set: null, AssociatedParameter: null, IsExtensionData: false })
            {
                unread.Add(property);
            }
        }

        return unwritten.Count + unread.Count > 0 || ObjectFormat.IsTask(actual) || IsStack(contract.Type)
            ? new(contract, actual, unwritten, unread)
            : null;
    }

    /// <summary>Throws if an object of the type would not come back whole.</summary>
    /// <exception cref="ArgumentException">The object would lose a member or its order, or is a task.</exception>
    public void RequireNone(object value)
    {
        if (ObjectFormat.IsTask(Type))
        {
            throw new ArgumentException(ObjectFormat.ForgottenAwait, nameof(value));
        }

        if (IsStack(Contract.Type) && ((IEnumerable)value).Cast<object>().Skip(1).Any())
        {
            throw new ArgumentException($"{Type} would come back in reverse order. Use a list, or give it a JsonConverter.", nameof(value));
        }

        var lost = Unwritten.Count > 0 ? Unwritten.ConvertAll(static member => member.Name) : ChangedByReading(value);
        if (lost.Count > 0)
        {
            throw new ArgumentException($"{Type} would come back without {string.Join(", ", lost)}. {Remedy}.", nameof(value));
        }
    }

    private static bool IsStack(Type type) =>
        ClassesOf(type).Any(static each => Stacks.Contains(each.IsGenericType ? each.GetGenericTypeDefinition() : each));

    private static string NameOf(JsonPropertyInfo property) => (property.AttributeProvider as MemberInfo)?.Name ?? property.Name;

    private static bool IsIgnored(MemberInfo member) =>
        member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition
            is JsonIgnoreCondition.Always
                or JsonIgnoreCondition.WhenReading
                or JsonIgnoreCondition.WhenWriting;

    // A member that the serializer would write is only missing if the application has removed it from the contract.
    private static bool IsLeftOutUnasked(JsonTypeInfo contract, MemberInfo member) =>
        contract.Kind != JsonTypeInfoKind.Object
        || !contract.Type.IsAssignableTo(member.DeclaringType)
        || (
            member is FieldInfo field
            && !(field.IsPublic && contract.Options.IncludeFields)
            && !field.IsDefined(typeof(JsonIncludeAttribute))
        );

    // Returns the members that hold data. Private fields count only if nothing else of the object is written.
    private static IEnumerable<MemberInfo> StateOf(Type actual, JsonTypeInfo contract)
    {
        var types = ClassesOf(actual).ToList();
        if (contract.Kind != JsonTypeInfoKind.Object)
        {
            return types
                .Where(static type => type.Namespace?.Split('.')[0] != nameof(System))
                .SelectMany(static type => FieldsOf(type).Select(PropertyOf))
                .OfType<PropertyInfo>()
                .Where(static property => property.GetSetMethod() is not null);
        }

        return types
            .SelectMany(type =>
                FieldsOf(type)
                    .Select(field =>
                        field.IsPublic ? field : PropertyOf(field) ?? (MemberInfo?)(contract.Properties.Count == 0 ? field : null)
                    )
                    .Concat(PropertiesOf(type).Where(static property => property.CanWrite))
            )
            .OfType<MemberInfo>()
            .DistinctBy(static member => member.Name);
    }

    // A proxy, such as Entity Framework's, has no data of its own.
    private static IEnumerable<Type> ClassesOf(Type? type) =>
        type is null ? []
        : type.Assembly.IsDynamic ? ClassesOf(type.BaseType)
        : ClassesOf(type.BaseType).Prepend(type);

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = OnlyWhatIsKept)]
    private static FieldInfo[] FieldsOf(Type type) => type.GetFields(Declared);

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = OnlyWhatIsKept)]
    private static IEnumerable<PropertyInfo> PropertiesOf(Type type) =>
        type.GetProperties(Declared & ~BindingFlags.NonPublic).Where(static property => property.GetIndexParameters().Length == 0);

    // Returns the public property that a field backs, by the compiler's name for it or a usual one, such as _items; null if there is none.
    private static PropertyInfo? PropertyOf(FieldInfo field)
    {
        var name = field.Name switch
        {
            ['<', .. var rest] => rest.Split('>')[0],
            ['m', '_', .. var rest] => rest,
            var other => other.TrimStart('_'),
        };
        return PropertiesOf(field.DeclaringType!).FirstOrDefault(each => each.Name.Equals(name, StringComparison.OrdinalIgnoreCase));
    }

    private static bool AreWrittenAlike(string name, JsonElement one, JsonElement other)
    {
        var isInOne = one.TryGetProperty(name, out var first);
        var isInOther = other.TryGetProperty(name, out var second);
        return isInOne == isInOther && (!isInOne || JsonElement.DeepEquals(first, second));
    }

    private List<string> ChangedByReading(object value)
    {
        var written = JsonSerializer.SerializeToElement(value, Contract);
        try
        {
            var copy = written.Deserialize(Contract)!;
            var again = JsonSerializer.SerializeToElement(copy, Contract);
            return
            [
                .. Unread
                    .Where(each => !Equals(each.Get!(value), each.Get(copy)) && !AreWrittenAlike(each.Name, written, again))
                    .Select(NameOf),
            ];
        }
        catch (Exception problem) when (problem is not OutOfMemoryException) // converters and constructors may throw anything
        {
            return []; // the JSON has the data for another type, and a read as this one throws
        }
    }
}
