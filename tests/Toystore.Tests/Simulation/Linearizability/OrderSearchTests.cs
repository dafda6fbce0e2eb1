using System.Globalization;
using Toystore.Simulation.Linearizability;

namespace Toystore.Tests.Simulation.Linearizability;

/// <summary>
/// Histories written by hand. A call is <c>CONNECTION SENT..ANSWERED REQUEST -> ANSWER</c>, with times in milliseconds. Most tables put an
/// answer that Redis could give, and then one that it could not, in the place of the question mark.
/// </summary>
public sealed class OrderSearchTests
{
    [Theory]
    [InlineData(
        "nil",
        "'in'",
        "a 0..1 SET login in -> OK",
        "a 2..5 DEL login -> 1",
        "b 2..5 EXPIRE login 60 -> 1",
        "a 6..7 GET login -> ?"
    )]
    [InlineData("'2'", "'1'", "a 0..1 SET k 1 -> OK", "a 2..5 SET k 2 -> OK", "b 2..5 EXPIRE k 60 -> 1", "a 6..7 GET k -> ?")]
    [InlineData("'6'", "'5'", "a 0..3 SET k 5 -> OK", "b 0..3 INCR k -> 6", "a 4..5 GET k -> ?")]
    [InlineData("'5'", "'1'", "a 0..3 SET k 5 -> OK", "b 0..3 INCR k -> 1", "a 4..5 GET k -> ?")]
    [InlineData("nil", "'2'", "a 0..1 STORE SET k 1 -> OK", "a 2..5 STORE DEL k -> OK", "b 2..5 INCR k -> 2", "a 6..7 GET k -> ?")]
    public void A_race_undoes_no_write(string good, string bad, params string[] calls) => AssertTellsApart(good, bad, calls);

    [Theory]
    [InlineData("0", "1", "a 0..1 SET token 1 -> OK", "a 2..5 DEL token -> 1", "b 2..5 DEL token -> ?")]
    [InlineData("0", "1", "a 0..1 ZADD jobs 1 x -> 1", "a 2..5 ZREM jobs x -> 1", "b 2..5 ZREM jobs x -> ?")]
    [InlineData("0", "1", "a 0..3 SADD claims x -> 1", "b 0..3 SADD claims x -> ?")]
    [InlineData("1", "0", "a 0..3 SADD claims x -> 0", "b 0..3 SADD claims x -> ?")]
    [InlineData("'1'", "nil", "a 0..3 RPUSH q 1 -> 2", "b 0..3 RPUSH q 2 -> 1", "c 1..2 LPOP q -> '2'", "c 4..5 LPOP q -> ?")]
    public void Exactly_one_client_gets_a_claim_or_an_item(string good, string bad, params string[] calls) =>
        AssertTellsApart(good, bad, calls);

    [Theory]
    [InlineData("[nil, nil]", "['1', nil]", "a 0..3 MSET k 1 j 1 -> OK", "b 1..2 MGET k j -> ?")]
    [InlineData("['1', '1']", "['1', '2']", "a 0..3 MSET k 1 j 1 -> OK", "b 0..3 MSET k 2 j 2 -> OK", "a 4..5 MGET k j -> ?")]
    [InlineData("'1'", "nil", "a 0..9 MULTI INCR k; INCR j -> [1, 1]", "b 1..2 GET k -> '1'", "b 3..4 GET j -> ?")]
    [InlineData("2", "1", "a 0..1 EVAL SADD k x; LPUSH j 1 -> -UNKNOWN", "b 2..3 EXISTS k j -> ?")]
    public void Several_keys_change_together(string good, string bad, params string[] calls) => AssertTellsApart(good, bad, calls);

