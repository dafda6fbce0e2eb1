using ArchUnitNET.Domain;
using ArchUnitNET.Loader;

namespace Toystore.Tests.Tidy;

/// <summary>Holds the layers within each project, so that a folder can be read without those that build on it.</summary>
public sealed class LayerTests
{
    /// <summary>
    /// The folders of <c>Toystore.Node</c>, the lowest layer first (ARCHITECTURE.md says what each is). What lies in no folder comes last:
    /// it puts the parts together.
    /// </summary>
    private static readonly string[] Node =
    [
        "Runtime",
        "Commands",
        "Sockets",
        "Cluster",
        "Peers.Messages",
        "Peers",
        "Publishing",
        "Membership",
        "Copies",
        "Requests",
        "Collections",
        "Healing",
        "Backup",
        "Changes",
        "Access",
        "Operators",
    ];

    // Public types, whose names stay as they are, in a folder that they would not be looked for in by their names.
    private static readonly Dictionary<string, string> Kept = new()
    {
        ["Toystore.Node.Deadline"] = "Runtime",
        ["Toystore.Core.Healing.SlotSequence"] = "Placement",
        ["Toystore.Core.Healing.SlotSet"] = "Placement",
    };

    [Fact]
    public void A_folder_of_a_node_uses_only_those_above_it()
    {
        var upward = Uses("Toystore.Node", "Toystore.Node").Where(use => LayerOf(use.Used) > LayerOf(use.User)).ToList();
        Assert.True(
            upward.Count == 0,
            $"A folder may use only those before it in {nameof(LayerTests)}.{nameof(Node)}: move the type that is used, or hand in a function.\n{string.Join('\n', upward)}"
        );

        // The folders of the commands are one layer with their table, which they use and which names them.
        static int LayerOf(Place place) =>
            place.Folder.Length == 0
                ? Node.Length
                : Array.IndexOf(Node, place.Folder.StartsWith("Commands.", StringComparison.Ordinal) ? "Commands" : place.Folder);
    }

    [Theory]
    [InlineData("toystore", "Toystore.Cli")]
    [InlineData("Toystore.Core", "Toystore.Core")]
    [InlineData("Toystore.Server", "Toystore.Server")]
    [InlineData("Toystore.Storage", "Toystore.Storage")]
    public void No_folders_need_each_other_in_a_circle(string assembly, string project)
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

    // What each type of a project uses of the project's other folders.
    private static IEnumerable<(Place User, Place Used)> Uses(string assembly, string project)
    {
        var types = new ArchLoader()
            .LoadAssembly(System.Reflection.Assembly.Load(assembly))
            .Build()
            .Types.Where(type => IsOf(project, type))
            .ToList();
        Assert.NotEmpty(types);
        return from type in types
            from used in type.Dependencies.Select(dependency => dependency.Target).Distinct()
            where IsOf(project, used)
            let use = (User: PlaceOf(project, type), Used: PlaceOf(project, used))
            where use.User.Folder != use.Used.Folder
            orderby use.User.Type, use.Used.Type
            select use;
    }

    private static bool IsOf(string project, IType type) =>
        $"{type.Namespace?.FullName}.".StartsWith($"{project}.", StringComparison.Ordinal);

    private static Place PlaceOf(string project, IType type)
    {
        var folder = Kept.FirstOrDefault(kept => $"{type.FullName}+".StartsWith($"{kept.Key}+", StringComparison.Ordinal)).Value
            ?? type.Namespace.FullName[project.Length..].TrimStart('.');
        return new Place(folder, type.FullName);
    }

    private sealed record Place(string Folder, string Type)
    {
        public override string ToString() => Type;
    }
}
