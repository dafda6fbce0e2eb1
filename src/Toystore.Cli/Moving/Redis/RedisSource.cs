using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using StackExchange.Redis;
using Toystore.Core;

namespace Toystore.Cli.Moving.Redis;

/// <summary>
/// Reads the keys of a running Redis with <c>SCAN</c>, 64 of them at a time. It sends only commands that read. <c>DUMP</c> would take a key
/// in one step, but whole, however large it is, and in a form that changes with the releases of Redis.
/// </summary>
internal sealed partial class RedisSource(RedisConnection redis, DatabaseChoice choice, MoveReport report, TimeProvider time)
{
    private const int KeysAhead = 64;
    private const int BytesAhead = 256 << 10; // a longer string is read when its turn has come

    private bool _hasExpiryTimes;
    private bool _hasFieldExpiry;

    /// <summary>Returns the parts of all keys.</summary>
    /// <exception cref="MoveStoppedException">The server is gone, refuses <c>SCAN</c>, or may lack keys.</exception>
    public async IAsyncEnumerable<KeyPart> ReadAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var watch = new ServerWatch(redis, isSource: true, report);
        await watch.BeginAsync();
        _hasExpiryTimes = await redis.KnowsAsync("PEXPIRETIME");
        _hasFieldExpiry = await redis.KnowsAsync("HPEXPIRETIME");
        await NoteFunctionsAsync(redis.Servers[0]);
        foreach (var (database, keys) in await CountKeysAsync())
        {
            if (choice.TargetOf(database) is not { } target)
            {
                report.LeaveOut(choice.ReasonFor(database), null, keys);
            }
            else if (await redis.SelectAsync((int)database) is not { } selected)
            {
                report.LeaveOut($"Redis does not let this user SELECT database {database}.", null, keys);
            }
            else
            {
                var source = new RedisSource(selected, choice, report, time)
                {
                    _hasExpiryTimes = _hasExpiryTimes,
                    _hasFieldExpiry = _hasFieldExpiry,
                };
                await foreach (var part in ReadAhead.Of(source.NamesAsync(cancellationToken).Select(source.GuardedAsync), KeysAhead))
                {
                    yield return part with
                    {
                        Database = target,
                    };
                }
            }
        }

