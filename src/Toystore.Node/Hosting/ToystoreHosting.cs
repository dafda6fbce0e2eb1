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

    // These overloads forward to the Toystore.Node namespace, so that callers need no using directive. They are generic, so that a call is
    // not ambiguous where both forms are in scope.

    /// <inheritdoc cref="ToystoreServiceCollectionExtensions.AddToystore"/>
    public static IServiceCollection AddToystore<T>(this T services, Action<ToystoreOptions> configure)
        where T : IServiceCollection => ToystoreServiceCollectionExtensions.AddToystore(services, configure);

    /// <inheritdoc cref="ToystoreHealthCheck.AddToystore"/>
    public static IHealthChecksBuilder AddToystore<T>(
        this T checks,
        string name = "toystore",
        HealthStatus? failureStatus = null,
        IEnumerable<string>? tags = null
    )
        where T : IHealthChecksBuilder => ToystoreHealthCheck.AddToystore(checks, name, failureStatus, tags);
}