    [Theory]
    [InlineData("nil", "'2'", "a 0..1 INCR k -> -UNKNOWN", "a 2..3 GET k -> ?")]
    [InlineData("1", "2", "a 0..1 LPUSH k 1 -> -UNKNOWN", "a 2..3 LLEN k -> 0", "a 4..5 LLEN k -> ?")]
    [InlineData("'1'", "nil", "a 0..1 INCR k -> -UNKNOWN", "a 2..3 GET k -> '1'", "a 4..5 GET k -> ?")]
    [InlineData("nil", "'1'", "b 0..1 GET k -> ?", "a 2..3 INCR k -> -UNKNOWN")]
    [InlineData("1", "2", "a 0..1 SET k 1 -> -UNKNOWN", "b 0..1 INCR k -> -UNKNOWN", "c 2..3 GETDEL k -> '2'", "c 4..5 INCR k -> ?")]
    [InlineData("'6'", "'7'", "a 0..1 INCR k -> -UNKNOWN", "b 0..1 SET k 1 -> -UNKNOWN", "c 2..3 GETSET k 5 -> '1'", "c 4..5 GET k -> ?")]
    public void An_unknown_write_happens_once_after_it_was_sent_or_never(string good, string bad, params string[] calls) =>
        AssertTellsApart(good, bad, calls);

    [Theory]
    [InlineData("1")]
    [InlineData("-CLUSTERDOWN")]
    [InlineData("-TRYAGAIN")]
    public void Only_an_unknown_write_may_overwrite_later_ones_of_its_connection(string bad) =>
        AssertTellsApart(
            "-UNKNOWN",
            bad,
            [
                "a 0..1 HSET job state running -> ?",
                "a 2..3 MULTI DEL job; HSET job state done -> -UNKNOWN",
                "a 4..5 HGET job state -> 'done'",
                "a 6..7 HGET job state -> 'running'",
            ]
        );

    [Theory]
    [InlineData("'1'", "nil", "a 0..10 SET k 1 PX 50 -> OK", "a 40..45 GET k -> ?")]
    [InlineData("nil", "'1'", "a 0..10 SET k 1 PX 50 -> OK", "a 65..70 GET k -> ?")]
    [InlineData("nil", "'1'", "a 0..10 SET k 1 PX 50 -> OK", "a 52..53 GET k -> '1'", "a 54..55 GET k -> nil", "a 56..57 GET k -> ?")]
    [InlineData("'1'", "nil", "a 0..1 SET k 1 PX 50 -> OK", "a 2..3 PERSIST k -> 1", "a 90..91 GET k -> ?")]
    [InlineData("0", "1", "a 0..1 SADD k x -> 1", "a 2..3 PEXPIRE k 9 -> 1", "a 4..5 RENAME k j -> OK", "a 20..21 SCARD j -> ?")]
    [InlineData("'6'", "'1'", "a 0..1 SET k 5 PX 50 -> OK", "a 2..3 INCR k -> -UNKNOWN", "a 4..5 GET k -> ?")]
    public void A_key_expires_on_time_and_stays_gone(string good, string bad, params string[] calls) => AssertTellsApart(good, bad, calls);

    [Theory]
    [InlineData("nil", "[6]", "a 0..1 WATCH k -> OK", "b 2..3 SET k 5 -> OK", "a 0..9 WATCHING k INCR k -> ?")]
    [InlineData("[1]", "[6]", "a 0..9 WATCH k -> OK", "a 0..9 GET k -> nil", "a 0..9 WATCHING k INCR k -> ?", "b 2..3 SET k 5 -> OK")]
    [InlineData("nil", "'1'", "a 0..1 WATCH k -> OK", "a 0..2 WATCHING k INCR j -> nil", "a 3..4 GET j -> ?")]
    public void A_watched_transaction_runs_only_on_an_unchanged_key(string good, string bad, params string[] calls) =>
        AssertTellsApart(good, bad, calls);

    [Theory]
    [InlineData("['q', '1']", "nil", "a 0..1 RPUSH q 1 -> 1", "b 2..30 BLPOP p q 0.02 -> ?")]
    [InlineData("1", "0", "a 0..30 BLPOP q 0.02 -> nil", "b 20..29 RPUSH q 1 -> 1", "b 31..32 LLEN q -> ?")]
    public void A_blocking_pop_neither_misses_nor_loses_an_item(string good, string bad, params string[] calls) =>
        AssertTellsApart(good, bad, calls);

    [Fact]
    public void A_consumer_group_skips_no_entry() =>
        AssertTellsApart(
            "[['k', [[id, ['f', '1']]]]]",
            "nil",
            [
                "a 0..1 XGROUP CREATE k g 0 MKSTREAM -> OK",
                "a 2..7 XADD k * f 1 -> '2-0'",
                "b 3..4 XADD k * f 2 -> '3-0'",
                "b 5..6 XREADGROUP GROUP g c STREAMS k > -> [['k', [[id, ['f', '2']]]]]",
                "b 8..9 XREADGROUP GROUP g c STREAMS k > -> ?",
            ]
        );

