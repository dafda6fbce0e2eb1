using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Options;
using Toystore;
using Toystore.Node;
using Toystore.Settings;

#pragma warning disable IDE0130 // where applications find what can be added without knowing of a namespace
namespace Microsoft.Extensions.DependencyInjection;

#pragma warning restore IDE0130

/// <summary>Hosts a Toystore node that is set up by the application's configuration.</summary>
public static class ToystoreHosting
{
    /// <summary>
    /// Runs a node as part of this application, and offers its cluster as <see cref="IToystore"/>. Options come from the section
    /// <c>Toystore</c> of the configuration, each under its name in <see cref="ToystoreOptions"/>, and from
    /// <c>Configure&lt;ToystoreOptions&gt;</c>, which takes precedence. Without any options, the node is a cluster of its own.
    /// </summary>
    /// <example>
    /// In <c>appsettings.json</c>, or as environment variables like <c>Toystore__NodeId</c>:
    /// <code>
    /// "Toystore": {
    ///   "ClusterId": "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10",
    ///   "NodeId": "n1",
    ///   "DataDirectory": "/var/lib/shop",
    ///   "Members": [ { "Id": "n1", "Peer": "10.0.0.1:9101" }, { "Id": "n2", "Peer": "10.0.0.2:9101" } ]
    /// }
    /// </code>
    /// </example>
    public static IServiceCollection AddToystore(this IServiceCollection services)
    {
        services.AddConfiguredOptions().ConfigureFrom<ToystoreOptions>(ConfiguredOptions.Section);
        services.TryAddEnumerable(ServiceDescriptor.Singleton<IPostConfigureOptions<ToystoreOptions>, LoneNode>());
        return services.AddNode();
    }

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

    /// <summary>
    /// Adds a check that passes while the node can serve requests, and otherwise says why not. It asks neither the disk nor other nodes.
    /// Needs <see cref="AddToystore(IServiceCollection)"/>.
    /// </summary>
    /// <param name="checks">The builder that <c>AddHealthChecks</c> returns.</param>
    /// <param name="name">The name of the check; <c>toystore</c> by default.</param>
    /// <param name="failureStatus">The status to report when the node cannot serve requests; <see cref="HealthStatus.Unhealthy"/> by
    /// default.</param>
    /// <param name="tags">The tags by which the check can be chosen; none by default.</param>
    public static IHealthChecksBuilder AddToystore(
        this IHealthChecksBuilder checks,
        string name = "toystore",
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null
    )
    {
        ArgumentNullException.ThrowIfNull(checks);
        return checks.Add(new HealthCheckRegistration(name, static services => new NodeHealthCheck(services), failureStatus, tags));
    }

    // Registers the node and everything that it offers, with whatever options there are.
    private static IServiceCollection AddNode(this IServiceCollection services)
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
