using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Logging;

namespace Toystore;

/// <summary>
/// An application's JSON options, with two additions: tuples keep their items, and objects that lose members are reported. System.Text.Json
/// ignores fields, so it writes <c>(3, 4.5)</c> as <c>{}</c>. Turning on <c>IncludeFields</c> would change the bytes of other types, by
/// which sets and conditions compare them.
/// </summary>
internal sealed class JsonContracts
{
    private const DynamicallyAccessedMemberTypes Fields = DynamicallyAccessedMemberTypes.PublicFields;
    private const string KeepsTuples =
        "The fields of tuples are kept. An item type that a generated context lacks is an error that says so.";

    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonContracts> ByOptions = [];

    private readonly JsonSerializerOptions _options;
    private readonly ConcurrentDictionary<(Type Declared, Type Actual), bool> _checked = new();
    private readonly ConcurrentQueue<MemberLoss> _unreported = new();

    private JsonContracts(JsonSerializerOptions options)
    {
        _options = new JsonSerializerOptions(options) { TypeInfoResolver = options.TypeInfoResolver!.WithAddedModifier(Modify) };
        _options.MakeReadOnly();
    }

    /// <summary>Returns the contracts for a type's options; null if the application has made this contract by hand.</summary>
    public static JsonContracts? For(JsonTypeInfo type) =>
        type.Options.IsReadOnly && type.Options.TryGetTypeInfo(type.Type, out var usual) && usual == type
            ? ByOptions.GetValue(type.Options, static options => new JsonContracts(options))
            : null;

    /// <summary>Returns the contract of a type.</summary>
    public JsonTypeInfo<T> Of<T>() => (JsonTypeInfo<T>)_options.GetTypeInfo(typeof(T));

    /// <summary>Logs the losses that were found since the last call.</summary>
    public void Report(ILogger logger)
    {
        while (_unreported.TryDequeue(out var loss))
        {
            logger.LosesMembers(loss.Type, loss.Members, loss.Remedy);
        }
    }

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

    private void Modify(JsonTypeInfo contract)
    {
        if (contract.Kind != JsonTypeInfoKind.Object || Nullable.GetUnderlyingType(contract.Type) is not null)
        {
            return;
        }

        if (contract.Type.IsValueType && contract.Type.IsAssignableTo(typeof(ITuple)) && contract.Type.Namespace == nameof(System))
        {
            if (contract.Properties.Count == 0)
            {
                AddItems(contract);
            }
        }
        else if (contract.Properties.Count > 0 || contract.Type.IsAbstract || contract.OriginatingResolver is DefaultJsonTypeInfoResolver)
        {
            contract.OnSerializing += value => Check(contract, value.GetType());
        }
        else
        {
            // A generated contract without properties may only have code for writing, which a callback would turn off.
            Check(contract, contract.Type);
        }
    }

    private void Check(JsonTypeInfo contract, Type actual)
    {
        var types = (contract.Type, actual);
        if (!_checked.ContainsKey(types) && _checked.TryAdd(types, true) && MemberLoss.Of(contract, actual) is { } loss)
        {
            _unreported.Enqueue(loss);
        }
    }
}
