using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Toystore;
using Toystore.Server;

#pragma warning disable IDE0130 // where applications find what can be added without knowing of a namespace
namespace Microsoft.Extensions.DependencyInjection;

#pragma warning restore IDE0130

/// <summary>
/// Extension methods that open the addresses of a member that an application hosts. The application's own addresses stay as they are.
/// </summary>
public static class ToystoreServerHosting
{
    /// <summary>
    /// Serves Redis clients at the member's own address for them, for example <c>Toystore:Members:0:Redis</c>. Requires <c>AddToystore</c>.
    /// At an address that other machines reach, clients are asked for a token: see <see cref="ToystoreAccessOptions"/>.
    /// </summary>
    public static IServiceCollection AddToystoreRedis(this IServiceCollection services) =>
        services.AddMemberServer(static opened => opened.Redis = true);

    /// <summary>
    /// Serves HTTP and the web console at the member's own address for them, for example <c>Toystore:Members:0:Http</c>. Clients, other
    /// members and <c>toystore status</c> look for them there. Requires <c>AddToystore</c>. At an address that other machines reach,
    /// clients are asked for a token: see <see cref="ToystoreAccessOptions"/>.
    /// </summary>
    public static IServiceCollection AddToystoreHttp(this IServiceCollection services) =>
        services.AddToystoreConsole().AddMemberServer(static opened => opened.Http = true);

    /// <summary>
    /// Starts the node, and opens the ports of <see cref="AddToystoreRedis"/> and <see cref="AddToystoreHttp"/>, ahead of the host. Call
    /// it after <c>Build()</c> if a Redis library connects before <c>Run()</c>, as Hangfire's dashboard does. Does nothing if the
    /// application opens no such port, as in a test that has replaced its store.
    /// </summary>
    public static Task OpenToystorePortsAsync(this IHost host, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(host);
        return host.Services.GetService<MemberServer>()?.StartAsync(cancellationToken) ?? Task.CompletedTask;
    }

    private static IServiceCollection AddMemberServer(this IServiceCollection services, Action<OpenedAddresses> open)
    {
        services.Configure(open);
        if (services.Any(static service => service.ServiceType == typeof(MemberServer)))
        {
            return services;
        }

        return ReplacedStore.Replaceable(services, () =>
        {
            services.TryAddSingleton(EndpointServices.SpacedStore);
            services.AddSingleton<MemberServer>();
            services.Insert(0, ServiceDescriptor.Singleton<IHostedService>(MemberServer.ForHost)); // so that it is created first
        });
    }
}
