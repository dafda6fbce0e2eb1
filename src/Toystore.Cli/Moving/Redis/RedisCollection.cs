using StackExchange.Redis;
using Toystore.Commands.Rdb;
using Toystore.Commands.Streams;
using Toystore.Core;

namespace Toystore.Cli.Moving.Redis;

/// <summary>
/// Reads one collection of a running Redis, in batches. The sizes of its elements are unknown, so the first batch is small, and each
/// further one is as large as fills a page. Members throw <see cref="RedisServerException"/> if the server answers with an error.
/// </summary>
internal sealed class RedisCollection(
    RedisConnection redis,
    byte[] name,
    CollectionType type,
    bool hasFieldExpiry,
    MoveReport report,
    TimeProvider time
)
{
    private readonly object _key = RedisConnection.KeyOf(name);
    private int _batch = 32;
    private bool _hasChanged;

    /// <summary>Returns the pages of the collection.</summary>
    public async IAsyncEnumerable<KeyPart> ReadAsync(DateTimeOffset? expiresAt)
    {
        var pager = new Pager(name, type, expiresAt);
        var batches = 0;
        var stream = type == CollectionType.Stream ? await StreamAsync() : null;
        await foreach (
            var batch in stream is not null ? EntriesAsync(stream.LastId)
            : type == CollectionType.List ? ItemsAsync()
            : ScanAsync()
        )
        {
            var bytes = Math.Max(1, batch.Sum(Pager.BytesOf));
            if (batch.Count != 0)
            {
                _batch = (int)Math.Clamp(batch.Count * (long)ElementRules.PageBytes / bytes, 1, Pager.ElementsMax);
            }

            batches++;
            foreach (
                var page in pager.Add(
                    hasFieldExpiry && type == CollectionType.Hash && batch.Count > 0 ? await WithExpiriesAsync(batch) : batch
                )
            )
            {
                yield return page;
            }
        }

        // To a reader, a collection that was deleted between two batches looks like one that has ended.
        yield return _hasChanged || (batches > 1 && (long)await redis.AskAsync("EXISTS", _key) == 0)
            ? new KeyPart.Broken(name, "The collection was deleted, or its items moved, while it was read: import it again.")
            : pager.End(stream);
    }

    private async IAsyncEnumerable<List<CollectionElement>> ScanAsync()
    {
        var command = type switch
        {
            CollectionType.Hash => "HSCAN",
            CollectionType.Set => "SSCAN",
            _ => "ZSCAN",
        };
        var cursor = "0";
        do
        {
            var reply = await redis.AskAsync(command, _key, cursor, "COUNT", _batch);
            var strings = (byte[][])reply[1]!;
            yield return type switch
            {
                CollectionType.Hash => FieldsOf(strings),
                CollectionType.Set => [.. strings.Select(static member => new CollectionElement(member))],
                _ => [.. strings.Chunk(2).Select(static pair => new CollectionElement(pair[0]) { Score = Scores.Parse(pair[1]) })],
            };
            cursor = (string)reply[0]!;
        } while (cursor != "0");
    }

    // Lists are read by index. Each batch begins with the last item of the one before, which shows if the items have moved meanwhile.
    private async IAsyncEnumerable<List<CollectionElement>> ItemsAsync()
    {
        var count = 0L;
        byte[]? last = null;
        for (var isFull = true; isFull; )
        {
            var overlap = last is null ? 0 : 1;
            var wanted = _batch;
            var items = (byte[][])(await redis.AskAsync("LRANGE", _key, count - overlap, count + wanted - 1))!;
            _hasChanged = last is not null && (items.Length == 0 || !items[0].AsSpan().SequenceEqual(last));
            count += items.Length - overlap;
            last = items.LastOrDefault();
            isFull = !_hasChanged && items.Length == wanted + overlap;
            yield return [.. items.Skip(overlap).Select(static item => new CollectionElement(default, item))];
        }
    }

    // Entries that are added after the figures and groups were read are left for the next run.
    private async IAsyncEnumerable<List<CollectionElement>> EntriesAsync(StreamId lastId)
    {
        for (var after = StreamId.Min; after < lastId; )
        {
            var wanted = _batch;
            var reply = await redis.AskAsync("XRANGE", _key, after.Next.ToString(), lastId.ToString(), "COUNT", wanted);
            after = reply.Length < wanted ? lastId : IdOf(reply[reply.Length - 1][0]);
            yield return [.. All(reply).Select(static entry => StreamState.EntryOf(IdOf(entry[0]), FieldsOf((byte[][])entry[1]!)))];
        }
    }

    // A field that is gone by now counts as expired: what was read of it must not stay for ever.
    private async Task<List<CollectionElement>> WithExpiriesAsync(List<CollectionElement> fields)
    {
        var moments = await redis.AskAsync(
            "HPEXPIRETIME",
            [_key, "FIELDS", fields.Count, .. fields.Select(static field => (object)field.Name)]
        );
        return
        [
            .. fields.Zip(All(moments), static (field, moment) =>
                (long)moment == -1 ? field : field with { ExpiresAt = new UnixTime((long)moment).ToDateTimeOffset() }
            ),
        ];
    }

    // XINFO has the exact times of deliveries, but returns as many entries as pending ones, and cannot go on. XPENDING has the rest.
    private async Task<StreamState> StreamAsync()
    {
        var pendingMax = All(await redis.AskAsync("XINFO", "GROUPS", _key)).Max(static group => (long?)group.ToDictionary()["pending"]);
        var count = Math.Clamp(pendingMax ?? 0, 1, Pager.ElementsMax);
        var stream = (await redis.AskAsync("XINFO", "STREAM", _key, "FULL", "COUNT", count)).ToDictionary();
        if ((long?)stream.GetValueOrDefault("pids-tracked") > 0)
        {
            report.Remark(MoveReport.Producers, name);
        }

        var groups = new List<StreamGroup>();
        foreach (var group in All(stream["groups"]))
        {
            groups.Add(await GroupAsync(group.ToDictionary()));
        }

        return new StreamState(
            IdOf(stream["last-generated-id"]),
            stream.TryGetValue("max-deleted-entry-id", out var deleted) ? IdOf(deleted) : default,
            (long)stream.GetValueOrDefault("entries-added", stream["length"]),
            groups
        );
    }

    private async Task<StreamGroup> GroupAsync(Dictionary<string, RedisResult> group)
    {
        var groupName = (byte[])group["name"]!;
        var pending = All(group["pending"]).Select(static each => PendingOf(each, (long)each[2])).ToList();
        for (var hasMore = pending.Count < (long)group["pel-count"]; hasMore && pending[^1].Id < StreamId.Max; )
        {
            var more = All(await redis.AskAsync("XPENDING", _key, groupName, pending[^1].Id.Next.ToString(), "+", Pager.ElementsMax));
            var nowMs = time.GetUtcNow().ToUnixTimeMilliseconds();
            pending.AddRange(more.Select(each => PendingOf(each, (long)each[2] < 0 ? 0 : nowMs - (long)each[2]))); // -1 after XNACK
            hasMore = more.Length == Pager.ElementsMax;
        }

        var consumers = All(group["consumers"])
            .Select(static consumer => consumer.ToDictionary())
            .Select(static consumer => new GroupConsumer((byte[])consumer["name"]!, (long)consumer["seen-time"]));
        var entriesRead = (long?)group.GetValueOrDefault("entries-read") ?? ConsumerGroup.Unknown;
        return new StreamGroup(groupName, IdOf(group["last-delivered-id"]), entriesRead, [.. consumers], pending);
    }

    private static PendingEntry PendingOf(RedisResult reply, long deliveredAtMs) =>
        new(IdOf(reply[0]), (byte[])reply[1]!, deliveredAtMs, (long)reply[3]);

    private static List<CollectionElement> FieldsOf(byte[][] strings) =>
        [.. strings.Chunk(2).Select(static pair => new CollectionElement(pair[0], pair[1]))];

    private static StreamId IdOf(RedisResult text) => StreamId.Parse((byte[])text!);

    private static RedisResult[] All(RedisResult array) => (RedisResult[])array!;
}
