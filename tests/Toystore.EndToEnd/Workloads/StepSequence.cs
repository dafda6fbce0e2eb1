using System.Text.Json.Serialization;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Workloads;

/// <summary>What each step of a sequence does. Archives of releases name these, so add a kind instead of changing one.</summary>
[JsonConverter(typeof(JsonStringEnumConverter<StepKind>))]
internal enum StepKind
{
    /// <summary>Increments a number.</summary>
    Increments,

    /// <summary>Pushes 0 and 1, pops 0, pushes 2 and 3, pops 1, and so on.</summary>
    PushesAndPops,

    /// <summary>Moves 1 from a payer to a payee and counts that, with MULTI.</summary>
    Transfers,

    /// <summary>Moves 1 from a payer to a payee, changes a collection of each type, and sets or deletes a key, with MULTI.</summary>
    BookedTransfers,

    /// <summary>Does the same as <see cref="BookedTransfers"/> in a script, which computes everything from the payee's balance.</summary>
    ScriptedTransfers,
}

/// <summary>
/// The steps of one client with one set of keys, which must show exactly the acknowledged steps, or these and the whole next one.
/// </summary>
/// <param name="Kind">What the steps do.</param>
/// <param name="Name">The start of the keys' names. They are in different slots, unless it is a hash tag.</param>
internal sealed record StepSequence(StepKind Kind, string Name)
{
    private const string Script = """
        local step = tonumber(redis.call('get', KEYS[2]) or 0) + 1
        redis.call('set', KEYS[1], -step)
        redis.call('set', KEYS[2], step)
        if step % 2 == 1 then redis.call('set', KEYS[3], 'odd') else redis.call('del', KEYS[3]) end
        redis.call('hincrby', KEYS[4], 'sum', 1)
        redis.call('rpush', KEYS[5], step)
        redis.call('ltrim', KEYS[5], -2, -1)
        redis.call('sadd', KEYS[6], step)
        redis.call('srem', KEYS[6], step - 1)
        redis.call('zadd', KEYS[7], step, 'last')
        redis.call('xadd', KEYS[8], step .. '-1', 'step', step)
        """;

    /// <summary>The number of steps that the client got an answer to.</summary>
    public int Acknowledged { get; set; }

    /// <summary>True if the next step was refused, or its outcome is unknown.</summary>
    public bool HasFailed { get; set; }

    internal string Payer => $"{Name}/payer";

    internal string Payee => $"{Name}/payee";

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string[] Keys => [.. Reads.SelectMany(static read => read[0] == "MGET" ? read[1..] : read[1..2])];

    private string[][] Reads =>
        Kind switch
        {
            StepKind.Increments =>
            [
                ["GET", Name],
            ],
            StepKind.PushesAndPops =>
            [
                ["LRANGE", Name, "0", "-1"],
            ],
            StepKind.Transfers =>
            [
                ["MGET", Payer, Payee, $"{Name}/transfers"],
            ],
            StepKind.BookedTransfers or StepKind.ScriptedTransfers =>
            [
                ["MGET", Payer, Payee, $"{Name}/odd"],
                ["HGET", $"{Name}/hash", "sum"],
                ["LRANGE", $"{Name}/list", "0", "-1"],
                ["SMEMBERS", $"{Name}/set"],
                ["ZSCORE", $"{Name}/zset", "last"],
                ["XREVRANGE", $"{Name}/stream", "+", "-", "COUNT", "1"],
            ],
            _ => throw new InvalidOperationException($"{Kind}"),
        };

