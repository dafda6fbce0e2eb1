using Toystore.Server.Console;

namespace Toystore.Tests.Server.Console;

/// <summary>The words and the colour in which the console shows a member.</summary>
public sealed class NodeConditionTests
{
    private static readonly NodeStatus Sound = new("1", 1, 10, 1, 100, 100, 0, 0, 0, 0, 0, 0, 100, 1L << 30, "fsync", null);

    [Fact]
    public void Only_a_member_without_any_trouble_is_green()
    {
        Assert.Equal(new("up", "good"), Of(Sound));
        Assert.Equal(new("slow disk", "warning"), Of(Sound with { HasSlowDisk = true }));
        Assert.Equal(new("drained", "warning"), Of(Sound with { IsDraining = true }));
        Assert.Equal(new("full disk, drained", "bad"), Of(Sound with { HasFullDisk = true, IsDraining = true }));
        Assert.Equal(new("does not answer", "bad"), Of(null));
    }

    [Theory]
    [InlineData("n1", "has a problem")]
    [InlineData("n2", "up")]
    public void A_problem_marks_only_the_member_that_it_names(string named, string words) =>
        Assert.Equal(words, Of(Sound, new ClusterProblem(ClusterProblem.LaggingOwners, [named], "Behind.", "Check its disk.")).Words);

    private static NodeCondition Of(NodeStatus? node, params ClusterProblem[] problems)
    {
        var member = new MemberStatus("n1", "default", 1, "127.0.0.1:1", null, null, 100, node is not null, null, node);
        return NodeCondition.Of(member, new ClusterStatus("id", "1.1", "n1", true, "", 3, 3, 2, 2, [member]) { Problems = problems });
    }
}
