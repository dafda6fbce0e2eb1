using Toystore.Core;

namespace Toystore.Node.Collections;

/// <summary>
/// The heads that a read has to write in its next round (collections.md, rule 9). They are kept apart from the cache, which may evict a
/// collection between any two rounds. Safe to call from any thread.
/// </summary>
internal sealed class HeadRepairs
{
    private const int KeysMax = 10_000; // then all are forgotten, which costs their reads another round

    private readonly Lock _lock = new(); // guards the fields below
    private readonly Dictionary<Key, HeadRepair> _byKey = [];
    private volatile bool _hasAny;

    /// <summary>Returns the state of a key.</summary>
    public HeadRepair Of(Key key)
    {
        if (!_hasAny)
        {
            return HeadRepair.None;
        }

        lock (_lock)
        {
            return _byKey.GetValueOrDefault(key);
        }
    }

    /// <summary>Sets the state of a key.</summary>
    public void Note(Key key, HeadRepair state)
    {
        lock (_lock)
        {
            if (_byKey.Count == KeysMax)
            {
                _byKey.Clear();
            }

            _byKey[Key.From(key.Span.ToArray())] = state; // the bytes of a request may be part of a large frame
            _hasAny = true;
        }
    }

    /// <summary>Forgets the state of a key, once a round has opened it.</summary>
    public void Forget(Key key)
    {
        if (_hasAny)
        {
            lock (_lock)
            {
                _byKey.Remove(key);
                _hasAny = _byKey.Count > 0;
            }
        }
    }
}

/// <summary>The states of the write that makes a head count the elements that its leader shows.</summary>
internal enum HeadRepair
{
    /// <summary>No round has asked for the write.</summary>
    None,

    /// <summary>The next round has to hold the key and write the head.</summary>
    Due,

    /// <summary>The owners have refused the head. The next round does without it, so that read-only disks still serve reads.</summary>
    Refused,
}
