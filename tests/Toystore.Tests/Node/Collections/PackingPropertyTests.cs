using CsCheck;
using Toystore.Core.Placement;
using Toystore.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Collections;

/// <summary>
/// Packing does not decide what survives a merge. Each history of a partition runs three times: with a record for each element, with one
/// element packed, and with all packed. Five nodes split into a side with two owners of the key, and one with the third and a stand-in.
/// </summary>
public sealed class PackingPropertyTests
{
    private const string PlainSet = "plain set";
    private const string PlainDelete = "plain delete";
    private const string Wait = "wait"; // until a short expiry has passed

    private static readonly ClusterShape Five = new(Members: 5);

    // NAME and NUMBER are drawn for each step.
    private static readonly Kind[] Kinds =
    [
        new("hset {t} a 0 b 0 c 0", "hset {t} NAME NUMBER", "hdel {t} NAME", "hgetall {t}"),
        new("sadd {t} a b c", "sadd {t} NAME", "srem {t} NAME", "smembers {t}"),
        new("zadd {t} 0 a 0 b 0 c", "zadd {t} NUMBER NAME", "zrem {t} NAME", "zrange {t} 0 -1"),
        new("rpush {t} a b c", "rpush {t} NAME", "lrem {t} 0 NAME", "lrange {t} 0 -1"),
    ];

    private static readonly Gen<Step> Steps = Gen.Select(
        Gen.Bool,
        Gen.Frequency(
            (8, "add"),
            (3, "remove"),
            (3, "expire {t} 9000"),
            (1, "persist {t}"),
            (1, "expire {t} 20"),
            (1, "del {t}"),
            (1, "set {t} v"),
            (1, PlainSet),
            (1, PlainDelete),
            (3, Wait)
        ),
        Gen.Char['a', 'e'],
        static (isOnSmallerSide, action, name) => new Step(isOnSmallerSide, action, name)
    );

    [Fact]
    [Slow]
    public void A_history_ends_the_same_however_its_elements_are_stored() =>
        Gen.Select(Gen.OneOf(Kinds), Gen.Bool, Steps.Array[2, 9])
            .Where(static history => !MayWritePlainlyOverHiddenElements(history.Item2, history.Item3))
            .Sample(
                (kind, expires, steps) =>
                {
                    EndOf(kind, expires, steps);
                },
                iter: 40,
                print: static history => $"{history.Item1.Create}, expires: {history.Item2}; {string.Join("; ", history.Item3)}"
            );

    // Each step begins with its side: > for the larger one, and < for the smaller.
    [Theory]
    [InlineData("> expire {t} 9000; > wait; < add", "[a b c d]")]
    [InlineData("< persist {t}; > wait; > add", "[a b c d]")]
    [InlineData("> expire {t} 9000; > wait; < add; < remove", "[a b c]")]
    [InlineData("> expire {t} 9000; > wait; < add; < expire {t} 20; > wait; < add", "[a b c d]")]
    [InlineData("> persist {t}; > plain delete; < persist {t}; < add", "[d]")]
    [InlineData("< plain delete; > persist {t}; > add", "[d]")]
    [InlineData("> plain set; < persist {t}; < add", "[d]")]
    [InlineData("< plain set; > persist {t}; > add", "[d]")]
    public void A_merge_keeps_what_no_write_has_removed(string history, string members)
    {
        Step[] steps = [.. history.Split("; ").Select(static step => new Step(step[0] == '<', step[2..], 'd'))];
        Assert.StartsWith($"set {members} ", EndOf(Kinds[1], expires: true, steps), StringComparison.Ordinal);
    }

    [Fact]
    public void A_plain_write_also_removes_the_elements_of_the_last_write_before_it() =>
        Assert.Equal("set [d] lasts", EndOf(Kinds[1], expires: false, [new Step(true, PlainSet, 'd'), new Step(false, "add", 'd')]));

    // This is the exception in docs/redis/collections.md: a side writes a key that has expired, and then makes a plain write of it.
    private static bool MayWritePlainlyOverHiddenElements(bool expires, Step[] steps) =>
        (expires || steps.Any(static step => step.Action == "expire {t} 20"))
        && steps
            .Where(static step => step.Action != Wait)
            .GroupBy(static step => step.IsOnSmallerSide)
            .Any(static side => side.Skip(1).Any(static step => step.Action is PlainSet or PlainDelete));

    // Returns the end of a history, which has to be the same under all limits.
    private static string EndOf(Kind kind, bool expires, Step[] steps)
    {
        var ends = new List<string>();
        foreach (var limits in (PackingLimits[])[PackingLimits.None, PackingLimits.Default with { ElementsMax = 1 }, PackingLimits.Default])
        {
            Unpacked.Run(Five, limits, async cluster => ends.Add(await RunAsync(cluster, kind, expires, steps)));
        }

        Assert.Equal([ends[0], ends[0], ends[0]], ends);
        return ends[0];
    }

    private static async Task<string> RunAsync(TestCluster cluster, Kind kind, bool expires, Step[] steps)
    {
        var owners = cluster.OwnersOf("{t}");
        await cluster.AskAsync(owners[0], kind.Create);
        await cluster.AskAsync(owners[0], expires ? "expire {t} 20" : "persist {t}");
        await cluster.PassAsync(100);
        cluster.Part(owners[2], Enumerable.Range(0, 5).Except(owners).First());
        foreach (var (number, step) in steps.Index())
        {
            await TakeAsync(cluster, owners[step.IsOnSmallerSide ? 2 : 0], kind, step, number);

            // A plain write removes records in the background. No step falls on the moment of an expiry.
            await cluster.PassAsync(step.Action == Wait ? 21_000 : 3_000);
        }

        await cluster.PassAsync(21_000);
        cluster.Heal();
        await cluster.PassAsync(20_000);
        var type = await cluster.AskAsync(0, "type {t}");
        var content = await cluster.AskAsync(0, kind.Read);
        return $"{type} {content} {(await cluster.AskAsync(0, "ttl {t}") is ['-', ..] ? "lasts" : "expires")}";
    }

    private static async Task TakeAsync(TestCluster cluster, int node, Kind kind, Step step, int number)
    {
        switch (step.Action)
        {
            case Wait:
                break;
            case PlainSet:
                Assert.Equal("OK", await cluster.CallAsync(node, "set {t} v"));
                break;
            case PlainDelete:
                Assert.IsType<WriteOutcome.Done>(
                    await cluster[node].DeleteAsync("{t}", new WriteOptions { Policy = ConflictPolicy.LastWriteWins })
                );
                break;
            default:
                var request = step.Action switch
                {
                    "add" => kind.Add,
                    "remove" => kind.Remove,
                    _ => step.Action,
                };
                request = request.Replace("NAME", $"{step.Name}", StringComparison.Ordinal);
                await cluster.AskAsync(node, request.Replace("NUMBER", $"{number}", StringComparison.Ordinal));
                break;
        }
    }

    private sealed record Kind(string Create, string Add, string Remove, string Read);

    private readonly record struct Step(bool IsOnSmallerSide, string Action, char Name)
    {
        public override string ToString() => $"{(IsOnSmallerSide ? '<' : '>')} {Action} {Name}";
    }
}
