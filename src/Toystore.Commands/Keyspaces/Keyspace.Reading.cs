using Toystore.Core;

namespace Toystore.Commands;

/// <content>Records the keys that an operation reads, for a client that caches its reply. Keys that only writes use do not count.</content>
internal sealed partial class Keyspace
{
    private bool _isReading; // true if the last command that began only reads

    /// <summary>The set that collects the keys which commands read from now on; null if they are not recorded.</summary>
    public HashSet<Key>? KeysRead
    {
        get;
        set
        {
            field = value;
            _isReading = false;
        }
    }

    private void NoteCommand(StoreCommand command, Words request) => _isReading = KeysRead is not null && !command.Writes(request);

    private void NoteLookup(Key key)
    {
        if (_isReading)
        {
            KeysRead!.Add(key);
        }
    }
}
