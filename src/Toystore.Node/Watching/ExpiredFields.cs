using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Copies;

namespace Toystore.Node.Watching;

/// <summary>
/// An owner's timers that ask the leader to remove the fields of wanted hashes as soon as they expire. Other hashes keep their expired
/// fields until their next command.
/// </summary>
/// <param name="replica">This node's records.</param>
/// <param name="local">The reader of its copies.</param>
/// <param name="isWanted">Returns true if the fields of a hash are still to be removed.</param>
/// <param name="commands">Returns the runner of commands.</param>
internal sealed class ExpiredFields(Replica replica, LocalChanges local, Func<Key, bool> isWanted, Func<ICommandRunner> commands)
{
    private const int DueAtOnce = 1000;
    private const int HashesAtOnce = 32;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryPauseMax = TimeSpan.FromSeconds(5);

    /// <summary>The fields, by the keys of their records. A timer that is early is set again.</summary>
    public ExpiryQueue Timers { get; } = new();

    /// <summary>Asks the leader to remove the fields that have expired. Every owner asks, and the first request does the work.</summary>
    public async Task RemoveAsync()
    {
        while (Timers.TakeDue(local.Now, DueAtOnce) is { Count: > 0 } due)
        {
            var expired = new List<Field>();
            foreach (var record in due)
            {
                if (await ReadFieldAsync(record) is not { } field)
                {
                    continue;
                }

                if (field.End <= local.Now)
                {
                    expired.Add(field);
                }
                else
                {
                    Timers.Add(record, field.End);
                }
            }

            foreach (var hashes in expired.GroupBy(static field => field.Hash).Chunk(HashesAtOnce))
            {
                await Task.WhenAll(hashes.Select(RemoveFromHashAsync));
            }
        }
    }

    private async ValueTask<Field?> ReadFieldAsync(Key record)
    {
        var held = await replica.ReadRecordAsync(record, CancellationToken.None);
        return ExpiringFields.ExpiryOf(held.Container) is { } end && ElementKeys.TryGetCollection(record, out var hash)
            ? new Field(hash, record, end)
            : null;
    }

    private async Task RemoveFromHashAsync(IGrouping<Key, Field> fields)
    {
        // The head expires with the last field, and the timer of the key reports that.
        var hash = fields.Key;
        var head = (await local.ReadAsync(fields.Key)).Container;
        if (!isWanted(hash) || local.EventOf(hash, head, local.Now) is not WatchEvent.Written { IsCollection: true })
        {
            return;
        }

        // The leader's clock may be behind, so the fields are checked again for a few seconds even if the request succeeds.
        var hasFailed = await commands().RunAsync(Words.Of(NodeCommands.Settle, hash)) is Reply.Error;
        var now = local.Now;
        foreach (var field in fields)
        {
            var isRecent = now < field.End + RetryPauseMax;
            if (isRecent || hasFailed)
            {
                Timers.Add(field.Record, now + (isRecent ? Second : RetryPauseMax));
            }
        }
    }

    private readonly record struct Field(Key Hash, Key Record, UnixTime End);
}
