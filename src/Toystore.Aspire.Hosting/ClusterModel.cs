using System.Security.Cryptography;
using System.Text;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Toystore.Aspire.Hosting;

/// <summary>The parts of the application model that are the same for processes and containers.</summary>
internal static class ClusterModel
{
    private const int NodesMax = 99;

    /// <summary>
    /// Adds a cluster without its nodes. It has no process: it runs once a node does, and is healthy while a majority is.
    /// </summary>
    public static IResourceBuilder<ToystoreResource> Add(
        IDistributedApplicationBuilder builder,
        string name,
        int nodes,
        ParameterResource? token
    )
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(nodes, NodesMax);
        var cluster = new ToystoreResource(name, token);
        var check = $"{name}_majority";
        builder
            .Services.AddHealthChecks()
            .Add(
                new HealthCheckRegistration(
                    check,
                    services => new Majority(cluster, services.GetRequiredService<ResourceNotificationService>()),
                    null,
                    null
                )
            );
        return builder
            .AddResource(cluster)
            .WithInitialState(
                new CustomResourceSnapshot
                {
                    ResourceType = "Toystore",
                    State = KnownResourceStates.Starting,
                    Properties = [],
                }
            )
            .WithIconName("Database")
            .WithHealthCheck(check)
            .OnInitializeResource(StartAsync);
    }

    /// <summary>Returns the id of a node, given its index.</summary>
    public static string IdOf(int index) => $"n{index + 1:x}";

    /// <summary>Makes a resource with the endpoints of a node the next member of a cluster.</summary>
    public static IResourceBuilder<T> AsNodeOf<T>(this IResourceBuilder<T> node, IResourceBuilder<ToystoreResource> cluster)
        where T : IResourceWithEndpoints, IResourceWithEnvironment
    {
        // The id must be the same in each run that finds the data of an earlier one.
        var clusterId = new Guid(
            SHA256
                .HashData(Encoding.UTF8.GetBytes($"{cluster.ApplicationBuilder.Environment.ApplicationName}/{cluster.Resource.Name}"))
                .AsSpan(0, 16)
        );
        cluster.Resource.AddedNodes.Add(node.Resource);
        return node.WithParentRelationship(cluster)
            .WithEnvironment("TOYSTORE_CLUSTER_ID", clusterId.ToString())
            .WithEnvironment("TOYSTORE_ID", IdOf(cluster.Resource.Nodes.Count - 1))
            .WithEnvironment("TOYSTORE_REDIS_MODE", "standalone") // the default, but a directory of 0.9.0 would mean "cluster" without it
            .WithHttpHealthCheck("/health/ready", endpointName: ToystoreResource.Http)
            .WithUrlForEndpoint(ToystoreResource.Http, static url =>
            {
                url.Url = "/console/";
                url.DisplayText = "Console";
            })
            .WithUrlForEndpoint(ToystoreResource.Peer, static url => url.DisplayLocation = UrlDisplayLocation.DetailsOnly)
            .WithOtlpExporter();
    }

    private static async Task StartAsync(
        ToystoreResource cluster,
        InitializeResourceEvent initializing,
        CancellationToken cancellationToken
    )
    {
        var notifications = initializing.Notifications;
        var eventing = initializing.Eventing;
        await Task.WhenAll(
            cluster.Nodes.Select(node =>
                notifications.WaitForResourceAsync(
                    node.Name,
                    [KnownResourceStates.Running, .. KnownResourceStates.TerminalStates],
                    cancellationToken
                )
            )
        );
        await eventing.PublishAsync(new BeforeResourceStartedEvent(cluster, initializing.Services), cancellationToken);
        var console = new UrlSnapshot("console", $"{cluster.Nodes[0].GetEndpoint(ToystoreResource.Http).Url}/console/", IsInternal: false)
        {
            DisplayProperties = new("Console"),
        };
        await notifications.PublishUpdateAsync(cluster, snapshot =>
            snapshot with
            {
                State = KnownResourceStates.Running,
                Urls = [console],
            }
        );
    }

    private sealed class Majority(ToystoreResource cluster, ResourceNotificationService notifications) : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
        {
            var ready = cluster.Nodes.Count(node =>
                notifications.TryGetCurrentState(node.Name, out var state) && state.Snapshot.HealthStatus == HealthStatus.Healthy
            );
            return Task.FromResult(
                new HealthCheckResult(
                    2 * ready > cluster.Nodes.Count ? HealthStatus.Healthy : HealthStatus.Unhealthy,
                    $"Nodes ready: {ready} of {cluster.Nodes.Count}."
                )
            );
        }
    }
}
