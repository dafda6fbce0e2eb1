using System.Reflection;
using System.Security.Cryptography;
using Toystore.Core;
using Toystore.Node;
using Toystore.Node.Changes;
using Toystore.Node.Membership;
using Toystore.Storage;
using Toystore.Tests.Node.Worlds;
using Toystore.Tests.Storage;

namespace Toystore.Tests.Node;

/// <summary>Secrets under a disk key, in a real store whose files are searched for them.</summary>
[Integration]
public sealed class WrappingStoreTests : IDisposable
{
    private static readonly StoreKey[] Places = [HostedAcceptor.Place, MembershipRecords.KeysKey];

    private readonly TemporaryDirectory _files = new();
    private readonly FakeLogger _log = new();
    private readonly byte[] _secret = RandomNumberGenerator.GetBytes(32); // random, so that compression leaves it as it is

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task Without_a_key_the_store_is_used_as_it_is()
    {
        await WriteAsync(null);
        await using var store = Plain();
        Assert.Same(store, await WrappingStore.OpenAsync(store, null, null, TimeProvider.System, _log, Cancel));
        await HasSecretsAsync(store);
        Assert.True(FilesHave(_secret));
    }

    [Fact]
    public async Task With_a_key_no_file_has_the_secrets_and_the_node_reads_them()
    {
        await WriteAsync("a");
        Assert.False(FilesHave(_secret));
        await using var store = await OpenAsync("a");
        await HasSecretsAsync(store);
    }

    [Theory]
    [InlineData(0)] // they are in the log
    [InlineData(3)] // and in sorted files
    public async Task A_first_start_with_a_key_leaves_no_plain_secret_in_any_file(int restarts)
    {
        for (var start = 0; start <= restarts; start++)
        {
            await WriteAsync(null);
        }

        Assert.True(FilesHave(_secret));
        await using var store = await OpenAsync("a");
        Assert.False(FilesHave(_secret));
        await HasSecretsAsync(store);
        Assert.Equal("value"u8.ToArray(), (await store.GetAsync(StoreKey.Data("key"), Cancel)).Bytes.ToArray());
    }

    [Fact]
    public async Task Below_its_level_a_key_changes_nothing_and_the_raise_wraps_what_is_there()
    {
        await WriteAsync("a", ClusterLevel.OfAccess - 1);
        await using (var earlierRelease = Plain())
        {
            await HasSecretsAsync(earlierRelease);
        }

        await using (var store = await OpenAsync("a"))
        {
            Assert.True(await store.RaiseAsync(ClusterLevel.OfAccess, Cancel));
            await HasSecretsAsync(store);
        }

        Assert.False(FilesHave(_secret));
    }

    [Fact]
    public async Task Plain_secrets_left_by_a_crash_after_wrapping_are_erased_at_the_next_start()
    {
        await WriteAsync(null);
        await using (var raw = Plain())
        {
            await PutWrappedAsync(raw);
        }

        Assert.True(FilesHave(_secret));
        await using var again = await OpenAsync("a");
        Assert.False(FilesHave(_secret));
    }

    [Theory]
    [InlineData(null, null, "a key, but none was given")]
    [InlineData("b", null, "a different key from the one given")]
    [InlineData("b", "c", "a different key from the one given")]
    public async Task A_missing_or_wrong_key_stops_the_start_and_is_no_damage(string? key, string? old, string problem)
    {
        await WriteAsync("a");
        var refused = await Assert.ThrowsAsync<StoreException>(() => OpenAsync(key, old));
        Assert.Contains(problem, refused.Message, StringComparison.Ordinal);
        Assert.False(refused.IsDamage);
        await using var store = await OpenAsync("a");
        await HasSecretsAsync(store);
    }

    [Fact]
    public async Task After_a_change_of_the_key_no_file_has_what_the_old_one_opens()
    {
        await WriteAsync("a");
        await (await OpenAsync("a")).DisposeAsync();
        byte[] underOld;
        await using (var raw = Plain())
        {
            underOld = (await raw.GetAsync(Places[0], Cancel)).Bytes[^32..].ToArray();
        }

        Assert.True(FilesHave(underOld));
        await (await OpenAsync("b", old: "a")).DisposeAsync();
        Assert.False(FilesHave(underOld));
        await Assert.ThrowsAsync<StoreException>(() => OpenAsync("a"));
        await using var store = await OpenAsync("b");
        await HasSecretsAsync(store);
    }

    [Fact]
    public async Task The_old_key_alone_removes_the_wrapping()
    {
        await WriteAsync("a");
        await (await OpenAsync(null, old: "a")).DisposeAsync();
        await using var store = Plain();
        await HasSecretsAsync(store);
    }

