using Toystore.Client;

namespace Toystore.Tests.Client;

public sealed class NodeTurnsTests
{
    private readonly FakeTimeProvider _time = new();

    [Fact]
    public void A_node_that_has_hung_comes_last_until_it_answers_a_probe()
    {
        var probes = new List<TaskCompletionSource<bool>>();
        var turns = new NodeTurns([Node('a'), Node('b')], TimeSpan.FromSeconds(2), _time)
        {
            Probe = _ =>
            {
                probes.Add(new());
                return probes[^1].Task;
            },
        };
        SynchronizationContext.SetSynchronizationContext(null); // so that a probe's result takes effect at once
        turns.NoteHung(Node('a'));
        Assert.Equal(("ba", 0), Order(afterSeconds: 1));
        Assert.Equal(("ba", 1), Order(afterSeconds: 1));
        Assert.Equal(("ba", 1), Order(afterSeconds: 60));
        probes[0].SetResult(false);
        Assert.Equal(("ba", 2), Order(afterSeconds: 2));
        probes[1].SetResult(true);
        Assert.Equal(("ab", 2), Order(afterSeconds: 0));

        (string, int) Order(int afterSeconds)
        {
            _time.Advance(TimeSpan.FromSeconds(afterSeconds));
            return (Text(turns.Next([Node('a')], inTurn: false)), probes.Count);
        }
    }

    [Fact]
    public void Calls_begin_at_each_node_in_turn()
    {
        var turns = Of("a", "b", "c");
        Assert.Equal(["abc", "bca", "cab", "abc"], Enumerable.Range(0, 4).Select(_ => Text(turns.Next([], inTurn: true))));
    }

    [Fact]
    public void A_node_that_took_no_connection_comes_last_for_a_while()
    {
        var turns = Of("a", "b");
        turns.Avoid(Node('a'));
        Assert.Equal("ba", Text(turns.Next([], inTurn: true)));
        _time.Advance(TimeSpan.FromSeconds(3));
        turns.Next([], inTurn: true);
        Assert.Equal("ab", Text(turns.Next([], inTurn: true)));
    }

    [Fact]
    public void Owners_are_tried_first_in_rotating_or_fixed_order_and_no_node_is_tried_twice()
    {
        var turns = Of("a", "b");
        Uri[] owners = [Node('x'), Node('b'), Node('y')];
        Assert.Equal(["xbya", "byxa"], [Text(turns.Next(owners, inTurn: true)), Text(turns.Next(owners, inTurn: true))]);
        Assert.Equal(["xbya", "xbya"], [Text(turns.Next(owners, inTurn: false)), Text(turns.Next(owners, inTurn: false))]);
        turns.Avoid(Node('x'));
        Assert.Equal("byax", Text(turns.Next(owners, inTurn: false)));
        turns.Answered(Node('x'));
        Assert.Equal("xbya", Text(turns.Next(owners, inTurn: false)));
    }

    private static Uri Node(char name) => new($"http://{name}");

    private static string Text(IEnumerable<Uri> nodes) => string.Concat(nodes.Select(node => node.Host));

    private NodeTurns Of(params string[] names) => new([.. names.Select(name => Node(name[0]))], TimeSpan.FromSeconds(2), _time);
}
