using System.Text;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Migrations;

namespace Toystore.Tests.EntityFrameworkCore;

/// <summary>A shop with the table and the statements of the outbox of 0.9.0.</summary>
internal class ReleasedShop(DbContextOptions options) : DbContext(options)
{
    private long _ticks;

    /// <summary>Returns the statements that <c>dotnet ef migrations add</c> would make.</summary>
    public static IReadOnlyList<MigrationCommand> MigrationOf(DbContext from, DbContext to)
    {
        var before = from.GetService<IDesignTimeModel>().Model;
        var after = to.GetService<IDesignTimeModel>().Model;
        var steps = to.GetService<IMigrationsModelDiffer>().GetDifferences(before.GetRelationalModel(), after.GetRelationalModel());
        return to.GetService<IMigrationsSqlGenerator>().Generate(steps, after);
    }

    public Task CommitAsync(List<(string Queue, string Job)> jobs)
    {
        foreach (var (queue, job) in jobs)
        {
            var id = $"{Guid.NewGuid():N}"[..24];
            var payload = Encoding.UTF8.GetBytes(job);
            Add(new Row(id, queue, 0, false, id, "System.String", null, payload, ++_ticks, 0, null, null));
        }

        return SaveChangesAsync();
    }

    /// <summary>Finds, reads and deletes the rows of a queue, and returns their jobs.</summary>
    public async Task<List<string>> RelayAsync(string queue)
    {
        var all = Set<Row>().AsNoTracking();
        var backlogs = await all.GroupBy(static row => new
            {
                row.Queue,
                row.QueueDatabase,
                row.IsInOtherStore,
            })
            .Select(static group => new { group.Key.Queue, Oldest = group.Min(row => row.AddedTicks) })
            .ToListAsync();
        Assert.Contains(backlogs, backlog => backlog.Queue == queue);
        var rows = all.Where(row => row.Queue == queue && row.QueueDatabase == 0 && !row.IsInOtherStore);
        var found = await rows.OrderBy(static row => row.AddedTicks).Take(100).ToListAsync();
        var ids = found.ConvertAll(static row => row.Id);
        await rows.Where(row => ids.Contains(row.Id)).ExecuteDeleteAsync();
        return found.ConvertAll(static row => Encoding.UTF8.GetString(row.Payload));
    }

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        modelBuilder.Entity<Order>();
        var row = modelBuilder.Entity<Row>().ToTable("ToystoreOutbox");
        row.HasIndex(static each => new
        {
            each.Queue,
            each.QueueDatabase,
            each.AddedTicks,
        });
        row.Property(static each => each.Id).HasMaxLength(32);
        row.Property(static each => each.Queue).HasMaxLength(200);
        row.Property(static each => each.JobId).HasMaxLength(256);
    }

    /// <summary>The shop with the conventions of <see cref="DemandingShop"/>.</summary>
    internal sealed class Demanding(DbContextOptions options) : ReleasedShop(options)
    {
        protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder) =>
            DemandingShop.Limit(configurationBuilder);

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            base.OnModelCreating(modelBuilder);
            DemandingShop.Rename(modelBuilder);
        }
    }

    private sealed record Row(
        string Id,
        string Queue,
        int QueueDatabase,
        bool IsInOtherStore,
        string JobId,
        string JobType,
        string? JobTypeName,
        byte[] Payload,
        long AddedTicks,
        long DueMilliseconds,
        string? TraceParent,
        string? TraceState
    );
}
