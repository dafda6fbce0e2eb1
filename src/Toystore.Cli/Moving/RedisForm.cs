using System.IO.Hashing;

namespace Toystore.Cli.Moving;

/// <summary>
/// Reduces keys to what Redis can hold, for a sink that is a Redis server or its file, and counts what that takes away. It also removes
/// repeats, which make Redis refuse a whole file: a member whose score rises while its set is read is on two pages. That costs some 40
/// bytes of memory for each member of the largest collection.
/// </summary>
internal sealed class RedisForm(IKeySink sink, MoveReport report) : IKeySink
{
    private HashSet<UInt128> _names = []; // hashes of the names in the present collection
    private ReadOnlyMemory<byte> _lastEntry;
    private bool _hasTwins;

    /// <inheritdoc/>
    public ValueTask WriteAsync(KeyPart part, CancellationToken cancellationToken)
    {
        if (part is KeyPart.Values { AreHidden: true })
        {
            report.Remark("Redis does not get these keys: their last write is a delete, or has expired.", part.Name);
            return default;
        }

        return sink.WriteAsync(
            part switch
            {
                KeyPart.Values values => Reduced(values),
                KeyPart.Page page => Reduced(page),
                _ => part,
            },
            cancellationToken
        );
    }

    /// <inheritdoc/>
    public ValueTask CompleteAsync(CancellationToken cancellationToken) => sink.CompleteAsync(cancellationToken);

    /// <inheritdoc/>
    public ValueTask DisposeAsync() => sink.DisposeAsync();

    private KeyPart.Values Reduced(KeyPart.Values values)
    {
        if (values.All.Count > 1)
        {
            report.LeaveOut(
                "Redis holds one value per key, and gets only the last of these keys' concurrent values. Resolve them first, or accept that with --policy lww.",
                values.Name
            );
        }

        if (values.All[^1] is { ContentType: not null } or { ContentEncoding: not null })
        {
            report.Remark("Redis has no content type and no content encoding: it gets the bytes as they are.", values.Name);
        }

        return values with
        {
            All = [values.All[^1]],
        };
    }

    private KeyPart.Page Reduced(KeyPart.Page page)
    {
        if (page.IsFirst)
        {
            _names = [];
            _lastEntry = default;
            _hasTwins = false;
        }

        if (page.Type != CollectionType.Stream)
        {
            return page.Type == CollectionType.List || page is { IsFirst: true, IsLast: true }
                ? page
                : page with
                {
                    Elements = [.. page.Elements.Where(element => _names.Add(XxHash128.HashToUInt128(element.Name.Span)))],
                };
        }

        var entries = new List<CollectionElement>();
        foreach (var entry in page.Elements)
        {
            if (entry.Name.Span.SequenceEqual(_lastEntry.Span))
            {
                _hasTwins = true;
            }
            else
            {
                entries.Add(entry);
                _lastEntry = entry.Name;
            }
        }

        if (page.IsLast && _hasTwins)
        {
            report.LeaveOut(
                "Redis holds one entry per ID: where these streams have several with the same ID, it gets the first.",
                page.Name
            );
        }

        return page with
        {
            Elements = entries,
            Stream = page.Stream?.WithAllConsumers(),
        };
    }
}
