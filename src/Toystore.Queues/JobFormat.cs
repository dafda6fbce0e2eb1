using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Toystore.Queues;

/// <summary>Converts between jobs and their payloads. A job of a type that derives from <typeparamref name="T"/> stays whole.</summary>
/// <param name="store">The store of the queue.</param>
/// <param name="given">The contract for JSON.</param>
internal sealed class JobFormat<T>(IToystore store, JsonTypeInfo<T> given)
{
    private const NeededMembers Needed = NeededMembers.ParametersAndSetters;

    private readonly ObjectFormat<T> _format = new(store, given) { Needed = Needed };

    /// <summary>The names of the type.</summary>
    /// <exception cref="ArgumentException">The type's attribute has an invalid name.</exception>
    public JobTypeName Name { get; } = JobTypeName.Of(typeof(T));

    /// <summary>True if the type is one that reads the payloads of all others.</summary>
    public bool ReadsAnyType { get; } =
        typeof(T) == typeof(object)
        || typeof(T) == typeof(byte[])
        || typeof(T) == typeof(ReadOnlyMemory<byte>)
        || typeof(T).Assembly == typeof(JsonElement).Assembly;

    private List<Type> Derived =>
        field ??= [
            .. Subtypes
                .Of(typeof(T))
                .All.Union(given.PolymorphismOptions?.DerivedTypes.Select(static derived => derived.DerivedType) ?? [])
                .Where(static type => type != typeof(T)),
        ];

    private JsonSerializerOptions Options => field ??= (JsonContracts.For(given)?.Of<T>() ?? given).Options;

    private ConcurrentDictionary<Type, JsonTypeInfo[]> PolymorphicBases => field ??= new();

    /// <summary>Returns a consumer of these jobs.</summary>
    public Consumer ToConsumer(WorkQueueOptions options, bool takesAll) =>
        new(Name, options, takesAll)
        {
            Derived = Derived.ConvertAll(JobTypeName.Of),
            Generic = [.. Derived.Where(static type => type.IsGenericTypeDefinition).Select(JobTypeName.Of)],
            Depth = Subtypes.BasesOf(typeof(T)).Count(),
        };

    /// <summary>Returns the payload of a job, and the names of the type that it really has.</summary>
    /// <exception cref="ArgumentException">The job cannot be stored, or the attribute of its type has an invalid name.</exception>
    public (ReadOnlyMemory<byte> Payload, JobTypeName Type) Write([DisallowNull] T job)
    {
        var real = Subtypes.RealTypeOf(job, typeof(T));
        var payload =
            real == job.GetType() && NeedsOwnContract(real) && given.Options.TryGetTypeInfo(real, out var own)
                ? JsonContracts.For(own)?.SerializeAsItself(job) ?? JsonSerializer.SerializeToUtf8Bytes(job, own)
                : _format.ToBytes(job);
        return (payload, JobTypeName.Of(real));
    }

    /// <summary>Deserializes the payload of a job that records a type, or returns false and the reason.</summary>
    public bool TryRead(JobTypeName recorded, ReadOnlyMemory<byte> payload, [NotNullWhen(true)] out T? value, out string error)
    {
        try
        {
            var real = TypeOf(recorded) ?? throw new JsonException($"It was enqueued as {recorded.Shown}.");
            value = ContractFor(real, payload.Span) is { } other ? Read(payload.Span, other) : _format.FromBytes(Name.Shown, payload);
            error = value is null ? "The payload is null." : "";
            return value is not null;
        }
        catch (Exception problem) // converters and constructors may throw anything
        {
            value = default;
            error = $"The payload cannot be read as {typeof(T).Name}: {(problem.InnerException ?? problem).Message}";
            return false;
        }
    }

    private static T? Read(ReadOnlySpan<byte> json, JsonTypeInfo contract)
    {
        var value = JsonSerializer.Deserialize(json, contract);
        return MemberMismatch.Find(json, contract, Needed) is { } mismatch ? throw new JsonException(mismatch.Message) : (T?)value;
    }

    // The contract of a base type keeps a derived object whole only if it has a converter, or a discriminator for it.
    private bool NeedsOwnContract(Type real) =>
        real != typeof(T)
        && given.Kind == JsonTypeInfoKind.Object
        && given.PolymorphismOptions?.DerivedTypes.Any(each => each.DerivedType == real && each.TypeDiscriminator is null) != false;

    // Returns null for a job that is not meant for this type.
    private Type? TypeOf(JobTypeName recorded)
    {
        if (ReadsAnyType || recorded.Class.Length == 0 || (recorded.Class == Name.Class && Name.Covers(recorded)))
        {
            return typeof(T);
        }

        var covering = Derived.Prepend(typeof(T)).Where(type => JobTypeName.Of(type).Covers(recorded)).ToList();
        if (covering.Count > 0)
        {
            return covering.Find(type => JobTypeName.Of(type).Class == recorded.Class) ?? covering[0];
        }

        var definition = new JobTypeName(recorded.Class.Split('[')[0], recorded.Stable.Split('[')[0]);
        if (
            recorded.Class.EndsWith("[]", StringComparison.Ordinal)
            || !Derived.Exists(type => type.IsGenericTypeDefinition && JobTypeName.Of(type).Covers(definition))
        )
        {
            return null;
        }

        if (Subtypes.Of(typeof(T)).FindGeneric(recorded.Class) is { } generic && generic.IsAssignableTo(typeof(T)))
        {
            return generic;
        }

        return given.Kind == JsonTypeInfoKind.None
            ? typeof(T)
            : throw new JsonException($"The type arguments of {recorded.Shown} were not found. List it with [JsonDerivedType].");
    }

    // Returns null if the contract of T will do. A payload with a type discriminator is read by the base type that has written it.
    private JsonTypeInfo? ContractFor(Type real, ReadOnlySpan<byte> payload)
    {
        if (given.Kind == JsonTypeInfoKind.None)
        {
            return null;
        }

        foreach (var contract in PolymorphicBases.GetOrAdd(real, static (type, format) => format.FindPolymorphicBases(type), this))
        {
            var reader = new Utf8JsonReader(payload, MemberMismatch.ReaderOptionsOf(contract));
            if (reader.Read() && TypeDiscriminator.TypeOf(reader, contract)?.IsAssignableTo(typeof(T)) == true)
            {
                return contract;
            }
        }

        if (real == typeof(T))
        {
            return null;
        }

        return Options.TryGetTypeInfo(real, out var own)
            ? own
            : throw new JsonException($"The JSON options have no contract for {real}. Add [JsonSerializable] for it.");
    }

    private JsonTypeInfo[] FindPolymorphicBases(Type type) =>
        [
            .. Subtypes
                .BasesOf(type)
                .Select(parent => MemberMismatch.ContractOf(Options, parent))
                .OfType<JsonTypeInfo>()
                .Where(static contract => contract.PolymorphismOptions is not null),
        ];
}
