using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node.Peers.Messages;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Histories;

namespace Toystore.Simulation.Workloads;

/// <summary>A client that sends one request after another, remembers its contexts, and retries writes with an unknown outcome.</summary>
internal sealed class WorkloadClient(int number, Workload workload, IClusterUnderTest cluster, Chance chance)
{
    private const int RedisTimeouts = 5; // GET and SET are operations like all other commands, and have their time

    private const int BurstMax = 10;
    private const int TogetherMax = 8;
    private const int AttemptsMax = 3;
    private const int ContextsKept = 4;
    private static readonly TimeSpan Beat = TimeSpan.FromMilliseconds(4); // pipelines leave at its multiples, so that some arrive together
    private readonly Dictionary<Key, List<SeenContext>> _seen = [];
    private int _home;

    private WorkloadPlan Plan => workload.Plan;

    private History History => workload.History;

    /// <summary>Works until its time is up.</summary>
    public async Task RunAsync()
    {
        _home = chance.Next(cluster.Nodes);
        while (true)
        {
            await cluster.Loop.PassAsync(chance.Exponential(Plan.Pause));
            if (cluster.Loop.Now >= workload.Until)
            {
                return;
            }

            if (PickNode() is { } node)
            {
                await DoAsync(PickKind(), node, PickKey());
            }
        }
    }

    private Task DoAsync(WorkKind kind, int node, Key key)
    {
        var isLastWrite = cluster.Ring.Topology.PolicyFor(key) == ConflictPolicy.LastWriteWins;
        var seen = isLastWrite ? null : PickContext(key);
        var takesConditions = !History.Groups.SkipsLog(key);
        return kind switch
        {
            WorkKind.Read => ReadAsync(node, key),
            WorkKind.List => ListAsync(node),
            WorkKind.Burst => BurstAsync(key),
            WorkKind.Together => TogetherAsync(node, key),
            WorkKind.Clear => WriteAsync(node, key, null, isDelete: true),
            WorkKind.Delete when seen is not null || isLastWrite => WriteAsync(node, key, seen, isDelete: true),
            WorkKind.IfUnchanged when seen is not null && takesConditions => WriteAsync(
                node,
                key,
                seen,
                isDelete: chance.Hits(0.2),
                precondition: new Precondition.Unchanged(seen.Token)
            ),
            WorkKind.Replace or WorkKind.IfUnchanged when seen is not null => WriteAsync(node, key, seen),
            WorkKind.IfAbsent when !isLastWrite && takesConditions => WriteAsync(node, key, null, precondition: new Precondition.Absent()),
            WorkKind.IfPresent when !isLastWrite && takesConditions => WriteAsync(
                node,
                key,
                null,
                precondition: new Precondition.Present()
            ),
            WorkKind.Put or WorkKind.IfAbsent or WorkKind.IfPresent => WriteAsync(node, key, null),
            _ => ReadAsync(node, key), // what needs a context needs a read first
        };
    }

    private async Task ReadAsync(int node, Key key)
    {
        var options = new ReadOptions
        {
            R = OwnQuorum(CopiesOf(Slot.Of(key))),
            Sloppy = PickSloppy(),
            Timeout = PickTimeout(),
        };
        var read = History.BeginRead(number, node, key, options);
        Remember(
            key,
            History.End(read, await cluster.AskAsync<ReadOutcome?>(node, async store => await store.GetAsync(key, options), null))
        );
    }

