using Toystore.Commands;
using Toystore.Core;

namespace Toystore.Node.Jobs;

/// <summary>
/// Finds out whether a merging write rests on a read without a quorum. It may change a key that fewer than R nodes have, because W nodes
/// then have to store the change. Nothing confirms a key that it only reads: the set in which <c>SREM</c> has found nothing, or a source
/// of <c>SUNIONSTORE</c>.
/// </summary>
internal static class UnconfirmedReads
{
    /// <summary>True if a job that has just run on these keys has made such a read.</summary>
    public static bool Any(Job job, Keyspace keys)
    {
        var readsAnyKey = job.Commands.Any(static request => Job.CommandOf(request).ReadsAnyKey);
        var used = readsAnyKey ? keys.Keys.Select(static open => open.Key) : job.Keys.ToArray();
        var read = used.Where(key => keys.IfOpen(key) is { Changes: 0 }).Concat(job.Commands.SelectMany(OverwrittenSources));
        return read.Any(key => keys.IfOpen(key) is StoredKey { Certainty: < Certainty.Sloppy });
    }

    // A command that names a key twice reads it even if it also writes it, as SUNIONSTORE a a b does. Plain writes read nothing.
    private static List<Key> OverwrittenSources(WordList request)
    {
        var command = Job.CommandOf(request);
        if (command.IsPlain(request))
        {
            return [];
        }

        var (named, repeated) = (new HashSet<Key>(), new List<Key>());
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
