using System.Text;
using Toystore.Core;
using Toystore.Storage.Rocks;

namespace Toystore.Storage;

/// <summary>
/// The store of a node that is no longer a member, set aside in the directory of the node that took its place:
/// <c>was-n2-20260131T120000Z</c>. The program never deletes it. Once all of its records have been offered to the members, a file
/// <c>OFFERED</c> in it says so, and people may delete it.
/// </summary>
/// <param name="Directory">The path of the retired store.</param>
internal sealed record RetiredStore(string Directory)
{
    private const string Prefix = "was-";
    private const string Mark = "OFFERED";
    private const string Refused = "REFUSED";

    /// <summary>Returns the retired stores in a node's directory that have not been offered completely yet, the oldest first.</summary>
    public static IReadOnlyList<RetiredStore> In(string directory) =>
        !System.IO.Directory.Exists(directory)
            ? []
            :
            [
                .. System
                    .IO.Directory.EnumerateDirectories(directory, Prefix + "*")
                    .Where(aside => !File.Exists(Path.Combine(aside, Mark)))
                    .Order(StringComparer.Ordinal)
                    .Select(aside => new RetiredStore(aside)),
            ];

    /// <summary>True if a directory has a store.</summary>
    public static bool IsStore(string directory) => System.IO.Directory.Exists(directory) && Layout.PartsOf(directory).Any();

    /// <summary>Sets aside the store in a directory, which belonged to <paramref name="node"/>. Returns null if there is none.</summary>
    /// <exception cref="StoreException">The store is in use, or cannot be moved.</exception>
    public static RetiredStore? SetAside(string directory, string node, DateTimeOffset now)
    {
        if (!IsStore(directory))
        {
            return null;
        }

        try
        {
            return new RetiredStore(Layout.SetAside(directory, Prefix + node, now));
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new StoreException($"The store of {node} in {directory} could not be set aside: {problem.Message}", problem);
        }
    }

    /// <summary>Adds keys whose records no member has taken to a file <c>REFUSED</c>, one a line.</summary>
    public void NoteRefused(IReadOnlyList<Key> keys)
    {
        using var file = PrivateFile.Open(Path.Combine(Directory, Refused), FileMode.Append);
        file.Write(Encoding.UTF8.GetBytes(string.Concat(keys.Select(key => key + "\n"))));
        DurableFile.Sync(file);
    }

    /// <summary>Marks the store as completely offered. <paramref name="what"/> describes the outcome.</summary>
    public void MarkOffered(string what) => DurableFile.Write(Path.Combine(Directory, Mark), what + "\n");
}
