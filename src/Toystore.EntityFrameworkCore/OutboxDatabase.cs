using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore;

namespace Toystore.EntityFrameworkCore;

/// <summary>A database with an outbox, which is reached through a new scope and context each time. Safe to use from any thread.</summary>
[SuppressMessage("Design", "CA1001", Justification = "A semaphore without a wait handle has nothing to dispose.")]
internal sealed class OutboxDatabase(IServiceProvider services, OutboxSource source, string name)
{
    private const int ConnectionsMax = 4;

    private readonly SemaphoreSlim _connections = new(ConnectionsMax);
    private volatile DatabaseAddress? _configured;
    private volatile DatabaseAddress? _opened;

    /// <summary>The application's name for the database; empty if it has only one.</summary>
    public string Name => name;

    /// <summary>The context and the name, for messages.</summary>
    public string Title { get; } = name.Length == 0 ? source.Context.Name : $"{source.Context.Name} ({name})";

    /// <summary>True if the database has passed an inspection.</summary>
    public bool IsInspected => _configured is not null;

    /// <summary>True if a connection to the database has been opened.</summary>
    public bool WasOpened => _opened is not null;

    /// <summary>Returns true if the relay's latest context had this address, before or after its connection opened.</summary>
    public bool IsAt(DatabaseAddress address) => address == _opened || address == _configured;

    /// <summary>Notes the address of the database, without connecting to it.</summary>
    /// <exception cref="InvalidOperationException">A relay cannot work with the database.</exception>
    public async Task InspectAsync()
    {
        await using var scope = new RelayScope(services);
        await using var otherScope = new RelayScope(services);
        var context = Open(scope);
        var other = Open(otherScope);
        OutboxTable.RequireIn(context);
        if (ProblemOf(context, other) is { } problem)
        {
            throw new InvalidOperationException($"The outbox of {Title} cannot work. {problem}");
        }

        _configured = DatabaseAddress.Of(context);
    }

    /// <summary>Runs statements on an open connection.</summary>
    public async Task UseAsync(Func<OutboxTable, Task> work, CancellationToken cancellationToken)
    {
        if (!IsInspected)
        {
            await InspectAsync();
        }

        await _connections.WaitAsync(cancellationToken);
        try
        {
            await using var scope = new RelayScope(services);
            var context = Open(scope);
            _configured = DatabaseAddress.Of(context);
            await context.Database.OpenConnectionAsync(cancellationToken);
            _opened = DatabaseAddress.Of(context);
            await work(new OutboxTable(context));
            await context.Database.CloseConnectionAsync();
        }
        finally
        {
            _connections.Release();
        }
    }

    /// <summary>Runs a query on an open connection.</summary>
    public async Task<List<T>> ReadAsync<T>(Func<OutboxTable, Task<List<T>>> read, CancellationToken cancellationToken)
    {
        List<T> result = [];
        await UseAsync(async table => result.AddRange(await read(table)), cancellationToken);
        return result;
    }

    private static string? ProblemOf(DbContext context, DbContext other)
    {
        const string Isolated = "so the relay would read jobs that are not committed";
        const string UseFile = "In tests with SQLite, use a temporary file.";
        if (!context.Database.IsRelational())
        {
            return $"{context.Database.ProviderName} is no relational provider. {UseFile}";
        }

        if (context.Database.GetDbConnection() == other.Database.GetDbConnection())
        {
            return $"Its contexts share one connection, {Isolated}. Give each scope its own context, with a connection string. {UseFile}";
        }

        if (context.Database.CurrentTransaction is not null)
        {
            return "A new context already has a transaction. Give AddToystoreOutbox a function that creates one without.";
        }

        return new OutboxTable(context).IsSqlite && IsPrivate(context.Database.GetDbConnection())
            ? $"Each connection has its own database in memory, so the relay would find no jobs. {UseFile}"
            : null;
    }

    private static bool IsPrivate(DbConnection sqlite)
    {
        var settings = new DbConnectionStringBuilder { ConnectionString = sqlite.ConnectionString };
        return Has("Mode", "Memory") ? !Has("Cache", "Shared") : sqlite.DataSource is "" or ":memory:";

        bool Has(string key, string value) =>
            settings.TryGetValue(key, out var found) && value.Equals($"{found}", StringComparison.OrdinalIgnoreCase);
    }

    private DbContext Open(RelayScope scope)
    {
        try
        {
            return scope.Open(source, name);
        }
        catch (Exception problem) // the application's constructors may throw anything
        {
            throw new InvalidOperationException(
                $"The relay cannot create {Title} outside a request. Register the context, or give AddToystoreOutbox the names of the "
                    + $"databases and a function that creates it. {problem.Message}",
                problem
            );
        }
    }
}
