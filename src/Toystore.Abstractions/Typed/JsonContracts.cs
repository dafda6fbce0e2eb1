using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Toystore;

/// <summary>
/// An application's JSON options, with three additions: tuples keep their items, private setters are filled, and an object that would lose
/// members is refused. System.Text.Json ignores fields, so it writes <c>(3, 4.5)</c> as <c>{}</c>. Turning on <c>IncludeFields</c> would
/// change the bytes of other types, by which sets and conditions compare them.
/// </summary>
/// <remarks>
/// The serializer does not say where an object is, and one that a computed property returns may lose what it likes. So a write only notes
/// that it has met a type that may lose members. A second pass, which leaves out computed properties, then decides.
/// </remarks>
internal sealed class JsonContracts
{
    private const DynamicallyAccessedMemberTypes Fields = DynamicallyAccessedMemberTypes.PublicFields;
    private const string KeepsTuples =
        "The fields of tuples are kept. An item type that a generated context lacks is an error that says so.";

    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonContracts> ByOptions = [];

    [ThreadStatic] // the serializer's callbacks have no state, and run on the thread of the write
    private static bool _hasMetDoubtfulType;

    private readonly JsonSerializerOptions _given;
    private readonly JsonSerializerOptions _options;
    private readonly JsonSerializerOptions _checking;
    private readonly ConcurrentDictionary<(Type Declared, Type Actual), MemberLoss?> _losses = new();
    private readonly ConcurrentDictionary<Type, bool> _readAsBase = new(); // a set; see ReadAsBase

    private JsonContracts(JsonSerializerOptions options)
    {
        _given = options;
        _options = With(NoteDoubts);
        _checking = With(RefuseLosses);
    }

    /// <summary>Returns the contracts for a type's options; null if the application has made this contract by hand.</summary>
    public static JsonContracts? For(JsonTypeInfo type) =>
        type.Options.IsReadOnly && type.Options.TryGetTypeInfo(type.Type, out var usual) && usual == type
            ? ByOptions.GetValue(type.Options, static options => new JsonContracts(options))
            : null;

    /// <summary>True if the serializer reads a property, and false if that is computed or ignored.</summary>
    public static bool IsRead(JsonTypeInfo contract, JsonPropertyInfo property) =>
        property is { Set: not null } or { AssociatedParameter: not null } or { IsExtensionData: true }
        || (
            property.ObjectCreationHandling
            ?? contract.PreferredPropertyObjectCreationHandling
            ?? contract.Options.PreferredObjectCreationHandling
        ) == JsonObjectCreationHandling.Populate;

    /// <summary>Returns the contract of a type.</summary>
    public JsonTypeInfo<T> Of<T>() => _options.GetTypeInfo<T>();

    /// <summary>Returns the JSON of an object.</summary>
    /// <exception cref="ArgumentException">The object, or one inside it, would not come back whole.</exception>
    public byte[] Serialize<T>(T value)
    {
        _hasMetDoubtfulType = false;
        var json = JsonSerializer.SerializeToUtf8Bytes(value, Of<T>());
        if (_hasMetDoubtfulType)
        {
            RequireWhole(value!, typeof(T));
        }

        return json;
    }

    /// <summary>Returns the JSON of an object by the contract of its own class, whatever its base types say.</summary>
    /// <exception cref="ArgumentException">The object, or one inside it, would not come back whole.</exception>
    public byte[] SerializeAsItself(object value)
    {
        _hasMetDoubtfulType = false;
        var json = JsonSerializer.SerializeToUtf8Bytes(value, _options.GetTypeInfo(value.GetType()));
        if (_hasMetDoubtfulType)
        {
            RequireWhole(value, value.GetType());
        }

        return json;
    }

    // Returns the derived types that are written whole, but without a discriminator. An abstract base type cannot be read in their place.
    private static List<JsonDerivedType> ReadAsBase(JsonTypeInfo contract) =>
        contract is { Type.IsAbstract: false, PolymorphismOptions.DerivedTypes: var derived }
            ? [.. derived.Where(each => each.TypeDiscriminator is null && each.DerivedType != contract.Type)]
            : [];

    // The second pass writes such an object as it will be read, so it sees what is lost.
    private static void UnlistTypesReadAsBase(JsonTypeInfo contract)
    {
        if (ReadAsBase(contract) is not [_, ..] unlisted)
        {
            return;
        }

        var polymorphism = contract.PolymorphismOptions!;
        unlisted.ForEach(each => polymorphism.DerivedTypes.Remove(each));
        if (polymorphism.DerivedTypes.Count == 0)
        {
            contract.PolymorphismOptions = null;
        }
        else if (polymorphism.UnknownDerivedTypeHandling == JsonUnknownDerivedTypeHandling.FailSerialization)
        {
            polymorphism.UnknownDerivedTypeHandling = JsonUnknownDerivedTypeHandling.FallBackToBaseType;
        }
    }

    private static bool CanCreateEmpty(JsonTypeInfo collection)
    {
        try
        {
            JsonSerializer.Deserialize(collection.Kind == JsonTypeInfoKind.Dictionary ? "{}"u8 : "[]"u8, collection);
            return true;
        }
        catch (NotSupportedException)
        {
            return false;
        }
    }

    private static bool IsTuple(Type type) => type.IsValueType && type.IsAssignableTo(typeof(ITuple)) && type.Namespace == nameof(System);

