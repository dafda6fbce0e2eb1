namespace Toystore.Commands;

/// <summary>The indexes of a request's keys, enumerated without a list unless they depend on its arguments.</summary>
internal struct KeyPlaces
{
    private readonly int[]? _found;
    private readonly int _last;
    private readonly int _step;
    private int _at;

    private KeyPlaces(int first, int last, int step, int[]? found)
    {
        _at = first - step;
        _last = last;
        _step = step;
        _found = found;
    }

    /// <summary>The index of the present key.</summary>
    public readonly int Current => _found is null ? _at : _found[_at];

    /// <summary>Returns the places that a command has found among the arguments.</summary>
    public static KeyPlaces Of(int[] found) => new(0, found.Length - 1, 1, found);

    /// <summary>Returns the fixed places in a request of so many words (see <see cref="StoreCommand.KeyFirst"/>).</summary>
    public static KeyPlaces Of(int first, int last, int step, int words) =>
        new(first, first == 0 ? -1 : Math.Min(last < 0 ? words + last : last, words - 1), step, null);

    /// <summary>Returns a copy, for <c>foreach</c>.</summary>
    public readonly KeyPlaces GetEnumerator() => this;

    /// <summary>Advances to the next key. Returns false after the last one.</summary>
    public bool MoveNext() => (_at += _step) <= _last;
}