    [Fact]
    public async Task A_damaged_record_is_not_taken_for_one_of_another_key()
    {
        await WriteAsync("a");
        await using (var raw = Plain())
        {
            var bytes = (await raw.GetAsync(Places[0], Cancel)).Bytes.ToArray();
            bytes[^1] ^= 1;
            await raw.WriteAsync(new StoreBatch().Put(Places[0], bytes), Durability.Fsync, Cancel);
        }

        await using var store = await OpenAsync("a");
        Assert.False(SystemRecord.TryDecode(Places[0], (await store.GetAsync(Places[0], Cancel)).Bytes, out _));
    }

    [Fact]
    public async Task A_disk_that_takes_no_writes_is_still_read_with_the_old_key_and_the_log_says_so()
    {
        var disk = await WrappedInMemoryAsync();
        disk.Rule = static _ => StoreWrite.ReadOnly;
        await using var store = await WrappingStore.OpenAsync(disk, KeyOf("b"), KeyOf("a"), TimeProvider.System, _log, Cancel);
        await HasSecretsAsync(store);
        Assert.Contains("the secrets stay as they were", Assert.Single(_log.Records).Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_does_not_start_while_it_cannot_tell_whether_its_secrets_are_wrapped()
    {
        var disk = await WrappedInMemoryAsync();
        var time = new ManualTime();
        disk.IsOff = true;
        var opening = WrappingStore.OpenAsync(disk, null, null, time, _log, Cancel);
        while (!opening.IsCompleted)
        {
            time.FireNext();
            await Task.Yield();
        }

        Assert.Contains("check the disk", (await Assert.ThrowsAsync<StoreException>(() => opening)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_wrapped_record_opens_under_its_own_name_only()
    {
        var key = KeyOf("a")!;
        var wrapped = key.Wrap(Places[0], _secret);
        Assert.Equal(_secret, key.Unwrap(Places[0], wrapped));
        Assert.Null(key.Unwrap(Places[1], wrapped));
        Assert.NotEqual(wrapped, key.Wrap(Places[0], _secret));
    }

    [Fact]
    public void No_member_of_a_store_is_left_to_its_default() =>
        Assert.DoesNotContain(typeof(WrappingStore).GetInterfaceMap(typeof(IStore)).TargetMethods, (MethodInfo method) =>
            method.DeclaringType == typeof(IStore)
        );

    private async Task WriteAsync(string? key, int level = ClusterLevel.OfAccess)
    {
        await using var store = await OpenAsync(key);
        Assert.True(await store.RaiseAsync(level, Cancel));
        await store.WriteAsync(new StoreBatch().Put(StoreKey.Data("key"), "value"u8.ToArray()), Durability.Fsync, Cancel);
        foreach (var place in Places)
        {
            var batch = new StoreBatch().Put(place, SystemRecord.Encode(place, _secret));
            Assert.Equal(StoreWrite.Done, await store.WriteAsync(batch, Durability.Fsync, Cancel));
        }
    }

    private async Task<FaultyStore> WrappedInMemoryAsync()
    {
        var kept = new MemoryStore();
        await kept.RaiseAsync(ClusterLevel.OfAccess, Cancel);
        await PutWrappedAsync(kept);
        return new FaultyStore(kept);
    }

    private async Task PutWrappedAsync(IStore store)
    {
        foreach (var place in Places)
        {
            var wrapped = KeyOf("a")!.Wrap(place, SystemRecord.Encode(place, _secret));
            await store.WriteAsync(new StoreBatch().Put(place, wrapped), Durability.Fsync, Cancel);
        }
    }

    private async Task HasSecretsAsync(IStore store)
    {
        foreach (var place in Places)
        {
            Assert.Equal(SystemRecord.Encode(place, _secret), (await store.GetAsync(place, Cancel)).Bytes.ToArray());
        }
    }

    private async Task<IStore> OpenAsync(string? key, string? old = null)
    {
        var store = Plain();
        try
        {
            return await WrappingStore.OpenAsync(store, KeyOf(key), KeyOf(old), TimeProvider.System, _log, Cancel);
        }
        catch
        {
            await store.DisposeAsync();
            throw;
        }
    }

    private RocksDbStore Plain() => RocksDbStore.Open(new RocksDbStoreOptions { Directory = _files["data"] }, TimeProvider.System);

    private DiskKey? KeyOf(string? name)
    {
        if (name is not null && !File.Exists(_files[name]))
        {
            File.WriteAllText(_files[name], Convert.ToBase64String(RandomNumberGenerator.GetBytes(32)) + "\n");
        }

        return name is null ? null : DiskKey.Read(_files[name]);
    }

    // Compression may take the bytes at either end for part of a repetition.
    private bool FilesHave(byte[] bytes) =>
        Directory
            .EnumerateFiles(_files["data"], "*", SearchOption.AllDirectories)
            .Any(path => Path.GetFileName(path) != "LOCK" && File.ReadAllBytes(path).AsSpan().IndexOf(bytes.AsSpan()[4..^4]) >= 0);
}
