using Toystore.Core;

namespace Toystore.Storage;

/// <summary>The cluster id of a node that was started alone and given none. It is made up once, then kept in the data directory.</summary>
internal static class ClusterIdFile
{
    /// <summary>Returns the id in the directory. If there is none, saves and returns a new one.</summary>
    /// <param name="directory">The node's own directory.</param>
    /// <param name="made">A random id, for a directory that has none.</param>
    /// <param name="remedy">The way in which a user can name the cluster, for messages.</param>
    /// <exception cref="StoreException">The file is malformed, or missing beside the data of a node.</exception>
    /// <exception cref="IOException">The disk refused the write.</exception>
    public static ClusterId ReadOrCreate(string directory, Guid made, string remedy)
    {
        var path = Path.Combine(directory, "cluster-id");
        if (File.Exists(path))
        {
            return ClusterId.TryParse(File.ReadAllText(path).Trim(), out var kept)
                ? kept
                : throw new StoreException($"{path} holds no cluster id: restore it, or {remedy}.");
        }

        if (RetiredStore.IsStore(directory))
        {
            throw new StoreException(
                $"{directory} has the data of a node, but its cluster id file {path} is missing: restore it, or {remedy}. The node logged the cluster id at its last start."
            );
        }

        DurableFile.Write(path, made + "\n");
        return new ClusterId(made);
    }
}
