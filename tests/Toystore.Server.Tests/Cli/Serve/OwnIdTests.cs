using Toystore.Cli;
using Toystore.Cli.Serve;
using Toystore.Core;
using Toystore.Storage;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Cli.Serve;

public sealed class OwnIdTests : IDisposable
{
    private static readonly DateTimeOffset Now = new(2031, 2, 3, 4, 5, 6, TimeSpan.Zero);
    private readonly TemporaryDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Fact]
    public void A_new_node_takes_the_free_id_and_keeps_it()
    {
        Assert.Equal("n5", Find(null, Report("n5")));
        Assert.Equal("n5", Find(null, Report("n6", "n5")));
        Assert.Equal("n5", Find(null, null));
    }

    [Fact]
    public void The_directory_of_a_node_that_has_gone_is_set_aside_and_the_node_gets_another_id()
    {
        Assert.Equal("n5", Find(null, Report("n5")));
        PutStore();
        Assert.Equal("n7", Find(null, Report("n7") with { Gone = ["n5"] }));
        Assert.False(RetiredStore.IsStore(_directory.Root));
        var retired = Assert.Single(RetiredStore.In(_directory.Root));
        Assert.Equal(_directory["was-n5-20310203T040506Z"], retired.Directory);
        Assert.True(RetiredStore.IsStore(retired.Directory));
        retired.MarkOffered("All of it.");
        Assert.Empty(RetiredStore.In(_directory.Root));
    }

    [Fact]
    public void A_rejoined_node_keeps_its_new_id_although_its_flags_name_the_old_one()
    {
        PutStore();
        Assert.Equal("n7", Find("n2", Report("n7") with { Gone = ["n2"] }));
        PutStore();
        Assert.Equal("n7", Find("n2", Report("n8", "n7") with { Gone = ["n2"] }));
        Assert.True(RetiredStore.IsStore(_directory.Root));
    }

    [Fact]
    public void The_directory_of_a_former_member_can_be_reused_under_a_given_id()
    {
        PutStore();
        new OwnId(_directory.Root).Note(new NodeId(3));
        Assert.Equal("n7", Find("n7", Report("n9", "n1") with { Gone = ["n3"] }));
        Assert.False(RetiredStore.IsStore(_directory.Root));
        Assert.Equal(_directory["was-n3-20310203T040506Z"], Assert.Single(RetiredStore.In(_directory.Root)).Directory);
    }

    [Fact]
    public void The_directory_of_a_member_is_refused_for_another_id()
    {
        PutStore();
        new OwnId(_directory.Root).Note(new NodeId(3));
        Assert.Contains(
            "has the data of n3",
            Assert.Throws<UsageException>(() => Find("n7", Report("n9", "n1", "n3"))).Message,
            StringComparison.Ordinal
        );
        Assert.Throws<UsageException>(() => new OwnId(_directory.Root).RequireOwn(new NodeId(7)));
        new OwnId(_directory.Root).RequireOwn(new NodeId(3));
        Assert.Equal("n3", Find("n7", null));
    }

    [Fact]
    public void A_store_without_a_known_id_is_not_taken_for_a_new_one()
    {
        PutStore();
        Assert.Throws<UsageException>(() => Find(null, Report("n7")));
        new OwnId(_directory.Root).Note(new NodeId(2));
        Assert.Equal("n2", Find(null, Report("n7", "n2")));
    }

    private string Find(string? named, TopologyReport? report) =>
        new OwnId(_directory.Root)
            .Find(
                named is null ? null
                    : NodeId.TryParse(named, out var id) ? id
                    : default,
                report,
                Now
            )
            .ToString();

    private void PutStore()
    {
        Directory.CreateDirectory(_directory["shard-00"]);
        File.WriteAllText(_directory["STORE"], "toystore store 1\nshards 1\n");
        File.WriteAllText(Path.Combine(_directory["shard-00"], "LOCK"), "");
    }

    private static TopologyReport Report(string free, params string[] members) =>
        new(
            "8f0e7a34-52c6-4d2b-9c55-0b9f6f1f2a01",
            "1.1",
            "n1",
            true,
            "",
            3,
            2,
            2,
            [.. members.Select(id => new TopologyMember(id, "default", 1, "127.0.0.1:7000", null, null, false, null, null, null, false))],
            []
        )
        {
            FreeId = free,
        };
}
