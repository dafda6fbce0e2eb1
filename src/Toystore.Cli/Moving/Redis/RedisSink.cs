using System.Collections.Concurrent;
using StackExchange.Redis;
using Toystore.Commands.Rdb;
using Toystore.Commands.Streams;

namespace Toystore.Cli.Moving.Redis;

/// <summary>
/// Writes keys in <see cref="RedisForm"/> to a running Redis, in the place of those with the same names. Nothing is retried, since a push
/// that is sent twice is there twice.
/// </summary>
internal sealed class RedisSink(RedisConnection server, MoveReport report) : ServerSink(KeysMax, report)
{
    private const int KeysMax = 64;
    private const int ClaimsMax = 1000; // under way at a time

    private readonly MoveReport _report = report;
    private readonly ServerWatch _watch = new(server, isSource: false, report);
    private readonly ConcurrentDictionary<int, Task<RedisConnection?>> _databases = new();

    // The check before the first write, which all writes wait for.
    private Task Begun => field ??= _watch.BeginAsync();

    private Task<bool> KnowsFieldExpiry => field ??= server.KnowsAsync("HPEXPIREAT");

    /// <inheritdoc/>
    public override async ValueTask CompleteAsync(CancellationToken cancellationToken)
    {
        await Begun;
        await base.CompleteAsync(cancellationToken);
        await _watch.EndAsync();
    }

    /// <inheritdoc/>
    protected override async Task<string?> SendAsync(KeyPart part, CancellationToken cancellationToken)
    {
        await Begun;
        if (
            await _databases.GetOrAdd(part.Database, number =>
                number == 0 ? Task.FromResult<RedisConnection?>(server) : server.SelectAsync(number)
            )
            is not { } redis
        )
        {
            return $"These keys are in database {part.Database}, which Redis does not have, or does not let this user SELECT. Export it with --db {part.Database}.";
        }

        if (part is KeyPart.Page fields && HasExpiringFields(fields) && !await KnowsFieldExpiry)
        {
            return "These hashes have fields that expire, which needs Redis 7.4 or Valkey 9.";
        }

        var key = RedisConnection.KeyOf(part.Name);
        try
        {
            await (
                part switch
                {
                    KeyPart.Values { All: [{ ExpiresAt: { } moment } value] } => redis.AskAsync(
                        "SET",
                        key,
                        value.Bytes,
                        "PXAT",
                        moment.ToUnixTimeMilliseconds()
                    ),
                    KeyPart.Values { All: [var value] } => redis.AskAsync("SET", key, value.Bytes),
                    KeyPart.Page page => WriteAsync(redis, key, page),
                    _ => throw new ArgumentOutOfRangeException(nameof(part)),
                }
            );
            return null;
        }
        catch (RedisServerException e)
        {
            return RedisConnection.ReasonOf(e);
        }
    }

    private async Task WriteAsync(RedisConnection redis, object key, KeyPart.Page page)
    {
        if (page.IsFirst)
        {
            await redis.AskAsync("UNLINK", key);
        }

        try
        {
            await Task.WhenAll(Additions(redis, key, page));
            await Task.WhenAll(FieldExpiries(redis, key, page));
            if (page.Stream is { } stream)
            {
                await WriteAsync(redis, key, page, stream);
            }

            // After every page, so that the part which an interrupted export leaves expires too.
            if (page.ExpiresAt is { } moment)
            {
                await redis.AskAsync("PEXPIREAT", key, moment.ToUnixTimeMilliseconds());
            }
        }
        catch (RedisServerException) when (page.ExpiresAt is not null || HasExpiringFields(page))
        {
            await redis.AskAsync("UNLINK", key); // or it would stay for ever
            throw;
        }
    }

    private static bool HasExpiringFields(KeyPart.Page page) => page.Elements.Any(static field => field.ExpiresAt is not null);

    private static IEnumerable<Task> FieldExpiries(RedisConnection redis, object key, KeyPart.Page page) =>
        from field in page.Elements
        where field.ExpiresAt is not null
        group (object)field.Name by field.ExpiresAt!.Value into same
        select redis.AskAsync("HPEXPIREAT", [key, same.Key.ToUnixTimeMilliseconds(), "FIELDS", same.Count(), .. same]);

    private static IEnumerable<Task> Additions(RedisConnection redis, object key, KeyPart.Page page)
    {
        var all = page.Elements;
        return page.Type switch
        {
            _ when all.Count == 0 => [],
            CollectionType.Hash => [redis.AskAsync("HSET", [key, .. NamesAndValues(all)])],
            CollectionType.Set => [redis.AskAsync("SADD", [key, .. all.Select(static member => (object)member.Name)])],
            CollectionType.List => [redis.AskAsync("RPUSH", [key, .. all.Select(static item => (object)item.Value)])],
            CollectionType.SortedSet =>
            [
                redis.AskAsync("ZADD", [key, .. all.SelectMany(static member => (object[])[Scores.Show(member.Score), member.Name])]),
            ],
            CollectionType.Stream => all.Select(entry => redis.AskAsync("XADD", [key, entry.Name, .. NamesAndValues(entry.Fields)])),
            _ => throw new ArgumentOutOfRangeException(nameof(page)),
        };
    }

    private async Task WriteAsync(RedisConnection redis, object key, KeyPart.Page page, StreamState stream)
    {
        if (page is { IsFirst: true, Elements.Count: 0 })
        {
            // Only a group creates a stream that has never had an entry.
            await redis.AskAsync("XGROUP", "CREATE", key, "new", "0", "MKSTREAM");
            await redis.AskAsync("XGROUP", "DESTROY", key, "new");
        }

        await redis.AskAsync(
            "XSETID",
            key,
            $"{stream.LastId}",
            "ENTRIESADDED",
            stream.EntriesAdded,
            "MAXDELETEDID",
            $"{stream.MaxDeletedId}"
        );
        var hasLostClaims = false;
        foreach (var group in stream.Groups)
        {
            await redis.AskAsync("XGROUP", "CREATE", key, group.Name, $"{group.LastDeliveredId}", "ENTRIESREAD", group.EntriesRead);
            await Task.WhenAll(
                group.Consumers.Select(consumer => redis.AskAsync("XGROUP", "CREATECONSUMER", key, group.Name, consumer.Name))
            );
            foreach (var some in group.Pending.Chunk(ClaimsMax))
            {
                var claims = some.Select(pending =>
                    redis.AskAsync(
                        "XCLAIM",
                        [
                            key,
                            group.Name,
                            pending.Consumer,
                            0,
                            $"{pending.Id}",
                            "TIME",
                            pending.DeliveredAtMs,
                            "RETRYCOUNT",
                            pending.Deliveries,
                            "FORCE",
                            "JUSTID",
                        ]
                    )
                );
                hasLostClaims |= (await Task.WhenAll(claims)).Any(static claimed => claimed.Length == 0);
            }
        }

        if (hasLostClaims)
        {
            _report.LeaveOut(
                "No Redis command makes a deleted entry pending. These streams are exported without such pending entries; "
                    + "an RDB file keeps them.",
                page.Name
            );
        }
    }

    private static IEnumerable<object> NamesAndValues(IEnumerable<CollectionElement> fields) =>
        fields.SelectMany(static field => (object[])[field.Name, field.Value]);
}