    private async Task WriteAsync(int node, Key key, SeenContext? seen, bool isDelete = false, Precondition? precondition = null)
    {
        var (name, request) = workload.NewName();
        var hasRequestId = isDelete
            ? !(Plan.DeletesUnnamed && precondition is null && History.MayDeleteUnnamed(key))
            : chance.Hits(Plan.RequestIds);
        var options = new WriteOptions
        {
            Context = seen?.Token,
            Precondition = precondition,
            W = OwnQuorum(CopiesOf(Slot.Of(key))),
            Durability = chance.Hits(Plan.OwnDurability) ? chance.Pick([WriteDurability.Fsync, WriteDurability.Os]) : null,
            RequestId = hasRequestId ? request : null,
            Sloppy = PickSloppy(),
            Timeout = PickTimeout(),
            Policy =
                Replaces(key) && precondition is null && seen is null && chance.Hits(Plan.AsLastWrites)
                    ? ConflictPolicy.LastWriteWins
                    : null,
        };
        var payload = isDelete ? null : History.Payload(name, PickSize());
        var expires = payload is null ? null : PickExpiry(node);
        var encoding = payload is not null && Plan.Encoded > 0 && chance.Hits(Plan.Encoded) ? "br" : null;
        var write = History.BeginWrite(number, node, key, name, payload, options, seen, expires, encoding);
        for (var attempt = 1; ; attempt++)
        {
            var outcome = await cluster.AskAsync<WriteOutcome?>(
                node,
                async store =>
                    payload is null
                        ? await store.DeleteAsync(key, options)
                        : await store.PutAsync(key, new Value(payload, null, expires) { ContentEncoding = encoding }, options),
                null
            );
            Remember(key, History.End(write, outcome));
            var wentBy = (outcome as WriteOutcome.Unknown)?.Context;
            var isKnown = outcome is not (null or WriteOutcome.Unknown);
            if (isKnown || !hasRequestId || attempt == AttemptsMax || !chance.Hits(Plan.Retries))
            {
                return;
            }

            await cluster.Loop.PassAsync(chance.Exponential(Plan.Pause));
            if (PickNode() is not { } again)
            {
                return;
            }

            node = again;
            if (wentBy is not null)
            {
                options = options with { Context = wentBy };
            }

            History.Again(write, node, looksAgain: wentBy is null);
        }
    }

    private Task BurstAsync(Key key)
    {
        var requests = new List<Task>();
        for (var i = chance.Next(3, BurstMax + 1); i > 0; i--)
        {
            if (PickNode() is { } node)
            {
                requests.Add(
                    DoAsync(
                        chance.Pick([WorkKind.Put, WorkKind.Put, WorkKind.Replace, WorkKind.IfAbsent, WorkKind.IfUnchanged, WorkKind.Read]),
                        node,
                        key
                    )
                );
            }
        }

        return Task.WhenAll(requests);
    }

    // A connection ends what it has begun before it uses a key again, but connections that share a batch may write the same key. Most keys
    // are of one owner, and that is asked.
    private async Task TogetherAsync(int node, Key key)
    {
        var keys = workload.Keys.Where(each => cluster.Ring.Topology.PolicyFor(each) != ConflictPolicy.Siblings).ToList();
        if (keys.Count == 0)
        {
            await ReadAsync(node, key);
            return;
        }

        // Only a pipeline without global keys shows whether a local key waits for another region.
        if (cluster.Regions is not null && chance.Hits(0.5))
        {
            var group = History.Groups.Of(chance.Pick(keys), node);
            keys.RemoveAll(each => History.Groups.Of(each, node) != group);
        }

        if (!chance.Hits(Plan.Astray))
        {
            var owner = OwnerOf(chance.Pick(keys));
            keys.RemoveAll(each => OwnerOf(each) != owner);
            if (cluster.IsUp(owner))
            {
                node = owner;
            }
        }

        await cluster.Loop.PassAsync(Beat - TimeSpan.FromTicks(cluster.Loop.Now % Beat.Ticks));
        using var connection = cluster.ServesRedis(node) ? await cluster.ConnectAsync(node) : null;
        if (connection is null)
        {
            return;
        }

        var requests = new List<Operation>();
        for (var count = chance.Hits(0.3) ? 1 : chance.Next(2, TogetherMax + 1); requests.Count < count && keys.Count > 0; )
        {
            var next = chance.Pick(keys);
            keys.Remove(next);
            requests.Add(
                chance.Hits(0.5) && !Replaces(next) // a plain read would hide a value that was not replaced
                    ? History.BeginRead(number, node, next, new ReadOptions { Timeout = Plan.WaitTimeout * RedisTimeouts })
                    : BeginPlainWrite(node, next)
            );
            if (requests[^1] is WriteOp && chance.Hits(0.1))
            {
                requests.Add(BeginPlainWrite(node, next));
            }
        }

        await new PlainPipeline(cluster, History, connection, requests).RunAsync();
    }

