using System.IO.Hashing;
using StackExchange.Redis;
using Toystore.Core;
using Toystore.Queues;

namespace Toystore.Cli.Moving.Redis;

/// <summary>
/// The keys of the cluster, under the prefix of an import, that its source lacks. They may be left from an earlier import and
/// deleted in the source since, or belong to somebody else. Only the user knows, so the import stops unless it is told.
/// </summary>
internal sealed class ExtraKeys(IToystore store, MoveOptions options, QueueImport queues, Retries retries, MoveReport report)
{
    /// <summary>The refusal to delete for a source that may hold only some keys.</summary>
    public const string NeedsWholeSource =
        "--delete-extra is for a running server or an RDB file. An import of other files deletes nothing.";

    private const int NamesShown = 10;

    /// <summary>True to delete such keys; false to refuse the import if there are any.</summary>
    public bool Deletes { get; init; }

    /// <summary>Returns the keys to delete for a server. Writes nothing.</summary>
    /// <exception cref="MoveStoppedException">There are such keys, and they are not to be deleted; or either side cannot say.</exception>
    public Task<List<Key>> FindAsync(RedisConnection redis, DatabaseChoice choice, CancellationToken cancellationToken) =>
        FindAsync((database, keys) => LackingAsync(redis, database, keys), choice, cancellationToken);

    /// <summary>Returns the keys to delete for an RDB file, which is read only if the cluster has keys. Writes nothing.</summary>
    /// <exception cref="MoveStoppedException">There are such keys, and they are not to be deleted; or the cluster cannot say.</exception>
    public Task<List<Key>> FindAsync(IEnumerable<KeyPart> snapshot, DatabaseChoice choice, CancellationToken cancellationToken)
    {
        var live = new Lazy<HashSet<UInt128>>(() =>
            [.. snapshot.Where(IsLive).Select(part => options.KeyOf(part.Database, part.Name)).OfType<Key>().Select(HashOf)]
        );
        return FindAsync((_, keys) => Task.FromResult(keys.FindAll(key => !live.Value.Contains(HashOf(key)))), choice, cancellationToken);

        static UInt128 HashOf(Key key) => XxHash128.HashToUInt128(key.Span);

        static bool IsLive(KeyPart part) =>
            !(((part as KeyPart.Page)?.ExpiresAt ?? (part as KeyPart.Values)?.All[^1].ExpiresAt) <= TimeProvider.System.GetUtcNow());
    }

    /// <summary>Deletes keys, and each work queue among them as one thing.</summary>
    /// <exception cref="MoveStoppedException">A key could not be deleted.</exception>
    public async Task DeleteAsync(List<Key> keys, CancellationToken cancellationToken)
    {
        foreach (var queue in keys.Select(StoredQueue.Of).OfType<StoredQueue>().Distinct())
        {
            await queues.DeleteAsync(queue, cancellationToken);
        }

        await options.ForEachAsync(keys, DeleteOneAsync, cancellationToken);

        async Task DeleteOneAsync(Key key)
        {
            if (await retries.DeleteAsync(store, key, cancellationToken) is not WriteOutcome.Done and var failure)
            {
                var (sentence, exitCode) = OutcomeSentences.Of(failure);
                throw new MoveStoppedException($"{Show(key)} could not be deleted, and nothing was imported. {sentence}", exitCode);
            }

            report.Remark("These keys were deleted from the cluster, because the source lacks them.", Databases.NameOf(key));
        }
    }

    private static string Show(Key key) =>
        MoveReport.Show(Databases.NameOf(key)) + (Databases.Of(key.Span) is > 0 and var number ? $" (database {number})" : "");

    private static string Refusal(List<Key> examples, long count) =>
        $"""
            Nothing was written, because the cluster has {Figures.Count(count, "key")} that the source lacks: {string.Join(
                ", ",
                examples.Select(Show)
            )}{(count > examples.Count ? " and more" : "")}. Choose one of:
              --delete-extra   deletes them, so that keys which were deleted in the source after an earlier import are gone here too
              --keep-extra     keeps them
            """;

    private async Task<List<Key>> FindAsync(
        Func<int, List<Key>, Task<List<Key>>> findLacking,
        DatabaseChoice choice,
        CancellationToken cancellationToken
    )
    {
        var found = new List<Key>();
        var count = 0L;
        foreach (var database in choice.Only is { } only ? [only] : Enumerable.Range(0, Databases.Count))
        {
            var prefix = Databases.Join(choice.TargetOf(database)!.Value, options.PrefixBytes);
            await foreach (var page in retries.ListAsync(store, prefix, cancellationToken))
            {
                var lacking = await findLacking(database, [.. page.Where(key => !queues.Decides(key))]);
                found.AddRange(Deletes ? lacking : lacking.Take(NamesShown - found.Count));
                count += lacking.Count;
            }
        }

        return Deletes || count == 0 ? found : throw new MoveStoppedException(Refusal(found, count), ExitCode.Failed);
    }

    private async Task<List<Key>> LackingAsync(RedisConnection redis, int database, List<Key> keys)
    {
        if (keys.Count == 0)
        {
            return [];
        }

        var source = await redis.SelectAsync(database)
            ?? throw new MoveStoppedException(
                $"Nothing was written, because the cluster has keys in database {database}, which Redis does not have, or does not let this user SELECT. Import one database with --db, or keep these keys with --keep-extra.",
                ExitCode.Failed
            );
        try
        {
            var replies = await Task.WhenAll(keys.Select(key => source.AskAsync("EXISTS", RedisConnection.KeyOf(options.NameOf(key)))));
            return [.. keys.Where((_, index) => (long)replies[index] == 0)];
        }
        catch (RedisServerException e)
        {
            throw new MoveStoppedException(
                $"Nothing was written, because it is unknown whether the source has the cluster's keys. {RedisConnection.ReasonOf(e)} To keep them all, pass --keep-extra.",
                ExitCode.Failed
            );
        }
    }
}
