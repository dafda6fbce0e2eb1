using System.Text.RegularExpressions;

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
        "Sockets",
        "Cluster",
        "Peers.Messages",
        "Peers",
        "Publishing",
        "Membership",
        "Copies",
        "Quorum",
        "Watching",
        "Collections",
        "Logs",
        "Running",
        "Merging",
        "Clients",
        "Eviction",
        "Healing",
        "Backup",
        "Changes",
        "Access",
        "Insight",
        "Operators",
    ];

    [Fact]
    [Slow]
    public void A_folder_of_a_node_uses_only_those_above_it()
    {
        var upward = Folders.Uses("Toystore.Node", "Toystore.Node").Where(use => LayerOf(use.Used) > LayerOf(use.User)).ToList();
        Assert.True(
            upward.Count == 0,
            $"A folder may use only those before it in {nameof(LayerTests)}.{nameof(Node)}: move the type that is used, or hand in a function.\n{string.Join('\n', upward)}"
        );

        static int LayerOf(Folders.Place place) => place.Folder.Length == 0 ? Node.Length : Array.IndexOf(Node, place.Folder);
    }

    [Fact]
    public void Only_the_engine_knows_the_parts_of_a_node()
    {
        var parts = Sources.Files(["src/Toystore.Node/Engine"], "Parts.cs").Select(Path.GetFileNameWithoutExtension).ToList();
        Assert.NotEmpty(parts);
        Assert.DoesNotContain(FilesOf(Node), file => parts.Exists(name => Regex.IsMatch(Sources.Text(file), $@"\b{name}\b")));
    }

    // PeerChoice ranks the peers that are up, and decides for none whether it is.
    [Fact]
    public void Only_Reach_says_what_the_state_of_a_link_means_for_a_request() =>
        Assert.Equal(
            ["PeerChoice.cs", "Reach.cs", "Up.cs"],
            FilesOf(["Quorum", "Collections", "Running", "Merging", "Clients"])
                .Where(static file => Regex.IsMatch(Sources.Text(file), @"\bPeerState\.|\bIsCountedOn\b"))
                .Select(Path.GetFileName)
                .Order(StringComparer.Ordinal)
        );

    [Theory]
    [InlineData("Toystore.Core")]
    [InlineData("Toystore.Storage")]
    [Slow]
    public void No_folders_need_each_other_in_a_circle(string project) => Folders.AssertNoCycle(project, project);

    private static IEnumerable<string> FilesOf(string[] folders) =>
        Sources.Files([.. folders.Select(static folder => $"src/Toystore.Node/{folder.Replace('.', '/')}")], ".cs");
}
