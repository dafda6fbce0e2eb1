using System.IO.Hashing;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;

namespace Toystore;

/// <content>Listings, in the same order as a node's, so that no test comes to rely on sorted keys.</content>
public sealed partial class InMemoryToystore
{
    /// <inheritdoc/>
    public ValueTask<ListOutcome> ListAsync(ListOptions? options = null, CancellationToken cancellationToken = default)
    {
        cancellationToken.ThrowIfCancellationRequested();
        options ??= new ListOptions();
        if ((RequestRules.Check(options) ?? CheckQuorum("R", options.R)) is { } problem)
        {
            return new(new ListOutcome.Invalid(problem));
        }

        if (!IsAvailable)
        {
            return new(new ListOutcome.Unavailable(MadeUnavailable));
        }

        var order = options.Order == ListOrder.Name ? Comparer<Key>.Default : Comparer<Key>.Create(CompareInStoreOrder);
        var groups = new KeyGroups(options.Prefix, options.Delimiter);
        var entries = VisibleKeys(options)
            .Where(key => options.After is not { } after || order.Compare(key, after) > 0)
            .Select(key => Key.TryCreate(groups.Of(key), out var group) ? group : key)
            .Where(entry => entry != options.After)
            .Distinct()
            .Order(order)
            .ToList();
        var page = entries.Take(options.Limit).ToList();
        return new(
            new ListOutcome.Page([.. page.Where(entry => groups.Of(entry).IsEmpty)], page.Count == entries.Count ? default(Key?) : page[^1])
            {
                Prefixes = [.. page.Where(entry => !groups.Of(entry).IsEmpty)],
            }
        );
    }

    private static int CompareInStoreOrder(Key left, Key right) =>
        (Slot.Of(left), XxHash3.HashToUInt64(left.Span), left).CompareTo((Slot.Of(right), XxHash3.HashToUInt64(right.Span), right));

    private List<Key> VisibleKeys(ListOptions options)
    {
        lock (_lock)
        {
            return
            [
                .. _containers
                    .Where(each => WatchRules.Covers(options.Prefix.Span, each.Key.Span))
                    .Where(each => Presentation.Values(each.Value, options.Policy ?? policy, Now).Length > 0)
                    .Select(static each => each.Key),
            ];
        }
    }
}