        await watch.EndAsync();
    }

    /// <summary>Returns the names of the keys that <see cref="ReadAsync"/> would read, each with its database at the sink.</summary>
    /// <exception cref="MoveStoppedException">The server is gone, or refuses <c>SCAN</c>.</exception>
    public async IAsyncEnumerable<(int Database, byte[] Name)> ListAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var database in (await CountKeysAsync()).Keys)
        {
            if (choice.TargetOf(database) is { } target && await redis.SelectAsync((int)database) is { } selected)
            {
                await foreach (var name in new RedisSource(selected, choice, report, time).NamesAsync(cancellationToken))
                {
                    yield return (target, name);
                }
            }
        }
    }

    private async IAsyncEnumerable<byte[]> NamesAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (var server in redis.Servers)
        {
            var cursor = "0";
            do
            {
                cancellationToken.ThrowIfCancellationRequested();
                var page = await ScanAsync(server, cursor);
                foreach (var name in (byte[][])page[1]!)
                {
                    yield return name;
                }

                cursor = (string)page[0]!;
            } while (cursor != "0");
        }
    }

    private async Task<RedisResult> ScanAsync(IServer server, string cursor)
    {
        try
        {
            return await redis.AskAsync(server, "SCAN", cursor, "COUNT", 1000);
        }
        catch (RedisServerException e)
        {
            throw new MoveStoppedException($"Not all keys could be listed. {RedisConnection.ReasonOf(e)}", ExitCode.Failed);
        }
    }

    private async Task NoteFunctionsAsync(IServer server)
    {
        try
        {
            foreach (var library in (RedisResult[])(await redis.AskAsync(server, "FUNCTION", "LIST"))!)
            {
                report.LeaveOut(MoveReport.Functions, (byte[])library.ToDictionary()["library_name"]!);
            }
        }
        catch (RedisServerException e)
        {
            if (!RedisConnection.IsUnknown(e))
            {
                report.Remark("Redis refuses FUNCTION LIST, so it is unknown whether it has functions. Toystore has none.");
            }
        }
    }

    // Returns the databases that have keys, as far as INFO says, and the connection's own in any case.
    private async Task<SortedDictionary<long, long>> CountKeysAsync()
    {
        var counts = new SortedDictionary<long, long> { [redis.Database] = 0 };
        foreach (var server in redis.Servers)
        {
            foreach (Match line in DatabaseLine().Matches(await redis.RequireTextAsync(server, "INFO", "keyspace")))
            {
                var number = Number(line.Groups[1]);
                var keys = Number(line.Groups[2]);
                counts[number] = counts.GetValueOrDefault(number) + keys;
                if (choice.TargetOf(number) is not null)
                {
                    report.KeysExpected = (report.KeysExpected ?? 0) + keys;
                }
            }
        }

        return counts;

        static long Number(Group digits) => long.Parse(digits.ValueSpan, CultureInfo.InvariantCulture);
    }

    // An error of the server ends its key, and not the move.
    private async IAsyncEnumerable<KeyPart?> GuardedAsync(byte[] name)
    {
        await using var parts = PartsAsync(name).GetAsyncEnumerator();
        KeyPart.Broken? broken = null;
        while (await MoveNextAsync())
        {
            yield return parts.Current;
        }

        yield return broken;

        async ValueTask<bool> MoveNextAsync()
        {
            try
            {
                return await parts.MoveNextAsync();
            }
            catch (RedisServerException e)
            {
                broken = new KeyPart.Broken(name, RedisConnection.ReasonOf(e));
                return false;
            }
        }
    }

    private async IAsyncEnumerable<KeyPart?> PartsAsync(byte[] name)
    {
        var key = RedisConnection.KeyOf(name);
        var type = (string)(await redis.AskAsync("TYPE", key))!;
        if (type == "string")
        {
            var (value, expiry) = await WithExpiryAsync(redis.AskAsync("GETRANGE", key, 0, BytesAhead), key);
            if ((byte[])value! is { Length: 0 or > BytesAhead }) // the range of a key that is gone is empty, too
            {
                yield return null;
                if (((byte[])value!).Length > 0 && (long)await redis.AskAsync("STRLEN", key) > ReadLimits.ValueBytesMax)
                {
                    yield return new KeyPart.Broken(name, ReadLimits.ValueTooLarge);
                    yield break;
                }

                (value, expiry) = await WithExpiryAsync(redis.AskAsync("GET", key), key);
            }

            yield return value.IsNull ? null : new KeyPart.Values(name, [new Value((byte[])value!, null, expiry)]);
        }
        else if (Enum.GetValues<CollectionType>().Where(each => each.JsonName() == type).ToList() is [var known])
        {
            var expiry = await ExpiryAsync(key);
            await foreach (var part in new RedisCollection(redis, name, known, _hasFieldExpiry, report, time).ReadAsync(expiry))
            {
                yield return part;
            }
        }
        else if (type != "none")
        {
            yield return new KeyPart.Broken(name, MoveReport.UnknownType(type));
        }
    }

    private async Task<(RedisResult Reply, DateTimeOffset? ExpiresAt)> WithExpiryAsync(Task<RedisResult> read, object key)
    {
        var expiry = ExpiryAsync(key); // in the same pipeline
        return (await read, await expiry);
    }

    // A key that is gone by now counts as expired: what was read of it must not stay for ever.
    private async Task<DateTimeOffset?> ExpiryAsync(object key)
    {
        var milliseconds = (long)await redis.AskAsync(_hasExpiryTimes ? "PEXPIRETIME" : "PTTL", key);
        return milliseconds == -1 ? null
            : milliseconds < 0 ? DateTimeOffset.UnixEpoch
            : new UnixTime(milliseconds + (_hasExpiryTimes ? 0 : time.GetUtcNow().ToUnixTimeMilliseconds())).ToDateTimeOffset();
    }

    [GeneratedRegex(@"^db([0-9]{1,9}):keys=([1-9][0-9]{0,17})", RegexOptions.Multiline)]
    private static partial Regex DatabaseLine();
}
