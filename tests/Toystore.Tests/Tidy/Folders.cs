using ArchUnitNET.Domain;
using ArchUnitNET.Loader;

namespace Toystore.Tests.Tidy;

/// <summary>Reads from an assembly which of its folders use each other.</summary>
internal static class Folders
{
    /// <summary>Fails if top-level folders of the project depend on each other in a cycle.</summary>
    public static void AssertNoCycle(string assembly, string project)
    {
        var uses = Uses(assembly, project)
            .GroupBy(use => (User: use.User.Folder.Split('.')[0], Used: use.Used.Folder.Split('.')[0]))
            .Where(uses => uses.Key.User.Length > 0 && uses.Key.Used.Length > 0 && uses.Key.User != uses.Key.Used)
            .ToDictionary(uses => uses.Key, uses => uses.ToList());
        while (
            uses.Keys.FirstOrDefault(use =>
                uses.Keys.All(other => other.User != use.Used) || uses.Keys.All(other => other.Used != use.User)
            )
                is { User: not null } harmless
        )
        {
            uses.Remove(harmless); // whoever uses nothing, or is used by nobody, is in no circle
        }

        Assert.True(
            uses.Count == 0,
            $"These folders need each other in a circle: move what one of them uses.\n{string.Join('\n', uses.Select(use => $"{use.Key.User} uses {use.Key.Used} {use.Value.Count} times, as {use.Value[0]}"))}"
        );
    }

    /// <summary>Returns each use of a type from another folder of the project.</summary>
    public static IEnumerable<(Place User, Place Used)> Uses(string assembly, string project)
    {
        var types = new ArchLoader()
            .LoadAssembly(System.Reflection.Assembly.Load(assembly))
            .Build()
            .Types.Where(type => IsOf(project, type))
            .ToList();
        Assert.NotEmpty(types);
        return from type in types
            from used in type.Dependencies.Select(dependency => dependency.Target).Distinct()
            where IsOf(project, used) && !used.IsGenericParameter // the loader takes every T for the first that it has met
            let use = (User: PlaceOf(project, type), Used: PlaceOf(project, used))
            where use.User.Folder != use.Used.Folder
            orderby use.User.Type, use.Used.Type
            select use;
    }

    private static bool IsOf(string project, IType type) =>
        $"{type.Namespace?.FullName}.".StartsWith($"{project}.", StringComparison.Ordinal);

    private static Place PlaceOf(string project, IType type)
    {
        var folder = type.Namespace.FullName[project.Length..].TrimStart('.');
        return new Place(folder, type.FullName);
    }

    /// <summary>A type and its folder.</summary>
    public sealed record Place(string Folder, string Type)
    {
        public override string ToString() => Type;
    }
}
