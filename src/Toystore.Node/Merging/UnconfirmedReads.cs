using Toystore.Commands;
using Toystore.Core;
using Toystore.Node.Running;

namespace Toystore.Node.Merging;

/// <summary>
/// Finds the keys that a merging write has only read, and for which fewer than R nodes have answered. A change is confirmed by the W nodes
/// that store it, but nothing confirms a source of <c>SUNIONSTORE</c>, or the set in which <c>SREM</c> has found nothing.
/// </summary>
internal static class UnconfirmedReads
{
    /// <summary>True if an operation that has just run on these keys has used such a key as a source for another.</summary>
    public static bool HasSource(Operation operation, Keyspace keys)
    {
        var readsAnyKey = operation.Commands.Any(static request => Operation.CommandOf(request).ReadsAnyKey);
        var used = readsAnyKey
            ? keys.Keys.Select(static open => open.Key)
            : operation
                .Commands.Select(static request => new Operation([request]).Keys.ToArray())
                .Where(static named => named.Length > 1)
                .SelectMany(static named => named);
        var read = used.Where(key => keys.IfOpen(key) is { Changes: 0 }).Concat(operation.Commands.SelectMany(OverwrittenSources));
        return FirstOf(read, keys) is not null;
    }

    /// <summary>Returns the first of some keys that was read without a quorum; null if there is none.</summary>
    public static StoredKey? FirstOf(IEnumerable<Key> read, Keyspace keys) =>
        read.Select(keys.IfOpen).OfType<StoredKey>().FirstOrDefault(static key => key.Certainty < Certainty.Sloppy);

    // A command that names a key twice reads it even if it also writes it, as SUNIONSTORE a a b does. Plain writes read nothing.
    private static List<Key> OverwrittenSources(WordList request)
    {
        var command = Operation.CommandOf(request);
        if (command.IsPlain(request))
        {
            return [];
        }

        var named = new HashSet<Key>();
        var repeated = new List<Key>();
        foreach (var word in command.KeysOf(request))
        {
            if (request.TryKeyInPlace(word, out var key) && !named.Add(key))
            {
                repeated.Add(key);
            }
        }

        return repeated;
    }
}
