using System.Reflection;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Design;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Metadata;
using Microsoft.EntityFrameworkCore.Migrations;
using Microsoft.EntityFrameworkCore.Scaffolding;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace Toystore.Tests.EntityFrameworkCore;

/// <content>The migration from the table of 0.9.0, and compiled models.</content>
public abstract partial class OutboxTests<TShop>
{
    [Fact]
    public async Task One_migration_keeps_the_rows_of_0_9_0_whose_statements_still_run()
    {
        await using var released = await CreateReleasedAsync();
        await released.CommitAsync([.. Numbers(150).Select(static job => ("q", job)), ("other", "job")]);

        await MigrateAsync(released);

        await released.CommitAsync([("q", "in the deploy")]);
        await CommitAsync(deployed => deployed.Enqueue(Store.GetWorkQueue<string>("other"), "new"));
        Assert.Equal(["job", "new"], await released.RelayAsync("other"));
        await StartAsync();
        await UntilRowsAsync(0);
        Assert.Equal([.. Numbers(150), "in the deploy"], await JobsAsync());
    }

    [Fact]
    public async Task Before_the_migration_a_job_is_not_committed_and_the_rows_of_0_9_0_wait_with_a_warning()
    {
        await using var released = await CreateReleasedAsync();
        await released.CommitAsync([("q", "old")]);
        var host = await StartAsync();
        await UntilAsync(() => WarningsOf(host) == 1);
        await Assert.ThrowsAsync<DbUpdateException>(() => CommitAsync(host, "refused"));

        await MigrateAsync(released);
        await UntilRowsAsync(0);
        Assert.Equal(["old"], await JobsAsync());
    }

    /// <summary>Entity Framework cannot compile a model with proxies or query filters, so only the plain suites call this.</summary>
    protected async Task RunJobWithCompiledModelAsync()
    {
        await using var design = Connect();
        var model = Compile(design);
        var host = await StartIdleAsync(register: services => services.ConfigureDbContext<TShop>(options => options.UseModel(model)));
        await RequestAsync(host, shop =>
        {
            Assert.Same(model, shop.Model);
            shop.Enqueue(Queue, "job");
            return shop.SaveChangesAsync(Cancel);
        });
        await UntilRowsAsync(0);
        Assert.Equal(["job"], await JobsAsync());
    }

    // Does what `dotnet ef dbcontext optimize` and a build of the application do.
    private static IModel Compile(DbContext context)
    {
        var provider = Assembly.Load(context.Database.ProviderName!);
        var ofProvider = provider.GetType(provider.GetCustomAttribute<DesignTimeProviderServicesAttribute>()!.TypeName)!;
        var services = new ServiceCollection().AddDbContextDesignTimeServices(context);
        ((IDesignTimeServices)Activator.CreateInstance(ofProvider)!).ConfigureDesignTimeServices(services);
        using var tools = services.AddEntityFrameworkDesignTimeServices().BuildServiceProvider();
        var options = new CompiledModelCodeGenerationOptions { ContextType = context.GetType(), ModelNamespace = "Compiled" };
        var generator = tools.GetRequiredService<ICompiledModelCodeGeneratorSelector>().Select(options);
        var files = generator.GenerateModel(context.GetService<IDesignTimeModel>().Model, options);

        var libraries = $"{AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")}".Split(Path.PathSeparator);
        var compilation = CSharpCompilation.Create(
            "Compiled",
            files.Select(static file => CSharpSyntaxTree.ParseText(file.Code)),
            libraries.Select(static path => MetadataReference.CreateFromFile(path)),
            new(OutputKind.DynamicallyLinkedLibrary)
        );
        using var image = new MemoryStream();
        var built = compilation.Emit(image, cancellationToken: Cancel);
        Assert.DoesNotContain(built.Diagnostics, static problem => problem.Severity == DiagnosticSeverity.Error);
        return (IModel)Assembly.Load(image.ToArray()).GetType("Compiled.ShopModel")!.GetProperty("Instance")!.GetValue(null)!;
    }

    private async Task<ReleasedShop> CreateReleasedAsync()
    {
        var options = new DbContextOptionsBuilder();
        Database.Use(options, "main", retries: false);
        var released = IsDemanding ? new ReleasedShop.Demanding(options.Options) : new ReleasedShop(options.Options);
        await released.Database.EnsureDeletedAsync(Cancel);
        await released.Database.EnsureCreatedAsync(Cancel);
        return released;
    }

    private async Task MigrateAsync(ReleasedShop released)
    {
        await using var shop = Connect();
        var statements = ReleasedShop.MigrationOf(released, shop);
        await shop.GetService<IMigrationCommandExecutor>()
            .ExecuteNonQueryAsync(statements, shop.GetService<IRelationalConnection>(), Cancel);
    }
}
