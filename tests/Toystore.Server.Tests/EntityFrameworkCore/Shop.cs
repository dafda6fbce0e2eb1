using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Storage;
using Toystore.EntityFrameworkCore;

namespace Toystore.Tests.EntityFrameworkCore;

public class Order
{
    public virtual string Id { get; set; } = "";

    public virtual string State { get; set; } = "new";
}

/// <summary>A model with nothing but orders and the outbox.</summary>
public class Shop(DbContextOptions options) : DbContext(options)
{
    public Order AddOrder(string id)
    {
        var order = NewOrder();
        order.Id = id;
        return Add(order).Entity;
    }

    protected virtual Order NewOrder() => new();

    protected override void OnModelCreating(ModelBuilder modelBuilder) => modelBuilder.AddToystoreOutbox().Entity<Order>();
}

/// <summary>A model with proxies, and with rules for all entities, which therefore apply to the outbox too.</summary>
public sealed class DemandingShop(DbContextOptions options) : Shop(options)
{
    public static void Limit(ModelConfigurationBuilder conventions)
    {
        conventions.Properties<string>().HaveMaxLength(40).AreUnicode(false);
        conventions.Properties<byte[]>().HaveMaxLength(16);
    }

    public static void Rename(ModelBuilder model)
    {
        foreach (var entity in model.Model.GetEntityTypes())
        {
            model.Entity(entity.Name).Property<bool>("IsDeleted");
            entity.SetTableName($"shop_{entity.GetTableName()}");
            foreach (var property in entity.GetProperties())
            {
                property.SetColumnName($"c_{property.Name}");
            }
        }
    }

    protected override Order NewOrder() => this.CreateProxy<Order>();

    protected override void ConfigureConventions(ModelConfigurationBuilder configurationBuilder) => Limit(configurationBuilder);

    protected override void OnModelCreating(ModelBuilder modelBuilder)
    {
        base.OnModelCreating(modelBuilder);
        Rename(modelBuilder);
        modelBuilder.Entity<OutboxRow>().HasQueryFilter(static row => EF.Property<bool>(row, "IsDeleted"));
    }
}

/// <summary>A strategy that repeats its function at once after a <see cref="TimeoutException"/>.</summary>
internal sealed class Retrying(ExecutionStrategyDependencies dependencies) : ExecutionStrategy(dependencies, 3, TimeSpan.Zero)
{
    protected override bool ShouldRetryOn(Exception exception) => exception.GetBaseException() is TimeoutException;
}

internal record Notice(string Text);

internal sealed record Reminder(string Text, int Number) : Notice(Text);
