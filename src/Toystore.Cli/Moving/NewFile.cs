using Toystore.Storage;

namespace Toystore.Cli.Moving;

/// <summary>A file that is written under another name, and replaces the one before only when it is whole and on the disk.</summary>
internal sealed class NewFile : IDisposable
{
    private readonly string _path;
    private readonly string _temporary;

    /// <summary>Begins the file, which only its owner can read.</summary>
    /// <exception cref="UsageException">The path is a directory, or lies in none.</exception>
    public NewFile(string path)
    {
        _path = Path.GetFullPath(path);
        var directory = Path.GetDirectoryName(_path);
        if (Directory.Exists(_path) || !Directory.Exists(directory))
        {
            throw new UsageException($"{_path} cannot be written: choose a file in a directory that exists.");
        }

        _temporary = Path.Combine(directory, $".toystore-{Seeds.NewGuid():N}.tmp");
        Stream = PrivateFile.Open(_temporary, FileMode.CreateNew, FileAccess.ReadWrite, bufferSize: 1 << 16);
    }

    /// <summary>The content, which can also be read and cut.</summary>
    public FileStream Stream { get; }

    /// <summary>Opens a temporary file that only its owner can read, and that is deleted when it is closed.</summary>
    public static FileStream Scratch() =>
        new(Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.None, 1 << 16, FileOptions.DeleteOnClose);

    /// <summary>Syncs the file, gives it its name, and syncs that.</summary>
    public void Commit()
    {
        DurableFile.Sync(Stream);
        Stream.Dispose();
        File.Move(_temporary, _path, overwrite: true);
        DurableFile.SyncAll(Path.GetDirectoryName(_path)!);
    }

    /// <summary>Deletes the file, unless it was committed.</summary>
    public void Dispose()
    {
        try
        {
            Stream.Dispose();
        }
        catch (IOException)
        {
            // The disk is full: the write that found that has said so, and nobody wants the bytes in the buffer.
        }

        File.Delete(_temporary); // Windows deletes only a closed file
    }
}
