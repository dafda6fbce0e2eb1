using System.Net.Sockets;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Toystore.Aspire.Hosting;

/// <summary>Nodes that run as containers.</summary>
internal static class ContainerNodes
{
    private const int HttpPort = 8101;
    private const int RedisPort = 7101;
    private const int PeerPort = 9101;
    private const string Home = "/home/app";

    /// <summary>Returns a generated token, which the app host keeps in its user secrets.</summary>
    public static ParameterResource Token(IDistributedApplicationBuilder builder, string cluster) =>
        ParameterResourceBuilderExtensions.CreateDefaultPasswordParameter(builder, $"{cluster}-token", special: false);

    /// <summary>Adds the nodes of a cluster.</summary>
    public static IResourceBuilder<ToystoreResource> AddTo(IResourceBuilder<ToystoreResource> cluster, int nodes, string image)
    {
        var builder = cluster.ApplicationBuilder;
        var isPublished = builder.ExecutionContext.IsPublishMode;

        // A cluster key is 32 bytes in Base64: 42 characters, a last one of which only four bits count, and the padding.
        var key = ParameterResourceBuilderExtensions.CreateGeneratedParameter(
            builder,
            $"{cluster.Resource.Name}-key",
            secret: true,
            new GenerateParameterDefault { MinLength = 42, Special = false }
        );
        for (var index = 0; index < nodes; index++)
        {
            var node = builder
                .AddContainer($"{cluster.Resource.Name}-{ClusterModel.IdOf(index)}", image)
                .WithHttpEndpoint(targetPort: HttpPort, name: ToystoreResource.Http)
                .WithEndpoint(targetPort: RedisPort, name: ToystoreResource.Redis)
                .WithEndpoint(targetPort: PeerPort, name: ToystoreResource.Peer)
                .AsNodeOf(cluster)
                .WithEnvironment(context => context.EnvironmentVariables["TOYSTORE_MEMBERS"] = MembersOf(cluster.Resource, isPublished))
                .WithEnvironment("TOYSTORE_REDIS", "0.0.0.0:" + RedisPort)
                .WithEnvironment("TOYSTORE_TOKEN", ReferenceExpression.Create($"{cluster.Resource.Token!}"))
                .WithEnvironment("TOYSTORE_CLUSTER_KEYS", ReferenceExpression.Create($"{key}A="));
            if (isPublished && nodes > 1)
            {
                // A Kubernetes service forwards only the ports and protocols that it lists.
                node.WithEndpoint(targetPort: PeerPort, scheme: "udp", name: "gossip", protocol: ProtocolType.Udp);
            }
        }

        return isPublished ? KeepData(cluster) : cluster;
    }

    /// <summary>Gives a volume to each node that has none, at the home directory, which belongs to the image's user.</summary>
    public static IResourceBuilder<ToystoreResource> KeepData(IResourceBuilder<ToystoreResource> cluster)
    {
        var withoutVolume = cluster.Resource.Nodes.Cast<ContainerResource>().Where(static node => MountsAtHome(node).Count == 0);
        foreach (var node in withoutVolume.Select(cluster.ApplicationBuilder.CreateResourceBuilder))
        {
            node.WithVolume(VolumeNameGenerator.Generate(node, "data"), Home);
            if (cluster.ApplicationBuilder.ExecutionContext.IsPublishMode)
            {
                // The app host may choose where to deploy after this call, or mount a volume of its own.
                cluster.ApplicationBuilder.Eventing.Subscribe<BeforeStartEvent>(
                    (_, _) =>
                    {
                        if (MountsAtHome(node.Resource) is [var generated, _, ..])
                        {
                            node.Resource.Annotations.Remove(generated);
                        }

                        KubernetesVolumes.Claim(node, Home);
                        return Task.CompletedTask;
                    }
                );
            }
        }

        return cluster;
    }

    private static List<ContainerMountAnnotation> MountsAtHome(ContainerResource node) =>
        [.. node.Annotations.OfType<ContainerMountAnnotation>().Where(static mount => mount.Target == Home)];

    // Each publisher has its own host names, such as store-n1-service in Kubernetes. Local containers have the names of their resources.
    private static ReferenceExpression MembersOf(ToystoreResource cluster, bool isPublished)
    {
        var members = new ReferenceExpressionBuilder();
        foreach (var (index, node) in cluster.Nodes.Index())
        {
            members.AppendLiteral(index == 0 ? "" : ";");
            members.AppendLiteral(ClusterModel.IdOf(index));
            foreach (var name in (string[])[ToystoreResource.Peer, ToystoreResource.Http, ToystoreResource.Redis])
            {
                var endpoint = node.GetEndpoint(name);
                if (isPublished)
                {
                    members.Append($",{name}={endpoint.Property(EndpointProperty.Host)}:{endpoint.Property(EndpointProperty.TargetPort)}");
                }
                else
                {
                    members.AppendLiteral($",{name}={node.Name}:{endpoint.TargetPort}");
                }
            }
        }

        return members.Build();
    }
}
