using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Toystore;

/// <summary>The members of a type whose values are not written as JSON, or not read back.</summary>
/// <param name="Type">The type of the object.</param>
/// <param name="Members">The names of the members.</param>
/// <param name="Remedy">What to change, as a sentence without its full stop.</param>
internal sealed record MemberLoss(Type Type, string Members, string Remedy)
{
    private const BindingFlags Declared = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;
    private const string BackingField = ">k__BackingField";
    private const string ForMembers =
        "Use properties that have a public setter or a constructor parameter, or mark the members [JsonInclude] or [JsonIgnore]";

    /// <summary>Returns what an object loses under a contract, which may be that of a base type; null if it loses nothing public.</summary>
    public static MemberLoss? Of(JsonTypeInfo contract, Type actual)
    {
        if (ObjectFormat.IsTask(actual))
        {
            return new MemberLoss(contract.Type, "Result", "A task is stored inside another value, so await it first");
        }

        var withSetters = contract
            .Properties.Select(static each => each.AttributeProvider)
            .OfType<PropertyInfo>()
            .Where(static each => each.CanWrite);
        var members = FieldsOf(actual).Select(MemberOf).OfType<MemberInfo>().Concat(withSetters).DistinctBy(static member => member.Name);
        var lost = members.Where(member => IsLost(contract, member)).ToList();
        return lost.Count == 0 ? null : Describe(contract, actual, lost);
    }

    /// <summary>Returns the loss of an object that has data, but whose contract has no property at all; otherwise null.</summary>
    public static MemberLoss? OfAll(JsonTypeInfo contract, Type actual)
    {
        if (contract is not { Kind: JsonTypeInfoKind.Object, Properties.Count: 0 } || IsListed(contract, actual))
        {
            return null;
        }

        var lost = FieldsOf(actual).Select(static field => MemberOf(field) ?? field).Where(static member => !IsIgnored(member)).ToList();
        return lost.Count == 0 ? null : Describe(contract, actual, lost);
    }

    private static MemberLoss Describe(JsonTypeInfo contract, Type actual, List<MemberInfo> lost)
    {
        var isDerived = lost.Exists(member => !contract.Type.IsAssignableTo(member.DeclaringType));
        var remedy = isDerived ? $"It is stored as {contract.Type.Name}, so add [JsonDerivedType] for it there" : ForMembers;
        return new MemberLoss(actual, string.Join(", ", lost.Select(static member => member.Name)), remedy);
    }

    private static bool IsListed(JsonTypeInfo contract, Type actual) =>
        contract.PolymorphismOptions?.DerivedTypes.Any(derived => actual.IsAssignableTo(derived.DerivedType)) == true;

    private static bool IsIgnored(MemberInfo member) => member.IsDefined(typeof(JsonIgnoreAttribute));

    private static bool IsLost(JsonTypeInfo contract, MemberInfo member)
    {
        var property = contract.Properties.FirstOrDefault(each =>
            ((each.AttributeProvider as MemberInfo)?.Name ?? each.Name) == member.Name
        );
        if (property is null)
        {
            // A property of the declared type is only missing if the application has removed it from the contract.
            return !IsIgnored(member) && (member is FieldInfo || !contract.Type.IsAssignableTo(member.DeclaringType));
        }

        var handling = property.ObjectCreationHandling
            ?? contract.PreferredPropertyObjectCreationHandling
            ?? contract.Options.PreferredObjectCreationHandling;
        return property is { Get: not null, Set: null, AssociatedParameter: null } && handling != JsonObjectCreationHandling.Populate;
    }

    [UnconditionalSuppressMessage("Trimming", "IL2070", Justification = "A field that was trimmed has no value to lose.")]
    private static IEnumerable<FieldInfo> FieldsOf(Type? type) =>
        type is null ? [] : type.GetFields(Declared).Concat(FieldsOf(type.BaseType));

    // Returns a public field, or the public property that a field backs; null for private state.
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Without the property, its field counts as private.")]
    private static MemberInfo? MemberOf(FieldInfo field) =>
        field.IsPublic ? field
        : field.Name.EndsWith(BackingField, StringComparison.Ordinal)
            ? field.DeclaringType!.GetProperty(field.Name[1..^BackingField.Length], Declared & ~BindingFlags.NonPublic)
        : null;
}
