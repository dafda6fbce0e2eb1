using System.Globalization;
using System.Text;
using Toystore.Commands.Streams;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.Cli.Moving;

/// <summary>
/// Writes keys into a cluster, under a prefix. Every element gets a name that follows from its place in the source, so a page that is sent
/// twice, by a retry or by a second run, changes nothing more.
/// </summary>
internal sealed class ClusterSink(IToystore store, MoveOptions options, WriteOptions writes, Retries retries, MoveReport report)
    : ServerSink(options.Parallel, report)
{
    private const ulong FirstPosition = 1UL << 63; // below all that RPUSH gives, and above all that LPUSH does

    // As the last sibling, it hides the others from Redis clients just as a concurrent delete does.
    private static readonly Value Expired = new(default, null, DateTimeOffset.UnixEpoch.AddDays(1));
    private static readonly ReadOptions LastWrite = new() { Policy = ConflictPolicy.LastWriteWins };

    private readonly Outage _outage = new(options.Parallel);

    /// <inheritdoc/>
    protected override async Task<string?> SendAsync(KeyPart part, CancellationToken cancellationToken)
    {
        if (options.KeyOf(part.Database, part.Name) is not { } key)
        {
            return $"A key must have 1 to {Key.BytesMax - Databases.PrefixOf(part.Database).Length} bytes, including the prefix.";
        }

        if (
            part is KeyPart.Values { AreHidden: true }
            && await retries.GetAsync(store, key, LastWrite, cancellationToken)
                is ReadOutcome.Found
                    or ReadOutcome.Invalid { IsCollection: true }
        )
        {
            return "The key is deleted in the source, and keeps the value that it has here.";
        }

        var failure = part switch
        {
            KeyPart.Values values => await PutAsync(key, values.AreHidden ? [.. values.All, Expired] : values.All, cancellationToken),
            KeyPart.Page page => await AddAsync(key, page, cancellationToken),
            _ => throw new ArgumentOutOfRangeException(nameof(part)),
        };
        if (failure is WriteOutcome.Invalid(var refusal) && OutcomeSentences.RefusesClient(refusal))
        {
            throw new MoveStoppedException(refusal, ExitCode.Usage); // each further key would be one more failed login
        }

        var problem = failure is null ? null : OutcomeSentences.Of(failure).Sentence;
        _outage.Note(failure is not null && Retries.MayHelp(failure) ? problem : null);
        return problem;
    }

    // The first value replaces what is there, and the others stand beside it.
    private async Task<WriteOutcome?> PutAsync(Key key, IReadOnlyList<Value> values, CancellationToken cancellationToken)
    {
        foreach (var (index, value) in values.Index())
        {
            var how = index == 0 ? writes : writes with { Policy = ConflictPolicy.Siblings };
            if (await retries.PutAsync(store, key, value, how, cancellationToken) is not WriteOutcome.Done and var failure)
            {
                return failure;
            }
        }

        return null;
    }

    private async Task<WriteOutcome?> AddAsync(Key key, KeyPart.Page page, CancellationToken cancellationToken)
    {
        var elements = page.Type switch
        {
            CollectionType.List => page.Elements.Select((item, index) => item with { Name = PositionOf(page.Offset + index) }),
            CollectionType.Stream => page
                .Elements.Select((entry, index) => RawStream.StoredEntry(entry, page.Offset + index))
                .Concat(page.Stream is { } stream ? RawStream.StoredState(stream, page.Offset + page.Elements.Count) : []),
            _ => page.Elements,
        };
        foreach (var (index, some) in elements.Chunk(ElementReadOptions.LimitMax).Index())
        {
            var how = new ElementWriteOptions
            {
                Replaces = page.IsFirst && index == 0,
                ExpiresAt = page.ExpiresAt,
                IsRaw = page.Type == CollectionType.Stream,
            };
            if (await retries.AddAsync(store, key, page.Type, some, how, cancellationToken) is not ElementWriteOutcome.Done and var failure)
            {
                return failure.AsFailure();
            }
        }

        return null;
    }

    private static byte[] PositionOf(long index) =>
        Encoding.ASCII.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{FirstPosition + (ulong)index:x16}01"));
}
