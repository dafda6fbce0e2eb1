using Toystore.Core;

namespace Toystore.Commands;

/// <content>
/// Fields with an expiry of their own. One that has expired is hidden from commands, but is still stored, and counts for the digest of its
/// collection: a digest must not change by the clock alone. The next write of the hash removes it.
/// </content>
internal sealed partial class Collection
{
    private static readonly Comparer<Element> ByExpiry = Comparer<Element>.Create(
        static (x, y) => x.ExpiresAt!.Value.CompareTo(y.ExpiresAt!.Value) is not 0 and var order ? order : Element.ByName.Compare(x, y)
    );

    private ElementOrder? _expiring; // those that commands see
    private ElementTable? _expired;
    private UnixTime _hiddenUpTo;

    /// <summary>True if any field that commands see has an expiry.</summary>
    public bool HasExpiring => _expiring is { Count: > 0 };

    /// <summary>The moment at which the last field expires; null unless there are fields, and all have an expiry.</summary>
    public UnixTime? EndsAt => Count > 0 && _expiring?.Count == Count ? _expiring[Count - 1].ExpiresAt : null;

    /// <summary>The number of hidden fields.</summary>
    public int ExpiredCount => _expired?.Count ?? 0;

    /// <summary>All elements that are stored, hidden or not.</summary>
    public IEnumerable<Element> Stored => _expired is null ? _elements : _elements.Concat(_expired);

    private long MemoryOfExpiries => (_expiring?.Memory ?? 0) + (_expired?.Memory ?? 0);

    /// <summary>Returns the stored element with a name, hidden or not; null if there is none.</summary>
    public Element? FindStored(ReadOnlySpan<byte> name) => Find(name) ?? FindExpired(name);

    /// <summary>Hides the fields that have expired.</summary>
    public void HideExpired(UnixTime now)
    {
        _hiddenUpTo = now;
        while (_expiring is [var field, ..] && field.ExpiresAt <= now)
        {
            Replace(field, field);
        }
    }

    /// <summary>Removes up to so many hidden fields, and returns their number.</summary>
    public int RemoveExpired(int most)
    {
        var removed = _expired?.Take(most).ToList() ?? [];
        removed.ForEach(field => Change(field, null));
        return removed.Count;
    }

    private Element? FindExpired(ReadOnlySpan<byte> name) => _expired?.Find(name);

    // Returns the two elements as commands see them: null in the place of a hidden one.
    private (Element? Before, Element? After) ReplaceExpiring(Element? before, Element? after)
    {
        if (before is not null && FindExpired(before.NameSpan) is not null)
        {
            _expired!.Replace(before, null);
            before = null;
        }
        else if (before?.ExpiresAt is not null)
        {
            _expiring!.Replace(before, null);
        }

        if (after?.ExpiresAt <= _hiddenUpTo)
        {
            (_expired ??= new()).Replace(null, after);
            after = null;
        }
        else if (after?.ExpiresAt is not null)
        {
            (_expiring ??= new(ByExpiry, [])).Replace(null, after);
        }

        return (before, after);
    }
}