    [Fact]
    public void A_pipeline_does_not_release_its_lock_early() =>
        AssertTellsApart(
            "'1'",
            "nil",
            [
                "a 0..1 SET lock a -> OK",
                "a 2..9 INCR data -> 1",
                "a 2..9 DEL lock -> 1",
                "b 3..4 SET lock b NX -> OK",
                "b 5..6 GET data -> ?",
            ]
        );

    // In each history, the last request of a's pipeline has overtaken the first.
    [Theory]
    [InlineData("a 0..9 SET k 1 -> OK", "a 0..9 GET k -> nil")]
    [InlineData("a 0..9 GET k -> '1'", "a 0..9 GET k -> nil", "b 0..9 SET k 1 -> OK")]
    [InlineData("a 0..9 INCR k -> 1", "a 0..9 SET j 1 -> OK", "b 1..2 MGET k j -> [nil, '1']")]
    [InlineData("a 0..9 SET k 1 -> OK", "a 0..9 GET i -> nil", "a 0..9 SET j 1 -> OK", "b 1..2 MGET k j -> [nil, '1']")]
    [InlineData("a 0..9 GET k -> '1'", "a 0..9 GET j -> nil", "b 0..9 MSET k 1 j 1 -> OK")]
    public void All_requests_of_a_pipeline_keep_their_order(params string[] calls) =>
        Assert.Equal(Verdict.NotLinearizable, OrderSearch.Check(calls.Select(Parse)).Verdict);

    [Fact]
    public void A_search_that_runs_out_of_budget_says_so()
    {
        var calls = Enumerable
            .Range(0, 9)
            .Select(static client => $"c{client} 0..1 RPUSH k {client} -> -UNKNOWN")
            .Append("a 2..3 LLEN k -> 9");
        Assert.Equal(
            (Verdict.OutOfBudget, "The search gave up after 100 steps, so these 10 calls are unchecked."),
            OrderSearch.Check(calls.Select(Parse), budget: 100)
        );
    }

    [Fact]
    public void Orders_that_lead_to_the_same_state_are_extended_once()
    {
        var calls = Enumerable.Range(0, 8).Select(static client => $"c{client} 0..1 SADD k {client} -> 1").Append("a 2..3 SCARD k -> 7");
        Assert.Equal(Verdict.NotLinearizable, OrderSearch.Check(calls.Select(Parse), budget: 256).Verdict);
    }

    [Fact]
    public void A_failure_shows_the_call_that_does_not_fit()
    {
        string[] calls = ["a 0..1 SET k 1 -> OK", "a 2..3 GET k -> '1'", "a 4..6 DEL k -> 1", "b 5..7 DEL k -> 1", "b 8..9 GET k -> nil"];
        Assert.Equal(
            """
            No order of 5 calls explains their answers. The longest attempt ends with these (times in ms):
              a 0..1 SET k 1 -> OK
              a 4..6 DEL k -> 1
            That leaves no key. No call fits next:
              b 5..7 DEL k -> 1, but Redis answers 0
            """,
            OrderSearch.Check(calls.Select(Parse)).Explanation
        );
    }

    private static void AssertTellsApart(string good, string bad, string[] calls)
    {
        Assert.Equal(Verdict.Linearizable, VerdictWith(good));
        Assert.Equal(Verdict.NotLinearizable, VerdictWith(bad));

        Verdict VerdictWith(string answer) =>
            OrderSearch.Check(calls.Select(call => Parse(call.Replace("?", answer, StringComparison.Ordinal)))).Verdict;
    }

    private static Call Parse(string line)
    {
        var sides = line.Split(" -> ");
        var words = sides[0].Split(' ', 3);
        var times = Array.ConvertAll(words[1].Split(".."), static time =>
            TimeSpan.FromMilliseconds(long.Parse(time, CultureInfo.InvariantCulture))
        );
        var call = new Call(words[0], Request.Parse(words[2]), times[0]);
        call.End(new Answer(sides[1]), times[1]);
        return call;
    }
}
