using Aspire.Hosting.ApplicationModel;
using Toystore.Aspire.Hosting;

#pragma warning disable IDE0130 // app hosts find these methods without a using directive
namespace Aspire.Hosting;

#pragma warning restore IDE0130

/// <summary>Adds a Toystore cluster to an app host.</summary>
public static class ToystoreHostingExtensions
{
    /// <summary>
    /// Adds a cluster whose nodes run as local processes, on free ports of 127.0.0.1. When the application is published, they are the
    /// containers of <see cref="AddToystoreContainers"/>, with the image of <see cref="WithNodeImage"/>.
    /// </summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the cluster, which is also its connection name.</param>
    /// <param name="nodes">The number of nodes, 1 to 99.</param>
    /// <param name="executable">The path of <c>toystore</c> or <c>toystore.dll</c>. By default the setting <c>Toystore:Executable</c>, or
    /// else the installed tool.</param>
    public static IResourceBuilder<ToystoreResource> AddToystore(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        int nodes = 1,
        string? executable = null
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        return builder.ExecutionContext.IsPublishMode
            ? builder.AddToystoreContainers(name, nodes)
            : ProcessNodes.AddTo(
                ClusterModel.Add(builder, name, nodes, token: null),
                nodes,
                executable ?? builder.Configuration["Toystore:Executable"]
            );
    }

    /// <summary>Adds a cluster whose nodes run as containers. Clients log in with a generated token.</summary>
    /// <param name="builder">The app host.</param>
    /// <param name="name">The name of the cluster, which is also its connection name.</param>
    /// <param name="nodes">The number of nodes, 1 to 99.</param>
    /// <param name="image">The image, with its registry and tag if it has any.</param>
    public static IResourceBuilder<ToystoreResource> AddToystoreContainers(
        this IDistributedApplicationBuilder builder,
        [ResourceName] string name,
        int nodes = 1,
        string image = "toystore"
    )
    {
        ArgumentNullException.ThrowIfNull(builder);
        return ContainerNodes.AddTo(ClusterModel.Add(builder, name, nodes, ContainerNodes.Token(builder, name)), nodes, image);
    }

    /// <summary>
    /// Keeps the data between runs of the app host. Without this, each run starts with an empty cluster. Published nodes always keep it.
    /// </summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="path">For local processes: the directory, relative to the app host's; <c>.toystore/NAME</c> by default. Containers get
    /// a volume each instead, which in Kubernetes is a persistent volume claim.</param>
    /// <exception cref="DistributedApplicationException">The directory holds a cluster with another number of nodes.</exception>
    public static IResourceBuilder<ToystoreResource> WithDataDirectory(this IResourceBuilder<ToystoreResource> cluster, string? path = null)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        return cluster.Resource.Nodes[0] is ContainerResource
            ? ContainerNodes.KeepData(cluster)
            : ProcessNodes.KeepData(
                cluster,
                Path.GetFullPath(path ?? Path.Combine(".toystore", cluster.Resource.Name), cluster.ApplicationBuilder.AppHostDirectory)
            );
    }

    /// <summary>Sets the image of the nodes' containers. Local processes are not affected.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="image">The image, with its registry and tag if it has any.</param>
    public static IResourceBuilder<ToystoreResource> WithNodeImage(this IResourceBuilder<ToystoreResource> cluster, string image)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        ArgumentException.ThrowIfNullOrWhiteSpace(image);
        foreach (var node in cluster.Resource.Nodes.OfType<ContainerResource>())
        {
            cluster.ApplicationBuilder.CreateResourceBuilder(node).WithImage(image);
        }

        return cluster;
    }

    /// <summary>Gives all nodes a setting of <c>toystore serve</c> by its variable, such as <c>TOYSTORE_DURABILITY</c>.</summary>
    public static IResourceBuilder<ToystoreResource> WithNodeEnvironment(
        this IResourceBuilder<ToystoreResource> cluster,
        string name,
        string value
    )
    {
        ArgumentNullException.ThrowIfNull(cluster);
        foreach (var node in cluster.Resource.Nodes.Cast<IResourceWithEnvironment>())
        {
            cluster.ApplicationBuilder.CreateResourceBuilder(node).WithEnvironment(name, value);
        }

        return cluster;
    }
}
