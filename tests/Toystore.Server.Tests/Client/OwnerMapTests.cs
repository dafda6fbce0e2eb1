using Toystore.Client;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Tests.Client;

public sealed class OwnerMapTests
{
    private static readonly Key K = "key";
    private readonly FakeTimeProvider _time = new();
    private int _asked;

    [Fact]
    public void The_owners_of_a_key_are_known_once_the_cluster_has_said_who_they_are()
    {
        var answer = new TaskCompletionSource<RingStatus>();
        var map = Map(() => answer.Task);
        Assert.Empty(map.OwnersOf(K));
        Assert.Empty(map.OwnersOf(K));
        answer.SetResult(Ring(Member("n1"), Member("n2"), Member("n3")));
        Assert.Equal("http://n2/ http://n1/", Text(map.OwnersOf(K)));
        Assert.Equal(1, _asked);
    }

    [Fact]
    public void Owners_that_are_down_unreachable_misidentified_or_without_HTTP_are_left_out()
    {
        Assert.Equal("http://n1/", Text(Owners(Member("n1"), Member("n2") with { Up = false })));
        Assert.Equal("http://n1/", Text(Owners(Member("n1"), Member("n2") with { Http = null })));
        Assert.Equal("http://n1/", Text(Owners(Member("n1"), Member("n2") with { Http = "elsewhere" })));
        Assert.Equal("http://n1/", Text(Owners(Member("n1"), Member("n2") with { Http = "stranger" })));
        Assert.Equal("http://n1/", Text(Owners(Member("n1"), Member("n2") with { Http = "moved" })));
        Assert.Equal("", Text(Owners(Member("n3"))));

        IReadOnlyList<Uri> Owners(params RingMember[] members)
        {
            var map = Map(() => Task.FromResult(Ring(members)));
            map.OwnersOf(K);
            return map.OwnersOf(K);
        }
    }

    [Fact]
    public void The_map_is_refreshed_periodically_and_survives_a_failed_refresh()
    {
        var ring = Ring(Member("n1"), Member("n2"));
        var map = Map(() => _asked == 2 ? Task.FromException<RingStatus>(new ClusterUnreachableException("gone")) : Task.FromResult(ring));
        map.OwnersOf(K);
        _time.Advance(TimeSpan.FromSeconds(14));
        map.OwnersOf(K);
        Assert.Equal(1, _asked);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(2, map.OwnersOf(K).Count);
        Assert.Equal(2, _asked);
        ring = Ring(Member("n2"));
        _time.Advance(TimeSpan.FromSeconds(15));
        map.OwnersOf(K);
        Assert.Equal("http://n2/", Text(map.OwnersOf(K)));
    }

    [Fact]
    public void Discovery_is_off_without_an_interval()
    {
        var map = new OwnerMap(
            null,
            "http",
            () => throw new InvalidOperationException(),
            _ => throw new InvalidOperationException(),
            _time
        );
        Assert.Empty(map.OwnersOf(K));
    }

    private static string Text(IEnumerable<Uri> nodes) => string.Join(' ', nodes);

    private static RingMember Member(string id) => new(id, id, null, Up: true);

    private static RingStatus Ring(params RingMember[] members) =>
        new(
            "1",
            Slot.Count,
            [new SlotRange(0, Slot.Of(K).Index - 1, ["n3"]), new SlotRange(Slot.Of(K).Index, Slot.Count - 1, ["n2", "n1"])]
        )
        {
            Members = members,
        };

    private OwnerMap Map(Func<Task<RingStatus>> ask) =>
        new(
            TimeSpan.FromSeconds(15),
            "http",
            () =>
            {
                _asked++;
                return ask();
            },
            node =>
                Task.FromResult(
                    node?.Host == "elsewhere"
                        ? null
                        : new ClusterStatus(
                            node?.Host == "stranger" ? "other" : "ours",
                            "1",
                            node?.Host == "moved" ? "n9" : node?.Host ?? "n1",
                            true,
                            "",
                            3,
                            3,
                            2,
                            2,
                            []
                        )
                ),
            _time
        );
}
