using System.Text;
using System.Text.Unicode;
using Toystore.Core;

namespace Toystore.Server.Console;

/// <summary>Finds the elements of a collection whose name or content contains a text, ignoring case, or a sequence of bytes.</summary>
internal sealed class ElementSearch(byte[] wanted, TimeProvider time)
{
    /// <summary>The number of elements after which a page ends, however few have matched.</summary>
    public const int ScannedMax = 100_000;

    private static readonly TimeSpan TimeMax = TimeSpan.FromSeconds(2);

    private readonly string? _text = Utf8.IsValid(wanted) ? Encoding.UTF8.GetString(wanted) : null;

    /// <summary>Reads a page of matches. A page with a cursor may be short or empty, because the work for each page is bounded.</summary>
    public async Task<ElementReadOutcome> ReadAsync(IToystore store, Key key, ElementReadOptions page, CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        var options = new ElementReadOptions { After = page.After };
        var found = new List<CollectionElement>();
        for (var scanned = 0; ; )
        {
            var outcome = await store.GetElementsAsync(key, options, cancellationToken);
            if (outcome is not ElementReadOutcome.Page batch)
            {
                return outcome;
            }

            // A cursor exists only for the end of a batch, so a batch with too many matches is read again, up to the first extra one.
            var matches = batch.Elements.Index().Where(each => Matches(each.Item, batch.Type)).ToList();
            var missing = page.Limit - found.Count;
            if (matches.Count > missing && matches[missing].Index < options.Limit)
            {
                options = options with { Limit = matches[missing].Index };
                continue;
            }

            found.AddRange(matches.Select(static match => match.Item));
            scanned += batch.Elements.Count;
            var isFull = found.Count >= page.Limit || found.Sum(BytesOf) >= ElementRules.PageBytes;
            if (batch.Next is null || isFull || scanned >= ScannedMax || time.GetElapsedTime(began) >= TimeMax)
            {
                return batch with { Elements = found };
            }

            options = new ElementReadOptions { After = batch.Next };
        }
    }

    private static long BytesOf(CollectionElement element) => element.Name.Length + element.Value.Length + element.Fields.Sum(BytesOf);

    // The name of a list's item is its internal position, which is not shown.
    private bool Matches(CollectionElement element, CollectionType type) =>
        (type != CollectionType.List && IsIn(element.Name.Span))
        || IsIn(element.Value.Span)
        || element.Fields.Any(field => Matches(field, CollectionType.Hash));

    private bool IsIn(ReadOnlySpan<byte> bytes) =>
        _text is null ? bytes.IndexOf(wanted) >= 0 : Encoding.UTF8.GetString(bytes).Contains(_text, StringComparison.OrdinalIgnoreCase);
}
