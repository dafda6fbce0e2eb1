using Microsoft.Extensions.DependencyInjection;
using Toystore.Core;
using Toystore.Node;

namespace Toystore.Server;

/// <summary>The services that a node's endpoints, HTTP and Redis, take from their application.</summary>
internal static class EndpointServices
{
    /// <summary>
    /// Returns the store that endpoints use: the node itself, if there is one, and otherwise the registered <see cref="IToystore"/>. Doors
    /// never block, so they can use the node on its own threads. Large values of all endpoints that are set up together take turns.
    /// </summary>
    public static IToystore StoreForEndpoints(this IServiceProvider services) =>
        services.GetService<SpacedValues>() ?? services.SpacedStore();

    /// <summary>Returns the clock for expiries: that of the node, if there is one, since the system clock may be wrong.</summary>
    public static TimeProvider ClockForEndpoints(this IServiceProvider services) =>
        services.GetService<ToystoreNode>()?.Clock ?? services.GetService<TimeProvider>() ?? TimeProvider.System;

    /// <summary>Returns the test whether a key is local. None is without a node.</summary>
    public static Predicate<Key> TestForLocalKeys(this IServiceProvider services) =>
        services.GetService<ToystoreNode>() is { } node ? key => node.IsLocal(key.Span) : static _ => false;

    /// <summary>Returns the store for endpoints, with a limit of its own on the large values that are under way at a time.</summary>
    public static SpacedValues SpacedStore(this IServiceProvider services)
    {
        var node = services.GetService<ToystoreNode>();
        var time = services.GetService<TimeProvider>() ?? TimeProvider.System;
        return node is null
            ? new SpacedValues(services.GetRequiredService<IToystore>(), time)
            : new SpacedValues(node, time, node.BytesOf) { IsLocal = services.TestForLocalKeys() };
    }
}
