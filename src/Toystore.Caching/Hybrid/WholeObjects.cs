using System.Buffers;
using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace Toystore.Caching.Hybrid;

/// <summary>
/// Reads the JSON of <see cref="HybridCache"/>'s own serializer as the typed calls do: private setters are filled, and an entry with a
/// renamed member is refused. That serializer still writes, so instances without this class share the entries.
/// </summary>
internal sealed class WholeObjects(IHybridCacheSerializerFactory usual, IServiceProvider services) : IHybridCacheSerializerFactory
{
    private const string OnlyWithReflection = "Reflection is used only where it is turned on.";

    private static JsonSerializerOptions? DefaultOptions
    {
        [UnconditionalSuppressMessage("Trimming", "IL2026", Justification = OnlyWithReflection)]
        [UnconditionalSuppressMessage("AOT", "IL3050", Justification = OnlyWithReflection)]
        get => JsonSerializer.IsReflectionEnabledByDefault ? JsonSerializerOptions.Default : null;
    }

    /// <summary>Wraps the serializer that <c>AddHybridCache</c> has registered. Those of the application stay as they are.</summary>
    public static void AddTo(IServiceCollection services)
    {
        for (var index = 0; index < services.Count; index++)
        {
            if (
                services[index] is { ImplementationType: { } type } service
                && service.ServiceType == typeof(IHybridCacheSerializerFactory)
                && type.Assembly == typeof(HybridCacheOptions).Assembly
            )
            {
                services[index] = ServiceDescriptor.Singleton<IHybridCacheSerializerFactory>(provider => new WholeObjects(
                    (IHybridCacheSerializerFactory)ActivatorUtilities.CreateInstance(provider, service.ImplementationType!),
                    provider
                ));
            }
        }
    }

    /// <inheritdoc/>
    public bool TryCreateSerializer<T>([NotNullWhen(true)] out IHybridCacheSerializer<T>? serializer)
    {
        if (!usual.TryCreateSerializer(out serializer))
        {
            return false;
        }

        var options = services.GetKeyedService<JsonSerializerOptions>(typeof(IHybridCacheSerializer<T>))
            ?? services.GetKeyedService<JsonSerializerOptions>(typeof(IHybridCacheSerializer<>))
            ?? DefaultOptions;
        if (options is not null && (options.TypeInfoResolver ?? DefaultOptions?.TypeInfoResolver) is { } resolver)
        {
            // The usual serializer writes the fields of some types.
            var reading = new JsonSerializerOptions(options) { TypeInfoResolver = resolver, IncludeFields = true };
            reading.MakeReadOnly();
            var contract = reading.GetTypeInfo<T>();
            serializer = new Serializer<T>(serializer, JsonContracts.For(contract)?.Of<T>() ?? contract);
        }

        return true;
    }

    /// <summary>Thrown for an entry that was stored before a member of its type was renamed.</summary>
    [SuppressMessage("Design", "CA1032", Justification = "Only the serializer creates it.")]
    internal sealed class RenamedMemberException(MemberMismatch mismatch) : JsonException(mismatch.Message);

    private sealed class Serializer<T>(IHybridCacheSerializer<T> usual, JsonTypeInfo<T> contract) : IHybridCacheSerializer<T>
    {
        public T Deserialize(ReadOnlySequence<byte> source)
        {
            var json = source.IsSingleSegment ? source.FirstSpan : source.ToArray();
            var value = JsonSerializer.Deserialize(json, contract)!;
            return MemberMismatch.Find(json, contract, NeededMembers.Parameters) is { } mismatch
                ? throw new RenamedMemberException(mismatch)
                : value;
        }

        public void Serialize(T value, IBufferWriter<byte> target) => usual.Serialize(value, target);
    }
}
