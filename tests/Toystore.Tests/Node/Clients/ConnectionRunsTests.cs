using Toystore.Node.Clients;
using Toystore.Tests.Node.Collections;

namespace Toystore.Tests.Node.Clients;

/// <summary>
/// In these pipelines, a bar ends a run. A request with <c>~</c> is a quorum request, one with <c>!</c> has to be alone on its keys, and
/// a star marks a <c>GET</c> that is sent as an operation.
/// </summary>
public sealed class ConnectionRunsTests
{
    [Theory]
    [InlineData("set a 1, incr a, del a b, eval s 0, hlen c")]
    [InlineData("get a, get b, get a | set a 1")]
    [InlineData("set a 1 | ~set b 1, ~get c | incr d")]
    [InlineData("~set a 1, get b | ~get c")]
    public void Neighbours_on_the_same_way_run_together_and_a_change_of_way_waits(string runs) => Check(runs);

    [Fact]
    public void Quorum_requests_for_one_key_wait_for_each_other() => Check("~set a 1, ~set b 1 | ~get a | ~get a | ~mset c 1 a 2");

    [Fact]
    public void A_tracked_read_and_a_write_of_its_key_wait_for_each_other() =>
        Check("set a 1, set a 2, !hlen b, !hlen b | !strlen a, set c 1 | set a 3");

    [Fact]
    public void GETs_follow_operations_as_operations_until_they_are_many()
    {
        var row = string.Concat(Enumerable.Repeat(", *get b", ConnectionRuns.FollowingGetsMax));
        Check($"incr a{row}, incr a{row}, get b, get c | incr a");
    }

    [Fact]
    public void No_operation_passes_a_postponed_one()
    {
        var runs = new ConnectionRuns();
        runs.Add(Parse("incr b"), isPostponed: true);
        Assert.True(runs.MustWait(Parse("incr c")));
        Assert.False(runs.TakesGetAlong);
    }

    [Fact]
    public void A_message_waits_for_reads_too()
    {
        var runs = new ConnectionRuns();
        Assert.False(runs.HoldsBackMessages);
        runs.AddGathered();
        Assert.True(runs.HoldsBackMessages);
    }

    private static RunRequest Parse(string text)
    {
        var words = Asking.WordsOf(text.TrimStart('~', '!'));
        return new RunRequest(words, words.Command!.KeysOf(words), words.Command.IsWrite, text[0] == '~' ? RunWay.Quorum : RunWay.Log)
        {
            IsAloneOnKeys = text[0] == '!',
        };
    }

    private static void Check(string expected)
    {
        var runs = new ConnectionRuns();
        var shown = "";
        foreach (var text in expected.Split([',', '|', '*'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var isGet = text.StartsWith("get ", StringComparison.Ordinal);
            if (isGet && !runs.TakesGetAlong)
            {
                runs.AddGathered();
                shown += $", {text}";
                continue;
            }

            if (runs.MustWait(Parse(text)))
            {
                runs.EndRun();
                shown += $" | {text}";
            }
            else
            {
                shown += isGet ? $", *{text}" : $", {text}";
            }

            runs.Add(Parse(text));
        }

        Assert.Equal($", {expected}", shown);
    }
}
