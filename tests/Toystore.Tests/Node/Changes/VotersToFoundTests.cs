namespace Toystore.Tests.Node.Changes;

/// <summary>Two nodes in two regions, whose options may not say which of them votes.</summary>
public sealed class VotersToFoundTests
{
    [Fact]
    public async Task Regions_are_founded_only_with_voters_and_a_member_without_them_still_rejoins()
    {
        string[] peers = [LocalNode.FreeAddress(), LocalNode.FreeAddress()];
        await using var east = LocalNode.Of(1, peers);
        await using var west = LocalNode.Of(2, peers);
        LocalNode[] both = [east, west];
        foreach (var node in both)
        {
            node.Options.Members[0].Region = "east";
            node.Options.Members[1].Region = "west";
        }

        await Task.WhenAll(both.Select(static node => node.StartAsync()));
        await Task.WhenAll(both.Select(static node => node.UntilProblemAsync("must be told which of them vote")));

        Array.ForEach(both, static node => node.Options.VotingRegions.Add("east"));
        await Task.WhenAll(both.Select(static node => node.StartAsync()));
        await Task.WhenAll(both.Select(static node => node.UntilWritableAsync()));

        west.Options.VotingRegions.Clear();
        await west.StartAsync();
        await west.UntilWritableAsync();
    }
}
