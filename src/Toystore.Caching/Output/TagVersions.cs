using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Caching.Output;

/// <summary>The id of a tag, and one of its versions.</summary>
internal readonly record struct TagVersion(Guid Tag, Guid Version);

/// <summary>The current versions of tags: one expiring key per tag, which holds a random id.</summary>
/// <remarks>
/// A version is never reused, so losing a key can only invalidate responses. All writes are atomic operations and all reads are strict,
/// so a partition cannot bring back a deleted version.
/// </remarks>
internal sealed class TagVersions(IToystore store, ToystoreCacheOptions options)
{
    private const int TagsAtOnce = 32;

    // A key lives this much longer than it has to, so that a busy tag is rarely written.
    private static readonly TimeSpan Slack = TimeSpan.FromMinutes(5);

    private readonly TimeProvider _time = IHasClock.Of(store);
    private readonly ReadOptions _read = new()
    {
        Policy = ConflictPolicy.LastWriteWins,
        Sloppy = false,
        Timeout = options.Timeout,
    };

    /// <summary>True if none of these versions has been deleted.</summary>
    public async Task<bool> AreCurrentAsync(IEnumerable<TagVersion> versions, CancellationToken cancellationToken)
    {
        foreach (var batch in versions.Chunk(TagsAtOnce))
        {
            var values = await Task.WhenAll(batch.Select(each => ReadAsync(each.Tag, cancellationToken)));
            if (!batch.Zip(values).All(static pair => pair.Second is { } value && Parse(pair.First.Tag, value.Bytes) == pair.First))
            {
                return false;
            }
        }

        return true;
    }

    /// <summary>Returns the versions of tags, creating missing ones, and keeps them for at least <paramref name="lifetime"/>.</summary>
    public async Task<List<TagVersion>> KeepAsync(IEnumerable<Guid> tags, TimeSpan lifetime, CancellationToken cancellationToken)
    {
        var versions = new List<TagVersion>();
        foreach (var batch in tags.Distinct().Chunk(TagsAtOnce))
        {
            versions.AddRange(await Task.WhenAll(batch.Select(tag => KeepAsync(tag, lifetime, cancellationToken))));
        }

        return versions;
    }

    /// <summary>Deletes the version of a tag. It uses <c>GETDEL</c>, since <c>DEL</c> would also succeed without a majority.</summary>
    public Task DeleteAsync(Guid tag, CancellationToken cancellationToken) => RunAsync("GETDEL", tag, [], cancellationToken);

    private static TagVersion Parse(Guid tag, ReadOnlyMemory<byte> bytes) =>
        Guid.TryParse(bytes.Span, out var version)
            ? new(tag, version)
            : throw new ToystoreCacheException("Another program has written to the keys of the output cache. Use another Prefix.");

    private async Task<TagVersion> KeepAsync(Guid tag, TimeSpan lifetime, CancellationToken cancellationToken)
    {
        var now = _time.GetUtcNow();
        if (await ReadAsync(tag, cancellationToken) is { } value && value.ExpiresAt >= now + lifetime)
        {
            return Parse(tag, value.Bytes);
        }

        var created = Guid.CreateVersion7(now);
        var lifetimeMs = (long)(lifetime + Slack).TotalMilliseconds;
        var previous = await RunAsync("SET", tag, [$"{created:N}", "NX", "PX", lifetimeMs, "GET"], cancellationToken);
        if (previous is not CommandOutcome.Text(var existing))
        {
            return new(tag, created);
        }

        await RunAsync("PEXPIRE", tag, [lifetimeMs, "GT"], cancellationToken);
        return Parse(tag, existing);
    }

    private async Task<Value?> ReadAsync(Guid tag, CancellationToken cancellationToken) =>
        await store.GetAsync(KeyOf(tag), _read, cancellationToken) switch
        {
            ReadOutcome.Found found => found.Values[^1],
            ReadOutcome.NotFound => default(Value?),
            var failure => throw ToystoreCacheException.Of(failure),
        };

    private async Task<CommandOutcome> RunAsync(string name, Guid tag, object[] arguments, CancellationToken cancellationToken)
    {
        var outcome = await store.ExecuteAsync(KeyCommand.Of(name, KeyOf(tag), arguments), cancellationToken);
        return outcome switch
        {
            CommandOutcome.NotDone notDone => throw new ToystoreCacheException($"The cluster did not update the tag. {notDone.Detail}"),
            CommandOutcome.Unknown unknown => throw new ToystoreCacheException($"The tag's update was not confirmed. {unknown.Detail}"),
            CommandOutcome.Invalid invalid => throw new ToystoreCacheException($"The cluster refused to update the tag: {invalid.Problem}"),
            _ => outcome,
        };
    }

    private Key KeyOf(Guid tag) => $"{options.Prefix}output-tag:{tag:N}";
}