    // What a batch does not answer becomes a single request, which has all the time once more.
    private WriteOp BeginPlainWrite(int node, Key key)
    {
        var name = workload.NewName().Name;
        var options = new WriteOptions
        {
            Timeout = Plan.WaitTimeout * RedisTimeouts,
            Policy = Replaces(key) ? ConflictPolicy.LastWriteWins : null,
        };
        var expiry = PickExpiry(node) is { } end
            ? DateTimeOffset.FromUnixTimeMilliseconds(end.ToUnixTimeMilliseconds())
            : default(DateTimeOffset?);
        var write = History.BeginWrite(number, node, key, name, History.Payload(name, PickSize()), options, seen: null, expiry);
        write.Timeouts = RedisTimeouts;
        return write;
    }

    private DateTimeOffset? PickExpiry(int node) =>
        chance.Hits(Plan.Expires) ? cluster.WallClock(node) + chance.Between(TimeSpan.FromMilliseconds(10), TimeSpan.FromSeconds(3)) : null;

    private bool Replaces(Key key) => cluster.Ring.Topology.PolicyFor(key) == ConflictPolicy.Replace;

    // Two voting regions have four voters, but only N owners of a local key.
    private int CopiesOf(Slot slot) => Math.Min(cluster.Ring.Topology.Quorums.Copies, cluster.Ring.Voters.QuorumsOf(slot).Copies);

    private int OwnerOf(Key key) => (int)cluster.Ring.Owners(Slot.Of(key))[0].Value - 1;

    private async Task ListAsync(int node)
    {
        var limit = chance.Hits(0.5) ? ListOptions.LimitMax : chance.Next(1, 4);
        var options = new ListOptions
        {
            Limit = limit,
            Order = limit <= 2 ? ListOrder.Name : ListOrder.Store,
            R = chance.Hits(Plan.OwnQuorums) ? CopiesOf(default) : null,
            Timeout = Plan.WaitTimeout * 4,
        };
        var list = History.BeginList(number, node, options);
        var keys = new List<Key>();
        while (true)
        {
            var asked = options;
            if (await cluster.AskAsync<ListOutcome?>(node, async store => await store.ListAsync(asked), null) is not ListOutcome.Page page)
            {
                History.End(list, null);
                return;
            }

            keys.AddRange(page.Keys);
            if (page.Next is null)
            {
                History.End(list, keys);
                return;
            }

            options = options with { After = page.Next };
        }
    }

    private void Remember(Key key, SeenContext? context)
    {
        if (context is null)
        {
            return;
        }

        if (!_seen.TryGetValue(key, out var contexts))
        {
            _seen.Add(key, contexts = []);
        }

        contexts.Add(context);
        if (contexts.Count > ContextsKept)
        {
            contexts.RemoveAt(0);
        }
    }

    // Usually the latest context; sometimes an older one, as from a slow client.
    private SeenContext? PickContext(Key key) =>
        !_seen.TryGetValue(key, out var contexts) ? null
        : chance.Hits(0.85) ? contexts[^1]
        : chance.Pick(contexts);

    private int? PickNode()
    {
        if (!cluster.IsUp(_home) || !chance.Hits(Plan.Faithful))
        {
            var up = Enumerable.Range(0, cluster.Nodes).Where(cluster.IsUp).ToList();
            if (up.Count == 0)
            {
                return null;
            }

            _home = chance.Pick(up);
        }

        return _home;
    }

    private Key PickKey() => chance.Hits(Plan.HotKey) ? workload.Keys[0] : chance.Pick(workload.Keys);

    private WorkKind PickKind()
    {
        var at = chance.Next(Plan.Mix.Sum(each => each.Weight));
        foreach (var (kind, weight) in Plan.Mix)
        {
            at -= weight;
            if (at < 0)
            {
                return kind;
            }
        }

        return WorkKind.Read;
    }

    private int? OwnQuorum(int copies) =>
        chance.Hits(Plan.OwnQuorums)
            ? chance.Hits(0.5)
                ? chance.Next(1, copies + 1)
                : chance.Pick([1, copies])
            : null;

    private TimeSpan PickTimeout() =>
        chance.Hits(Plan.Hasty) ? chance.Between(TimeSpan.FromMilliseconds(1), Plan.WaitTimeout / 4) : Plan.WaitTimeout;

    private bool? PickSloppy() => chance.Hits(Plan.Strict) ? false : null;

    private int PickSize() =>
        chance.Hits(Plan.Large)
            ? FrameFormat.BulkBytesMin + chance.Next(32 * 1024)
            : chance.Next(4) switch
            {
                0 => 0,
                1 => chance.Next(40),
                2 => chance.Next(600),
                _ => chance.Next(5000),
            };
}
