using System.Runtime.CompilerServices;
using Toystore.Commands.Streams;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Cli.Moving;

/// <summary>Reads the keys of a cluster that have a prefix, and names them without it.</summary>
internal sealed class ClusterSource(IToystore store, MoveOptions options, ReadOptions reads, Retries retries)
{
    private const string NoContentType = "application/octet-stream"; // HTTP says this of a value that was written without one

    private readonly Outage _outage = new(options.Parallel);

    /// <summary>The one database to read, whose keys count as those of database 0; null for all.</summary>
    public int? Only { get; init; }

    /// <summary>Returns the parts of all keys, one database after the other.</summary>
    /// <exception cref="MoveStoppedException">The keys cannot be listed, or the cluster is gone.</exception>
    public IAsyncEnumerable<KeyPart> ReadAsync(CancellationToken cancellationToken) =>
        ReadAhead.Of(
            (Only is { } only ? [only] : Enumerable.Range(0, Databases.Count))
                .ToAsyncEnumerable()
                .SelectMany(database => retries.ListAsync(store, Databases.Join(database, options.PrefixBytes), cancellationToken))
                .SelectMany(static keys => keys)
                .Select(key => PartsAsync(key, cancellationToken).Select(part => Placed(part, key))),
            options.Parallel
        );

    private KeyPart? Placed(KeyPart? part, Key key) =>
        part is null || Only is not null ? part : part with { Database = Databases.Of(key.Span) };

    private async IAsyncEnumerable<KeyPart?> PartsAsync(Key key, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var name = options.NameOf(key);
        switch (await retries.GetAsync(store, key, reads, cancellationToken))
        {
            case ReadOutcome.Found found:
                yield return await ValuesAsync(key, name, found, cancellationToken);
                break;
            case ReadOutcome.Invalid { IsCollection: true }:
                await foreach (var part in PagesAsync(key, name, cancellationToken))
                {
                    yield return part;
                }

                break;
            case ReadOutcome.NotFound:
                break; // deleted since it was listed
            case var failure:
                yield return Failed(name, failure);
                break;
        }
    }

    // A read of siblings does not say whether a later delete stands beside them, so the last write is read too.
    private async Task<KeyPart> ValuesAsync(
        Key key,
        ReadOnlyMemory<byte> name,
        ReadOutcome.Found found,
        CancellationToken cancellationToken
    )
    {
        var last =
            reads.Policy == ConflictPolicy.LastWriteWins
                ? found
                : await retries.GetAsync(store, key, reads with { Policy = ConflictPolicy.LastWriteWins }, cancellationToken);
        if (last is not (ReadOutcome.Found or ReadOutcome.NotFound or ReadOutcome.Invalid { IsCollection: true }))
        {
            return Failed(name, last);
        }

        _outage.Note(null);
        var values = found.Values.Select(static value => value.ContentType == NoContentType ? value with { ContentType = null } : value);
        return new KeyPart.Values(name, [.. values]) { AreHidden = last is ReadOutcome.NotFound };
    }

    private async IAsyncEnumerable<KeyPart> PagesAsync(
        Key key,
        ReadOnlyMemory<byte> name,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        var pager = default(Pager);
        ElementReadOutcome.Page? last = null;
        var stream = new RawStream();
        do
        {
            var outcome = await retries.NextPageAsync(store, key, last, cancellationToken);
            if (outcome is not ElementReadOutcome.Page page)
            {
                if (outcome is not ElementReadOutcome.NotFound || last is not null)
                {
                    yield return outcome is ElementReadOutcome.NotFound or ElementReadOutcome.Invalid { IsWrongType: true }
                        ? new KeyPart.Broken(name, "The collection was deleted or replaced while it was read: export it again.")
                        : Failed(name, outcome.AsFailure());
                }

                yield break;
            }

            _outage.Note(null);
            pager ??= new Pager(name, page.Type, page.ExpiresAt);
            last = page;
            var elements = page.Type switch
            {
                CollectionType.List => page.Elements.Select(static item => item with { Name = default }),
                CollectionType.Stream => stream.Take(page.Elements),
                _ => page.Elements,
            };
            foreach (var full in pager.Add(elements))
            {
                yield return full;
            }
        } while (last.Next is not null);

        yield return pager.End(last.Type == CollectionType.Stream ? stream.State() : null);
    }

    private KeyPart.Broken Failed(ReadOnlyMemory<byte> name, ReadOutcome outcome)
    {
        var (sentence, exitCode) = OutcomeSentences.Of(outcome);
        _outage.Note(exitCode == ExitCode.Unavailable ? sentence : null);
        return new KeyPart.Broken(name, sentence);
    }
}
