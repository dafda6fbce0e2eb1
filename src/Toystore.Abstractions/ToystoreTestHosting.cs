using Microsoft.Extensions.DependencyInjection.Extensions;
using Toystore;

#pragma warning disable IDE0130 // where applications find what can be added without knowing of a namespace
namespace Microsoft.Extensions.DependencyInjection;

#pragma warning restore IDE0130

/// <summary>Gives an application another store in its tests.</summary>
public static class ToystoreTestHosting
{
    /// <summary>
    /// Replaces the node or the client that an application has registered, as in <c>ConfigureTestServices</c>. The node does not start,
    /// neither needs its settings, and their health checks report on <paramref name="store"/>. The application's JSON options apply.
    /// </summary>
    /// <param name="services">The services, after the application has added its own.</param>
    /// <param name="store">The replacement, such as an <c>InMemoryToystore</c>. It is not disposed of with the application.</param>
    /// <param name="name">The name that <c>AddKeyedToystoreClient</c> was given; null for the store without a name.</param>
    /// <exception cref="InvalidOperationException">The application has no such store.</exception>
    public static IServiceCollection ReplaceToystore(this IServiceCollection services, IToystore store, string? name = null)
    {
        ArgumentNullException.ThrowIfNull(services);
        ArgumentNullException.ThrowIfNull(store);
        if (!services.Any(service => service.ServiceType == typeof(IToystore) && Equals(service.ServiceKey, name)))
        {
            throw new InvalidOperationException(
                $"There is no store{(name is null ? "" : $" named {name}")} to replace. Call ReplaceToystore after the application has added its own, as in ConfigureTestServices."
            );
        }

        if (name is null)
        {
            ReplacedStore.RemoveNode(services);
        }

        services.RemoveAllKeyed<IToystore>(name).RemoveAllKeyed<IClusterView>(name);
        if (store is IClusterView view)
        {
            services.AddKeyedSingleton(name, view);
        }

        var borrowed = store is IDisposable or IAsyncDisposable ? new Borrowed(store) : store;
        return services
            .AddKeyedSingleton(name, new ReplacedStore(store))
            .AddKeyedSingleton(name, (provider, _) => ToystoreJsonOptions.ApplyTo(borrowed, provider));
    }

    // The container disposes of whatever a factory returns.
    private sealed class Borrowed(IToystore store) : DelegatingToystore(store);
}