    /// <summary>Returns the commands of the step after the acknowledged ones.</summary>
    public string[][] NextStep()
    {
        var step = Acknowledged + 1;
        return Kind switch
        {
            StepKind.Increments =>
            [
                ["INCR", Name],
            ],
            StepKind.PushesAndPops => [step % 2 == 1 ? ["RPUSH", Name, $"{step - 1}", $"{step}"] : ["LPOP", Name]],
            StepKind.Transfers =>
            [
                ["MULTI"],
                ["DECR", Payer],
                ["INCR", Payee],
                ["INCR", $"{Name}/transfers"],
                ["EXEC"],
            ],
            StepKind.BookedTransfers =>
            [
                ["MULTI"],
                ["DECR", Payer],
                ["INCR", Payee],
                step % 2 == 1 ? ["SET", $"{Name}/odd", "odd"] : ["DEL", $"{Name}/odd"],
                ["HINCRBY", $"{Name}/hash", "sum", "1"],
                ["RPUSH", $"{Name}/list", $"{step}"],
                ["LTRIM", $"{Name}/list", "-2", "-1"],
                ["SADD", $"{Name}/set", $"{step}"],
                ["SREM", $"{Name}/set", $"{step - 1}"],
                ["ZADD", $"{Name}/zset", $"{step}", "last"],
                ["XADD", $"{Name}/stream", $"{step}-1", "step", $"{step}"],
                ["EXEC"],
            ],
            StepKind.ScriptedTransfers => [Eval(Script)],
            _ => throw new InvalidOperationException($"{Kind}"),
        };
    }

    /// <summary>Returns the number of steps that plain reads show through a node, and fails if they show anything else.</summary>
    public Task<int> ReadAsync(RawRedis redis, RealNode node) => StepsAsync(redis, node, Reads);

    /// <summary>Returns the number of steps that one atomic operation sees, which settles the fate of an interrupted step.</summary>
    public Task<int> ReadAtomicallyAsync(RawRedis redis, RealNode node)
    {
        var calls = Reads.Select(static read => $"redis.call('{string.Join("', '", read)}')");
        return StepsAsync(redis, node, [Eval($"return {{ {string.Join(", ", calls)} }}")]);
    }

    /// <summary>Deletes the keys in one atomic operation, and returns the words that reads show afterwards.</summary>
    public async Task<string> DeleteAsync(RawRedis redis)
    {
        await redis.AskUntilAnsweredAsync(Eval("redis.call('del', unpack(KEYS))"), Cancel);
        return await WordsAsync(redis, Reads);
    }

    private static async Task<string> WordsAsync(RawRedis redis, string[][] reads)
    {
        var replies = "";
        foreach (var read in reads)
        {
            replies += await redis.AskUntilAnsweredAsync(read, Cancel);
        }

        return RawRedis.Words(replies);
    }

    private async Task<int> StepsAsync(RawRedis redis, RealNode node, string[][] reads)
    {
        var shown = await WordsAsync(redis, reads);
        Assert.True(
            shown == After(Acknowledged) || shown == After(Acknowledged + 1),
            $"The keys of {Name} show '{shown}' through {node.Id}, after {Acknowledged} acknowledged steps of {Kind}."
        );
        return shown == After(Acknowledged) ? Acknowledged : Acknowledged + 1;
    }

    private string[] Eval(string script) => ["EVAL", script, $"{Keys.Length}", .. Keys];

    // Returns the words of the replies to the reads after so many steps.
    private string After(int steps) =>
        Kind switch
        {
            _ when steps == 0 => "",
            StepKind.Increments => $"{steps}",
            StepKind.PushesAndPops => string.Join(' ', Enumerable.Range(0, (steps + 1) / 2 * 2).Skip(steps / 2)),
            StepKind.Transfers => $"{-steps} {steps} {steps}",
            StepKind.BookedTransfers or StepKind.ScriptedTransfers => string.Join(
                ' ',
                steps % 2 == 1 ? $"{-steps} {steps} odd" : $"{-steps} {steps}",
                steps,
                steps == 1 ? "1" : $"{steps - 1} {steps}",
                steps,
                steps,
                $"{steps}-1 step {steps}"
            ),
            _ => throw new InvalidOperationException($"{Kind}"),
        };
}
