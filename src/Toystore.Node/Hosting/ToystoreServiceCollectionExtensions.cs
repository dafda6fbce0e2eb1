using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Options;

namespace Toystore.Node;

/// <summary>Hosts a Toystore node in a .NET application.</summary>
public static class ToystoreServiceCollectionExtensions
{
    /// <summary>
    /// Runs a node as part of this host, and offers it as <see cref="IToystore"/>, <see cref="IClusterView"/>,
    /// <see cref="IClusterInspection"/>, <see cref="IClusterKeys"/>, <see cref="IClusterTopology"/>, <see cref="IClusterChanges"/>,
    /// <see cref="IClusterAccess"/> and <see cref="INodeHealth"/>. The node starts with the host, or with an earlier
    /// call of the store.
    /// </summary>
    /// <example>
    /// <code>
    /// builder.Services.AddToystore(options =>
    /// {
    ///     options.ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10";
    ///     options.NodeId = "n1";
    ///     options.DataDirectory = "data/n1";
    ///     options.Members.Add(new MemberOptions { Id = "n1", Peer = "127.0.0.1:9101" });
    /// });
    /// </code>
    /// </example>
    public static IServiceCollection AddToystore(this IServiceCollection services, Action<ToystoreOptions> configure)
    {
        services.AddOptions<ToystoreOptions>().Configure(configure);
        return services.AddNode();
    }

    /// <summary>Registers the node and everything that it offers, with whatever options there are.</summary>
    internal static IServiceCollection AddNode(this IServiceCollection services)
    {
        services.AddOptions();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IValidateOptions<ToystoreOptions>, ToystoreOptionsValidator>());
        services.TryAddSingleton(TimeProvider.System);
        return ReplacedStore.Replaceable(services, () => AddNodeServices(services));
    }

    private static void AddNodeServices(IServiceCollection services)
    {
        services.TryAddSingleton<ToystoreNode>();
        services.TryAddSingleton<HostedNode>();
        services.AddHostedService(static provider => provider.GetRequiredService<HostedNode>());
        services.TryAddSingleton<IToystore>(provider =>
            ToystoreJsonOptions.ApplyTo(
                new HostedStore(
                    provider.GetRequiredService<ToystoreNode>(),
                    provider.GetRequiredService<IOptions<ToystoreOptions>>(),
                    provider.GetRequiredService<TimeProvider>(),
                    provider.GetRequiredService<HostedNode>().StartEarlyAsync
                ),
                provider
            )
        );
        services.TryAddSingleton<IClusterView>(provider => provider.GetRequiredService<ToystoreNode>());
        services.TryAddSingleton<IClusterInspection>(provider => provider.GetRequiredService<ToystoreNode>());
        services.TryAddSingleton<IClusterKeys>(provider => provider.GetRequiredService<ToystoreNode>());
        services.TryAddSingleton<IClusterTopology>(provider => provider.GetRequiredService<ToystoreNode>());
        services.TryAddSingleton<IClusterChanges>(provider => provider.GetRequiredService<ToystoreNode>());
        services.TryAddSingleton<IClusterAccess>(provider => provider.GetRequiredService<ToystoreNode>());
        services.TryAddSingleton<INodeDrain>(provider => provider.GetRequiredService<ToystoreNode>());
        services.TryAddSingleton<INodeHealth>(provider => provider.GetRequiredService<ToystoreNode>());
    }
}
