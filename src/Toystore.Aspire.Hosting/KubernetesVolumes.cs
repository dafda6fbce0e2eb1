using System.Reflection;
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;

namespace Toystore.Aspire.Hosting;

/// <summary>
/// Keeps a node's data in Kubernetes, where Aspire turns a plain volume into an <c>emptyDir</c> that is deleted with its pod. With a
/// persistent volume, it publishes a claim and a StatefulSet instead. The two methods for that are called by name, so that app hosts that
/// deploy elsewhere need not depend on the Kubernetes package.
/// </summary>
internal static class KubernetesVolumes
{
    /// <summary>Makes the volume at a path persistent if the node goes to Kubernetes, unless the app host has chosen its storage.</summary>
    /// <exception cref="DistributedApplicationException">The Kubernetes package has no persistent volumes.</exception>
    public static void Claim(IResourceBuilder<ContainerResource> node, string path)
    {
        var builder = node.ApplicationBuilder;
        var environment = node.Resource.GetComputeEnvironment() ?? builder.Resources.OfType<IComputeEnvironmentResource>().FirstOrDefault();
        if (environment?.GetType() is not { Name: "KubernetesEnvironmentResource" or "AzureKubernetesEnvironmentResource" } type)
        {
            return;
        }

        var mount = node.Resource.Annotations.OfType<ContainerMountAnnotation>().First(each => each.Target == path);
        var storage = type.GetProperty("DefaultStorageType")?.GetValue(environment) as string ?? "emptyDir";
        var hasClaim = builder.Resources.Any(resource => resource.Name == mount.Source);
        if (hasClaim || !storage.Equals("emptyDir", StringComparison.OrdinalIgnoreCase))
        {
            return;
        }

        // A mount is bound to the volume of the same name. The generated name depends on the app host's path, and a claim's must not.
        var name = $"{node.Resource.Name}-data".ToLowerInvariant();
        node.Resource.Annotations.Remove(mount);
        node.WithVolume(name, path);

        var environmentBuilder = typeof(IDistributedApplicationBuilder)
            .GetMethod(nameof(builder.CreateResourceBuilder))!
            .MakeGenericMethod(type)
            .Invoke(builder, [environment])!;
        var volume = (IResourceBuilder<IResource>)Call(type.Assembly, "AddPersistentVolume", environmentBuilder, name);
        Call(volume.Resource.GetType().Assembly, "WithPersistentVolume", node, volume);
    }

    private static object Call(Assembly package, string name, object target, object argument)
    {
        var method = package
            .GetExportedTypes()
            .SelectMany(static type => type.GetMethods(BindingFlags.Public | BindingFlags.Static))
            .FirstOrDefault(each =>
                each.Name == name && each.GetParameters() is [_, var second] && second.ParameterType.IsInstanceOfType(argument)
            )
            ?? throw new DistributedApplicationException(
                $"Toystore would lose its data with each pod, because {package.GetName().Name} has no {name}. Use version 13.6 of that package, or set the environment's DefaultStorageType to pvc."
            );
        var closed = method.IsGenericMethodDefinition ? method.MakeGenericMethod(typeof(ContainerResource)) : method;
        return closed.Invoke(null, BindingFlags.DoNotWrapExceptions, null, [target, argument], null)!;
    }
}
