using System.Runtime.InteropServices;
using System.Runtime.Versioning;
using Toystore.Storage;
using Toystore.Storage.Rocks;

namespace Toystore.Tests.Storage;

/// <summary>A node may set a damaged store aside by itself, so only corruption and missing files count as damage.</summary>
[UnsupportedOSPlatform("windows")]
[Integration]
public sealed partial class WhatIsDamageTests : IDisposable
{
    private const int Nobody = 65534;
    private const UnixFileMode ForAll = (UnixFileMode)0b111_111_111;

    private readonly TemporaryDirectory _temporary = new();

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private string Store => _temporary["store"];

    public void Dispose() => _temporary.Dispose();

    [Theory]
    [InlineData("STORE")]
    [InlineData("shard-00")]
    [InlineData("CURRENT")]
    [InlineData("LOCK")]
    [InlineData("MANIFEST-*")]
    [InlineData("*.sst")]
    [InlineData("*.log")]
    public async Task A_file_without_permission_is_no_damage(string pattern)
    {
        await MakeAsync();
        Array.ForEach([_temporary.Root, Store, .. Find("*")], static path => File.SetUnixFileMode(path, ForAll));
        Array.ForEach(Find(pattern), static path => File.SetUnixFileMode(path, UnixFileMode.None));
        Exception? problem = null;
        var thread = new Thread(() =>
        {
            _ = setfsuid(Nobody); // for this thread alone; root may open any file
            problem = Record.Exception(() => Open(Store));
        });
        thread.Start();
        thread.Join();
        var refused = Assert.IsType<StoreException>(problem);
        Assert.False(refused.IsDamage, refused.Message);
        Assert.Contains("denied", refused.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("--damaged-store", refused.Message, StringComparison.Ordinal);

        await using var store = Open(Store);
        Assert.Equal(StoreReadStatus.Found, (await store.GetAsync(StoreKey.Data("sorted"), Cancel)).Status);
        Assert.Equal(StoreReadStatus.Found, (await store.GetAsync(StoreKey.Data("logged"), Cancel)).Status);
    }

    [Theory]
    [InlineData("STORE")]
    [InlineData("shard-00")]
    [InlineData("CURRENT")]
    [InlineData("MANIFEST-*")]
    [InlineData("*.sst")]
    public async Task A_missing_file_is_damage(string pattern)
    {
        await MakeAsync();
        Array.ForEach(Find(pattern), path => Directory.Move(path, _temporary[Path.GetFileName(path)]));
        var refused = Assert.Throws<StoreException>(() => Open(Store));
        Assert.True(refused.IsDamage, refused.Message);
    }

    [Theory]
    [InlineData("IO error: While open a file for random read: /data/000008.sst: Too many open files")]
    [InlineData("IO error: While reading file sequentially: /data/MANIFEST-000005: Input/output error")]
    [InlineData("Corruption: Can't access /000008.sst: IO error: while stat a file for size: /data/000008.sst: Input/output error")]
    public void A_failure_of_the_system_is_no_corruption_whatever_RocksDB_calls_it(string message) =>
        Assert.Equal(NativeErrorKind.Broken, NativeError.Of(message, "/data").Kind);

    private static RocksDbStore Open(string directory) =>
        RocksDbStore.Open(new RocksDbStoreOptions { Directory = directory, Shards = 1 }, TimeProvider.System);

    private string[] Find(string pattern) => Directory.GetFileSystemEntries(Store, pattern, SearchOption.AllDirectories);

    // Leaves the files of a killed process, with one key in a sorted file and one in the log.
    private async Task MakeAsync()
    {
        await using var store = Open(_temporary["running"]);
        await store.WriteAsync(new StoreBatch().Put(StoreKey.Data("sorted"), new byte[1]), Durability.Os, Cancel);
        await store.EraseReplacedAsync(Cancel);
        await store.WriteAsync(new StoreBatch().Put(StoreKey.Data("logged"), new byte[1]), Durability.Os, Cancel);
        StoreFiles.Copy(_temporary["running"], Store);
    }

    [LibraryImport("libc")]
    private static partial int setfsuid(int user);
}
