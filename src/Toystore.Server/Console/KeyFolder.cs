using Toystore.Core;

namespace Toystore.Server.Console;

/// <summary>A line in a list of keys: a folder, a key, or both, like <c>user:1</c> where <c>user:1:cart</c> exists, too.</summary>
/// <param name="Folder">The prefix of all keys in the folder, with its separator; null if the line is no folder.</param>
/// <param name="Keys">The number of keys seen in the folder.</param>
/// <param name="Key">The key; null if no key has this name.</param>
public sealed record FolderLine(Key? Folder, long Keys, Key? Key);

/// <summary>
/// One level of the tree of keys, below a prefix: <c>:</c> and <c>/</c> end the name of a folder. Keys are added one after the other, in
/// any order. A folder with a single key is not shown as a folder: its key takes its place.
/// </summary>
/// <param name="prefix">The prefix of all keys. Names begin after its last separator.</param>
/// <param name="isFlat">True to list keys without folders.</param>
internal sealed class KeyFolder(ReadOnlyMemory<byte> prefix, bool isFlat = false)
{
    /// <summary>The largest number of names that are held. Keys with further names are only counted.</summary>
    public const int NamesMax = 50_000;

    private readonly Dictionary<Key, Names> _names = [];
    private readonly int _start = StartOf(prefix.Span);

    /// <summary>The number of keys that are in none of the lines, because there are too many names.</summary>
    public long LeftOut { get; private set; }

    /// <summary>Returns the index at which names begin in keys with this prefix: after its last separator.</summary>
    public static int StartOf(ReadOnlySpan<byte> prefix) =>
        Math.Max(Databases.PrefixOf(Databases.OfPrefix(prefix)).Length, prefix.LastIndexOfAny((byte)':', (byte)'/') + 1);

    /// <summary>Adds a key that begins with the prefix.</summary>
    public void Add(Key key)
    {
        var length = isFlat ? -1 : key.Span[_start..].IndexOfAny((byte)':', (byte)'/');
        var name = length < 0 ? key : Key.From(key.Memory[..(_start + length + 1)]);
        if (_names.TryGetValue(name, out var names))
        {
            names.Keys++;
        }
        else if (_names.Count < NamesMax)
        {
            _names.Add(name, new Names(key, length >= 0));
        }
        else
        {
            LeftOut++;
        }
    }

    /// <summary>Returns the lines in the order of their names, folders first.</summary>
    public IReadOnlyList<FolderLine> Lines()
    {
        var folders = new List<FolderLine>();
        var keys = new List<FolderLine>();
        var shown = new HashSet<Key>();
        foreach (var (name, names) in _names.Where(static each => each.Value.IsFolder))
        {
            var isKey = name.Length - 1 > _start && _names.TryGetValue(Key.From(name.Memory[..^1]), out var same) && !same.IsFolder;
            if (isKey || names.Keys > 1)
            {
                var key = isKey ? Key.From(name.Memory[..^1]) : (Key?)null;
                folders.Add(new FolderLine(name, names.Keys, key is { } other && shown.Add(other) ? key : null));
            }
            else
            {
                keys.Add(new FolderLine(null, 0, names.First));
            }
        }

        keys.AddRange(
            _names.Where(each => !each.Value.IsFolder && !shown.Contains(each.Key)).Select(static each => new FolderLine(null, 0, each.Key))
        );
        folders.Sort(static (left, right) => left.Folder!.Value.CompareTo(right.Folder!.Value));
        keys.Sort(static (left, right) => left.Key!.Value.CompareTo(right.Key!.Value));
        return [.. folders, .. keys];
    }

    private sealed class Names(Key first, bool isFolder)
    {
        public Key First => first;

        public bool IsFolder => isFolder;

        public long Keys { get; set; } = 1;
    }
}
