namespace Toystore.Tests.Tidy;

/// <summary>Holds the rule of <see cref="LayerTests"/> for the projects above Node.</summary>
public sealed class ServerLayerTests
{
    [Theory]
    [InlineData("toystore", "Toystore.Cli")]
    [InlineData("Toystore.Server", "Toystore.Server")]
    public void No_folders_need_each_other_in_a_circle(string assembly, string project) => Folders.AssertNoCycle(assembly, project);
}
