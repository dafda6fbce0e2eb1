using System.Runtime.CompilerServices;
using Toystore.Core;

namespace Toystore.Storage;

/// <summary>Collects keys on the stack for <see cref="IStore.Prefetch"/>. Call <see cref="Flush"/> after the last one.</summary>
internal ref struct Prefetching(IStore store)
{
    private const int KeysMax = 32;

    private KeyBuffer _keys;
    private int _count;

    /// <summary>Adds a key.</summary>
    public void Add(Key key)
    {
        _keys[_count++] = key;
        if (_count == KeysMax)
        {
            Flush();
        }
    }

    /// <summary>Announces the keys to the store. One key alone has nothing to wait for at the same time.</summary>
    public void Flush()
    {
        if (_count > 1)
        {
            store.Prefetch(_keys[.._count]);
        }

        _count = 0;
    }

    [InlineArray(KeysMax)]
    private struct KeyBuffer
    {
        private Key _first;
    }
}
