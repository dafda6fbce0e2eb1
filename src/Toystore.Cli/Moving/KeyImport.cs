using System.Runtime.CompilerServices;
using Toystore.Cli.Moving.Redis;
using Toystore.Queues;

namespace Toystore.Cli.Moving;

/// <summary>
/// An import from a server or a file. It checks the cluster before it writes, yields the keys that the sink can write on their own, and
/// then writes the work queues.
/// </summary>
internal sealed class KeyImport(MoveOptions options, QueueImport queues, IKeySink sink, MoveReport report)
{
    /// <summary>Returns the parts of a file's keys. <paramref name="extra"/> is null to keep the keys that an RDB file lacks.</summary>
    /// <exception cref="MoveStoppedException">The file or the cluster fails the check.</exception>
    public IAsyncEnumerable<KeyPart> ReadAsync(
        FileSource source,
        Stream input,
        DatabaseChoice choice,
        ExtraKeys? extra,
        CancellationToken cancellationToken
    )
    {
        source.Checking = part =>
        {
            if (part is KeyPart.Page { IsFirst: true } page && !HasExpired(page) && options.KeyOf(part.Database, part.Name) is { } key)
            {
                queues.Expect(key, page.Type);
            }
        };
        source.BeforeKeys = async (snapshot, token) =>
        {
            if (snapshot is null && extra is { Deletes: true })
            {
                throw new MoveStoppedException(ExtraKeys.NeedsWholeSource, ExitCode.Usage);
            }

            await queues.PlanAsync(token);
            if (snapshot is not null && extra is not null)
            {
                await extra.DeleteAsync(await extra.FindAsync(snapshot, choice, token), token);
            }
        };
        return WithoutQueuesAsync(source.ReadAsync(input, cancellationToken), cancellationToken);
    }

    /// <summary>Returns the parts of a server's keys. <paramref name="extra"/> is null to keep the keys that the server lacks.</summary>
    /// <exception cref="MoveStoppedException">The server or the cluster fails the check.</exception>
    public async IAsyncEnumerable<KeyPart> ReadAsync(
        RedisConnection redis,
        DatabaseChoice choice,
        ExtraKeys? extra,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var unshown = new MoveReport(); // the import proper makes the same remarks
        var watch = new ServerWatch(redis, isSource: true, unshown);
        await watch.BeginAsync();
        if (StoredQueue.MayBeUnder(options.PrefixBytes))
        {
            await foreach (
                var (database, name) in new RedisSource(redis, choice, unshown, TimeProvider.System).ListAsync(cancellationToken)
            )
            {
                if (options.KeyOf(database, name) is { } key)
                {
                    queues.Expect(key, type: null);
                }
            }
        }

        await queues.PlanAsync(cancellationToken);
        if (extra is not null)
        {
            var keys = await extra.FindAsync(redis, choice, cancellationToken);
            await watch.EndAsync(); // a server that has restarted meanwhile may lack any key
            await extra.DeleteAsync(keys, cancellationToken);
        }

        var parts = new RedisSource(redis, choice, report, TimeProvider.System).ReadAsync(cancellationToken);
        await foreach (var part in WithoutQueuesAsync(parts, cancellationToken))
        {
            yield return part;
        }
    }

    private static bool HasExpired(KeyPart.Page page) => page.ExpiresAt <= TimeProvider.System.GetUtcNow();

    private async IAsyncEnumerable<KeyPart> WithoutQueuesAsync(
        IAsyncEnumerable<KeyPart> parts,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        await foreach (var part in parts.Where(part => !IsOfQueue(part)))
        {
            yield return part;
        }

        await sink.CompleteAsync(cancellationToken);
        await queues.WriteAsync(report.Tally, (key, reason) => report.LeaveOut(reason, options.NameOf(key)), cancellationToken);
    }

    private bool IsOfQueue(KeyPart part)
    {
        if (options.KeyOf(part.Database, part.Name) is not { } key)
        {
            return false;
        }

        if (queues.Skips(key))
        {
            if (part.IsFirst)
            {
                report.Remark(QueueImport.Skipped, part.Name);
            }

            return true;
        }

        if (part is KeyPart.Broken)
        {
            queues.NoteUnread(key);
        }

        return part is KeyPart.Page page
            && !HasExpired(page)
            && queues.TryKeep(key, page.Type, page.ExpiresAt, page.IsFirst, page.Elements);
    }
}
