using System.Globalization;
using System.Text;
using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Histories;
using Toystore.Simulation.Redis;

namespace Toystore.Simulation.Workloads;

/// <summary>A client of counters that merge: it sends one request at a time, through any node, over Redis or .NET.</summary>
internal sealed class CounterClient(int client, IClusterUnderTest cluster, CounterHistory history, Chance chance)
{
    private static readonly ReadOptions Reading = new() { Policy = ConflictPolicy.LastWriteWins, OmitsContext = true };
    private static readonly WriteOptions Writing = new() { Policy = ConflictPolicy.LastWriteWins, OmitsContext = true };

    private CounterPlan Plan => cluster.Counters!;

    /// <summary>Works until the world's time has come.</summary>
    public async Task RunAsync(long until)
    {
        var kinds = Plan.Mix.SelectMany(static share => Enumerable.Repeat(share.Kind, share.Weight)).ToList();
        var node = chance.Next(cluster.Nodes);
        while (cluster.Loop.Now < until)
        {
            await cluster.Loop.PassAsync(chance.Exponential(Plan.Pause));
            if (!(chance.Hits(0.6) && cluster.IsUp(node)))
            {
                node = chance.Next(cluster.Nodes);
            }

            if (cluster.IsUp(node))
            {
                await SendAsync(chance.Pick(kinds), history.InUse(chance.Next(Plan.Keys)), node);
            }
        }
    }

    /// <summary>Sends a request through a node, and returns it with its outcome.</summary>
    public async Task<CountOp> SendAsync(CountKind kind, SharedCounter counter, int node)
    {
        var request = kind is CountKind.Add or CountKind.AddInTransaction or CountKind.Set
            ? new CountOp(client, node, counter.Key, kind)
            {
                Place = counter.Amounts.Count,
                Amount = counter.NextAmount * chance.Pick([1, 1, -1]),
            }
            : new CountOp(client, node, counter.Key, kind);
        history.Begin(counter, request);
        var outcome = RedisFormOf(request) is { } words
            ? await cluster.AskRedisAsync(node, words)
            : await cluster.AskAsync<object?>(node, async store => await AskAsync(store, request), null);
        (request.Told, request.Number, request.Problem) = outcome switch
        {
            ReadOutcome.Found found => (Told.Done, SharedCounter.NumberIn(found.Values[^1]), null),
            ReadOutcome.NotFound => (Told.Done, null, null),
            WriteOutcome.Done done => (Told.Done, SharedCounter.NumberIn(done.Update?.Value), null),
            Reply.Array([Reply.Integer(var sum)]) => (Told.Done, sum, null),
            Reply.Integer(var sum) => (Told.Done, sum, null),
            Reply.Simple => (Told.Done, null, null),
            Reply.Error(var text) => (text.StartsWith("UNKNOWN", StringComparison.Ordinal) ? Told.Unknown : Told.NotDone, null, text),
            null or WriteOutcome.Unknown => (Told.Unknown, null, outcome?.ToString()),
            _ => (Told.NotDone, default(long?), outcome.ToString()),
        };
        request.Copies = (outcome as WriteOutcome.Done)?.Copies ?? cluster.Ring.Voters.QuorumsOf(Slot.Of(counter.Key)).Writes;
        history.End(counter, request);
        return request;
    }

    // Returns null for a request that goes through IToystore.
    private Words[]? RedisFormOf(CountOp request) =>
        request.Kind switch
        {
            CountKind.Add when request.Place % 3 == 0 && chance.Hits(0.8) => [Words.Of("incrby", request.Key, request.Amount)],
            CountKind.AddInTransaction => RedisConnection.Transaction(Words.Of("incrby", request.Key, request.Amount)),
            CountKind.Set when chance.Hits(0.35) => [Words.Of("set", request.Key, request.Amount)],
            _ => null,
        };

    private async Task<object> AskAsync(IToystore store, CountOp request)
    {
        var key = request.Key;
        var end = cluster.WallClock(request.Node) + chance.Between(TimeSpan.FromMilliseconds(50), Plan.LifeMax);
        return request.Kind switch
        {
            CountKind.Read => await store.GetAsync(key, Reading),
            CountKind.Add when chance.Hits(0.2) => await store.UpdateAsync(key, new Update.AddFraction(request.Amount), Writing),
            CountKind.Add or CountKind.AddNothing => await store.UpdateAsync(key, new Update.Add(request.Amount), Writing),
            CountKind.Set => await SetAsync(store, request),
            CountKind.Delete when chance.Hits(0.3) => await store.UpdateAsync(key, new Update.Swap(null), Writing),
            CountKind.Delete => await store.DeleteAsync(key, Writing),
            CountKind.Expire => await store.UpdateAsync(key, new Update.Expire(chance.Hits(0.2) ? null : end), Writing),
            _ => throw new InvalidOperationException($"unknown kind {request.Kind}"),
        };
    }

    private async Task<WriteOutcome> SetAsync(IToystore store, CountOp request)
    {
        var key = request.Key;
        var value = new Value(Encoding.ASCII.GetBytes(request.Amount.ToString(CultureInfo.InvariantCulture)));
        if (chance.Hits(0.45))
        {
            return chance.Hits(0.5)
                ? await store.UpdateAsync(key, new Update.Swap(value), Writing)
                : await store.PutAsync(key, value, Writing with { Precondition = new Precondition.Present() });
        }

        return await store.PutAsync(key, value, Writing);
    }
}
