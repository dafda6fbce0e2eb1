using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Upgrades;

/// <summary>An archive in the folder of a release in <c>tests/Released</c>.</summary>
internal sealed record ReleasedArchive(string Release, string FileName)
{
    /// <summary>The release whose missing archives the tests record before they check them: see <c>tests/Released/interrupt</c>.</summary>
    private static readonly string? Recorded = Environment.GetEnvironmentVariable("TOYSTORE_RECORD");

    /// <summary>The toystore.dll of the release that is recorded.</summary>
    public static string RecordedProgram { get; } = Environment.GetEnvironmentVariable("TOYSTORE_RECORD_DLL") ?? Dotnet.ToystoreDll;

    /// <summary>True if this run has to write the archive. One that exists never changes.</summary>
    public bool AwaitsRecording => Release == Recorded && !File.Exists(FilePath);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string FilePath => Path.Combine(Dotnet.Repository, "tests", "Released", Release, FileName);

    /// <summary>Unpacks the archive into a directory, which is created if it is missing.</summary>
    public async Task ExtractAsync(string directory)
    {
        Directory.CreateDirectory(directory);
        await using var file = File.OpenRead(FilePath);
        await using Stream tar = FileName.EndsWith(".tgz", StringComparison.Ordinal)
            ? new GZipStream(file, CompressionMode.Decompress)
            : new BrotliStream(file, CompressionMode.Decompress);
        await TarFile.ExtractToDirectoryAsync(tar, directory, overwriteFiles: false, Cancel);
    }

    /// <summary>Writes the files below a directory, but for RocksDB's logs of messages, which name this machine's paths.</summary>
    /// <remarks>Brotli's window reaches the records that the nodes share. With gzip, an archive is up to 14 times as large.</remarks>
    public async Task WriteAsync(string directory)
    {
        using var plain = new MemoryStream();
        await using (var tar = new TarWriter(plain, leaveOpen: true))
        {
            var files = Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories).Order(StringComparer.Ordinal);
            foreach (var file in files.Where(static file => !Path.GetFileName(file).StartsWith("LOG", StringComparison.Ordinal)))
            {
                var bytes = await File.ReadAllBytesAsync(file, Cancel);
                Assert.False(bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(directory)) >= 0, $"{file} names this machine's paths.");
                var entry = new UstarTarEntry(TarEntryType.RegularFile, Path.GetRelativePath(directory, file));
                entry.DataStream = new MemoryStream(bytes);
                await tar.WriteEntryAsync(entry, Cancel);
            }
        }

        var packed = new byte[BrotliEncoder.GetMaxCompressedLength((int)plain.Length)];
        Assert.True(BrotliEncoder.TryCompress(plain.ToArray(), packed, out var length, quality: 9, window: 24));
        await File.WriteAllBytesAsync(FilePath, packed.AsMemory(0, length), Cancel);
    }
}
