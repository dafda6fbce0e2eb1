using Microsoft.EntityFrameworkCore;

namespace Toystore.Tests.EntityFrameworkCore;

public sealed class SqliteOutboxTests : OutboxTests
{
    private readonly string _file = Path.Combine(Path.GetTempPath(), $"toystore-outbox-{Guid.NewGuid():N}.db");

    protected override void UseDatabase(DbContextOptionsBuilder options) => options.UseSqlite($"Data Source={_file};Pooling=False");
}
