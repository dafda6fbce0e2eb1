using Toystore.Node.Jobs;
using Toystore.Node.Routing;
using Toystore.Tests.Node.Collections;

namespace Toystore.Tests.Node.Routing;

/// <summary>In these pipelines, a bar ends a run, and a star marks a plain request that is sent as a job.</summary>
public sealed class ConnectionRunsTests
{
    private readonly ClientState _client = new() { Jobs = 1 };

    [Theory]
    [InlineData("set a 1, get b, set c 1, get b")]
    [InlineData("set a 1 | get a | set a 2")]
    [InlineData("get a | strlen a | get a")]
    [InlineData("set a 1, get b | incr c, *set d 1, del e f, *get a")]
    [InlineData("get a | eval s 0, *strlen b")]
    public void Under_order_all_jobs_wait_for_plain_requests_and_take_later_ones_along(string runs) => Check(JobOrder.All, runs);

    [Theory]
    [InlineData("incr a, set b 1, incr c, *get {a}x | incr {b}x")]
    [InlineData("incr a | del {a}x b, incr c | get {b}x")]
    [InlineData("eval s 2 a b, eval s 2 b c, incr d | incr {c}x")]
    [InlineData("set a 1 | incr b, set c 1, incr d")] // slots are noted from the first job on
    public void Under_order_slot_only_requests_of_one_slot_wait_for_each_other(string runs) => Check(JobOrder.Slot, runs);

    [Theory]
    [InlineData("set {a}x 1, incr a, incr a, *strlen a | get a, strlen a")]
    [InlineData("eval s 2 a b, eval s 2 b c | incr c")]
    public void Without_an_order_only_requests_for_a_written_key_wait_for_each_other(string runs) => Check(JobOrder.None, runs);

    [Fact]
    public void A_long_row_of_plain_requests_returns_to_the_plain_path()
    {
        var row = string.Concat(Enumerable.Repeat(", *get b", ConnectionRuns.PlainAsJobsMax));
        Check(JobOrder.All, $"incr a{row}, incr a{row} | get b, get c");
    }

    [Fact]
    public void A_plain_request_does_not_follow_jobs_that_have_ended()
    {
        _client.Jobs = 0;
        Check(JobOrder.All, "incr a | get b");
    }

    [Fact]
    public void A_client_with_its_own_quorums_keeps_only_the_order_of_each_key()
    {
        _client.R = 1;
        Check(JobOrder.All, "set a 1, incr b, get c");
    }

    [Fact]
    public void A_read_waits_for_an_earlier_batch_that_reads_its_key()
    {
        var runs = RunOf(JobOrder.All, "get a");
        runs.EndBatch();
        Assert.True(runs.MustWait(Parse("get a")));
        Assert.False(runs.MustWait(Parse("get b")));
    }

    [Fact]
    public void A_change_of_the_setting_takes_effect_between_two_runs()
    {
        var runs = RunOf(JobOrder.Slot, "incr a");
        runs.OrderOfCluster = JobOrder.All;
        Assert.True(runs.MustWait(Parse("incr a")));
        Assert.False(_client.OrdersAllSlots);
        runs.EndRun();
        runs.Add(Parse("incr a"));
        Assert.True(_client.OrdersAllSlots);
    }

    [Fact]
    public void No_job_passes_a_postponed_one()
    {
        var runs = RunOf(JobOrder.All, "incr a");
        runs.Add(Parse("incr b"), isPostponed: true);
        Assert.True(runs.MustWait(Parse("incr c")));
    }

    [Fact]
    public void A_message_waits_for_writes_and_under_order_all_for_reads_too()
    {
        Assert.True(RunOf(JobOrder.Slot, "incr a").HoldsBackMessages);
        Assert.False(RunOf(JobOrder.Slot, "get a").HoldsBackMessages);
        Assert.True(RunOf(JobOrder.All, "get a").HoldsBackMessages);
    }

    [Fact]
    public void Packed_reads_and_other_requests_wait_for_each_other()
    {
        Check(JobOrder.All, "get a | hlen b, hlen c, hlen b | set d 1 | hlen e | incr f | hlen g");
        Check(JobOrder.Slot, "hlen a, get b, incr c, hlen {a}x | get {a}y | hlen a");
    }

    [Fact]
    public void A_packed_read_waits_for_those_of_an_earlier_batch()
    {
        var runs = RunOf(JobOrder.All, "hlen a");
        runs.EndBatch();
        Assert.True(runs.MustWait(Parse("hlen b")));
    }

    private static RunRequest Parse(string text)
    {
        var words = Asking.WordsOf(text);
        var kind = words.Command!.Name switch
        {
            "get" or "set" => RunKind.Batched,
            "hlen" => RunKind.PackedRead,
            "strlen" => RunKind.Direct,
            "eval" => RunKind.Script,
            _ => RunKind.Job,
        };
        return new RunRequest(words, words.Command.KeysOf(words), words.Command.IsWrite, kind);
    }

    private ConnectionRuns RunOf(JobOrder order, string request)
    {
        var runs = new ConnectionRuns(_client) { OrderOfCluster = order };
        runs.Add(Parse(request));
        return runs;
    }

    private void Check(JobOrder order, string expected)
    {
        var runs = new ConnectionRuns(_client) { OrderOfCluster = order };
        var shown = "";
        foreach (var text in expected.Split([',', '|', '*'], StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
        {
            var request = Parse(text);
            if (request.Kind is RunKind.Batched or RunKind.Direct && runs.ShouldFollowJobs(request))
            {
                runs.NotePlainAsJob();
                request = request with { Kind = RunKind.Job };
                shown += $", *{text}";
            }
            else if (runs.MustWait(request))
            {
                runs.EndRun();
                shown += $" | {text}";
            }
            else
            {
                shown += $", {text}";
            }

            runs.Add(request);
        }

        Assert.Equal($", {expected}", shown);
    }
}
