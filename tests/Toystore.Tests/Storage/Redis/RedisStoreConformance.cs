using Toystore.Storage;
using Toystore.Storage.Redis;

namespace Toystore.Tests.Storage.Redis;

[Integration]
public sealed class RedisStoreConformance(RedisServer server) : StoreConformance, IClassFixture<RedisServer>
{
    // Beside the test's own threads, which wait for it.
    protected override IStore OpenNew(string directory) =>
        Task.Run(() => RedisStore.OpenAsync(server.NewStore(), TimeProvider.System, Cancel), Cancel).GetAwaiter().GetResult();

    protected override IStore OpenCheckpoint(string directory) => MemoryStore.Open(directory);
}
