using System.Runtime.InteropServices;
using Toystore.Storage;

namespace Toystore.Server.Resp;

/// <summary>
/// The keys that requests in progress read and write. The set is approximate: two keys may count as the same, but no key as two.
/// </summary>
internal sealed class Claims
{
    private const int KeysMax = 2048; // from here on all keys count as claimed

    private readonly Dictionary<int, bool> _isWritten = []; // by the hashes of the keys
    private bool _hasWrites;

    /// <summary>True if a request has to wait until earlier ones have ended.</summary>
    public bool Clashes(Command command, RespRequest request)
    {
        if (!_hasWrites && (!command.Writes || _isWritten.Count == 0))
        {
            return false;
        }

        if ((command.FollowsWrites && _hasWrites) || _isWritten.Count >= KeysMax)
        {
            return true;
        }

        foreach (var key in command.KeysOf(request.Count))
        {
            if (_isWritten.TryGetValue(SecretHash.Of(request.Word(key)), out var isWritten) && (isWritten || command.Writes))
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>Adds the keys of a request. One that clashes with earlier ones waits until they have ended.</summary>
    public void Add(Command command, RespRequest request)
    {
        _hasWrites |= command.Writes;
        foreach (var key in command.KeysOf(request.Count))
        {
            if (_isWritten.Count < KeysMax)
            {
                CollectionsMarshal.GetValueRefOrAddDefault(_isWritten, SecretHash.Of(request.Word(key)), out _) |= command.Writes;
            }
        }
    }

    /// <summary>Removes all keys, when no request is in progress any more.</summary>
    public void Clear()
    {
        _isWritten.Clear();
        _hasWrites = false;
    }
}
