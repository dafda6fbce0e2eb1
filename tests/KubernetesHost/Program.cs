// Publishes two nodes to a stand-in for Kubernetes. Prints each one's image and storage, at the step where Aspire's publisher reads them.
using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Aspire.Hosting.Pipelines;
using KubernetesHost;

#pragma warning disable ASPIREPIPELINES001 // publishers are steps of this experimental pipeline

var builder = DistributedApplication.CreateBuilder(args);
var store = builder.AddToystore("store", nodes: 2).WithNodeImage("registry.example:5000/toystore:1");
var storage = builder.Configuration["Storage"]!;
builder.AddResource(new KubernetesEnvironmentResource("k8s", storage)).ExcludeFromManifest();
builder.Pipeline.AddStep(
    "print",
    context =>
    {
        foreach (var node in store.Resource.Nodes)
        {
            var mount = node.Annotations.OfType<ContainerMountAnnotation>().Single();
            var claim = context
                .Model.Resources.OfType<PersistentVolume>()
                .SingleOrDefault(volume => volume.Name == mount.Source && node.Annotations.Contains(volume));
            var image = node.TryGetContainerImageName(out var name) ? name : "nothing";
            Console.WriteLine($"{node.Name} runs {image} with {mount.Target} on {claim?.Name ?? storage}");
        }

        return Task.CompletedTask;
    },
    dependsOn: WellKnownPipelineSteps.ValidateComputeEnvironments,
    requiredBy: WellKnownPipelineSteps.BeforeStart
);
builder.Build().Run();
