using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace KubernetesHost;

/// <summary>The methods of Aspire.Hosting.Kubernetes that Toystore calls by name.</summary>
public static class KubernetesStandIn
{
    public static IResourceBuilder<PersistentVolume> AddPersistentVolume(
        this IResourceBuilder<KubernetesEnvironmentResource> environment,
        string name
    ) => environment.ApplicationBuilder.AddResource(new PersistentVolume(name)).ExcludeFromManifest();

    public static IResourceBuilder<T> WithPersistentVolume<T>(this IResourceBuilder<T> workload, IResourceBuilder<PersistentVolume> volume)
        where T : IComputeResource => workload.WithAnnotation(volume.Resource);
}

public sealed class KubernetesEnvironmentResource(string name, string storage) : Resource(name), IComputeEnvironmentResource
{
    public string DefaultStorageType => storage;
}

public sealed class PersistentVolume(string name) : Resource(name), IResourceAnnotation;