    // A generated contract without properties or a constructor may only have code for writing, which a callback would turn off.
    private static bool CanLoseMembers(JsonTypeInfo contract) =>
        contract.Kind switch
        {
            JsonTypeInfoKind.None => false,
            _ when Nullable.GetUnderlyingType(contract.Type) is not null || IsTuple(contract.Type) => false,
            JsonTypeInfoKind.Object => contract.Properties.Count > 0
                || contract.Type.IsAbstract
                || contract.ConstructorAttributeProvider is not null
                || contract.OriginatingResolver is DefaultJsonTypeInfoResolver
                || MemberLoss.Of(contract, contract.Type)?.Unwritten.Exists(static each => each is FieldInfo { IsPublic: true }) == true,
            _ => MemberLoss.Of(contract, contract.Type) is not null,
        };

    // The names are those that IncludeFields gives, so programs that have turned it on read the same JSON.
    [DynamicDependency(Fields, typeof(ValueTuple<>))]
    [DynamicDependency(Fields, typeof(ValueTuple<,>))]
    [DynamicDependency(Fields, typeof(ValueTuple<,,>))]
    [DynamicDependency(Fields, typeof(ValueTuple<,,,>))]
    [DynamicDependency(Fields, typeof(ValueTuple<,,,,>))]
    [DynamicDependency(Fields, typeof(ValueTuple<,,,,,>))]
    [DynamicDependency(Fields, typeof(ValueTuple<,,,,,,>))]
    [DynamicDependency(Fields, typeof(ValueTuple<,,,,,,,>))]
    [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = KeepsTuples)]
    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = KeepsTuples)]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = KeepsTuples)]
    private static void AddItems(JsonTypeInfo tuple)
    {
        foreach (var field in tuple.Type.GetFields().OrderBy(static field => field.Name, StringComparer.Ordinal))
        {
            var item = tuple.CreateJsonPropertyInfo(
                field.FieldType,
                tuple.Options.PropertyNamingPolicy?.ConvertName(field.Name) ?? field.Name
            );
            item.Get = field.GetValue;
            item.Set = field.SetValue;
            tuple.Properties.Add(item);
        }
    }

    // Whoever reads an `object` names its type.
    private void RequireWhole(object value, Type declared)
    {
        var isOwnType = declared == typeof(object) && _readAsBase.ContainsKey(value.GetType());
        JsonSerializer.SerializeToUtf8Bytes(value, _checking.GetTypeInfo(isOwnType ? value.GetType() : declared));
    }

    private JsonSerializerOptions With(Action<JsonTypeInfo> modifier)
    {
        var resolver = _given.TypeInfoResolver!.WithAddedModifier(Complete).WithAddedModifier(modifier);
        var options = new JsonSerializerOptions(_given) { TypeInfoResolver = resolver };
        options.MakeReadOnly();
        return options;
    }

    private void Complete(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object)
        {
            return;
        }

        if (IsTuple(contract.Type) && contract.Properties.Count == 0)
        {
            AddItems(contract);
        }

        foreach (var property in contract.Properties.Where(static each => each is { Get: not null, Set: null, AssociatedParameter: null }))
        {
            if (
                property.AttributeProvider is PropertyInfo { SetMethod: { } setter } member
                && member.GetCustomAttribute<JsonIgnoreAttribute>()?.Condition != JsonIgnoreCondition.WhenReading
                && (property.CustomConverter is not null || CanCreate(property.PropertyType, outer: []))
            )
            {
                property.Set = (owner, value) => setter.Invoke(owner, BindingFlags.DoNotWrapExceptions, null, [value], null);
            }
        }
    }

    // Filling a property whose type cannot be created, such as an interface, would make stored objects unreadable.
    // Outer: the collections that the type is an item of, since one may contain itself.
    private bool CanCreate(Type type, Type[] outer) =>
        MemberMismatch.ContractOf(_given, type) switch
        {
            null => false,
            { Kind: JsonTypeInfoKind.None } or { PolymorphismOptions: not null } => true,
            { Kind: JsonTypeInfoKind.Object } contract => contract
                is { CreateObject: not null }
                    or { ConstructorAttributeProvider: not null },
            var items => outer.Contains(type) || (CanCreateEmpty(items) && CanCreate(items.ElementType!, [.. outer, type])),
        };

    private void NoteDoubts(JsonTypeInfo contract)
    {
        ReadAsBase(contract).ForEach(each => _readAsBase.TryAdd(each.DerivedType, true));
        if (CanLoseMembers(contract))
        {
            contract.OnSerializing += value =>
                _hasMetDoubtfulType |= LossOf(contract.Type, value) is not null || _readAsBase.ContainsKey(contract.Type);
        }
    }

    private void RefuseLosses(JsonTypeInfo contract)
    {
        UnlistTypesReadAsBase(contract);
        if (!CanLoseMembers(contract))
        {
            return;
        }

        contract.OnSerializing += value => LossOf(contract.Type, value)?.RequireNone(value);
        foreach (var computed in contract.Properties.Where(property => !IsRead(contract, property)))
        {
            computed.Get = null;
        }
    }

    private MemberLoss? LossOf(Type declared, object value) =>
        _losses.GetOrAdd(
            (declared, value.GetType()),
            static (types, options) => MemberLoss.Of(options.GetTypeInfo(types.Declared), types.Actual),
            _options
        );
}
