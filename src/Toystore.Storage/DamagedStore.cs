using Toystore.Storage.Rocks;

namespace Toystore.Storage;

/// <summary>
/// The remedies for a directory that <see cref="RocksDbStore.Open"/> refuses as damaged, to be applied only if a person decides so. Before
/// records are given up, a file <c>LOST</c> marks the directory, durably. The store must then count as one that has lost records until the
/// node has taken note of that for good.
/// </summary>
internal static class DamagedStore
{
    private const string Mark = "LOST";

    /// <summary>True if records were given up, and the node has not taken note of that yet.</summary>
    public static bool HasLost(string directory) => File.Exists(Path.Combine(directory, Mark));

    /// <summary>Marks a directory whose records are about to be given up.</summary>
    /// <exception cref="StoreException">The mark could not be written to the disk.</exception>
    public static void MarkLost(string directory)
    {
        try
        {
            DurableFile.Write(Path.Combine(directory, Mark), "");
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw Layout.Unusable(directory, problem);
        }
    }

    /// <summary>Removes the mark, once the loss is recorded elsewhere for good.</summary>
    public static void ForgetLoss(string directory) => File.Delete(Path.Combine(directory, Mark));

    /// <summary>
    /// Moves the files of the store into a new directory inside it, named with the time. Deletes nothing. Returns the path of the new
    /// directory.
    /// </summary>
    /// <exception cref="StoreException">The files cannot be moved.</exception>
    public static string SetAside(string directory, DateTimeOffset now)
    {
        try
        {
            return Layout.SetAside(directory, "damaged", now);
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw new StoreException($"The files of the damaged store in {directory} could not be set aside: {problem.Message}", problem);
        }
    }
}
