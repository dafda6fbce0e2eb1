using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Queues;

namespace Toystore.EntityFrameworkCore;

/// <summary>Finds the relay that will move the jobs of a context, so that no job is committed which nobody reads.</summary>
internal sealed class ContextRelay
{
    private const string OrExternal = "If the relay runs in another application, call UseExternalToystoreRelay() on the context's options.";

    private readonly DbContext _context;
    private readonly IServiceProvider? _services; // null for a context that was created by hand
    private readonly bool _isExternal;
    private IReadOnlyList<Outbox> _outboxes = [];
    private (Outbox Outbox, DatabaseRelay Relay)? _found;

    /// <summary>Reads the options of a context.</summary>
    public ContextRelay(DbContext context)
    {
        var options = context.GetService<IDbContextOptions>().FindExtension<CoreOptionsExtension>();
        var interceptors = options?.Interceptors?.OfType<OutboxInterceptor>().ToList() ?? [];
        _context = context;
        _services = options?.ApplicationServiceProvider;
        _isExternal = interceptors.Contains(OutboxInterceptor.WithExternalRelay);
        IsIntercepted = interceptors.Count > 0;
    }

    /// <summary>True if the context has an <see cref="OutboxInterceptor"/>, so that the commits of its transactions are seen.</summary>
    public bool IsIntercepted { get; }

    /// <summary>Returns a queue as the context's rows name it.</summary>
    public OutboxQueue NameOf(QueueCommands queue)
    {
        if (_outboxes.Count == 0)
        {
            var registered = _services?.GetServices<Outbox>().ToList() ?? [];
            _outboxes = registered.Count > 0 ? registered : StoreOutboxes.Of(queue.Store).All;
        }

        var store = _outboxes is [var outbox, ..] ? outbox.Services.Store : _services?.GetService<IToystore>();
        return new(queue.Name, queue.Identity.Database, store is not null && !queue.IsIn(store));
    }

    /// <summary>Throws unless a relay reads the table that the context writes now, and can reach a queue.</summary>
    public void Require(QueueCommands queue)
    {
        Require();
        if (_found?.Outbox.Services.Find(NameOf(queue)) is { } target && !target.IsIn(queue.Store))
        {
            throw new InvalidOperationException(
                $"The relay would enqueue this job in another store, where a queue {queue.Name} is registered. Use the registered queue, "
                    + "or choose its store with WorkerOptions.Store."
            );
        }
    }

    /// <summary>Throws unless a relay reads the table that the context writes now. This blocks if the database is new.</summary>
    public void Require()
    {
        if (_isExternal)
        {
            return;
        }

        var name = _context.GetType().Name;
        if (_outboxes.Count == 0)
        {
            var byHand = _services is null ? ", and start the host before a context that is created by hand adds jobs" : "";
            throw new InvalidOperationException(
                $"No relay would enqueue the jobs of {name}. Call services.AddToystoreOutbox<{name}>(){byHand}. {OrExternal}"
            );
        }

        if (!_context.Database.IsRelational())
        {
            throw new InvalidOperationException($"The outbox of {name} cannot work. {_context.Database.ProviderName} is not relational.");
        }

        var address = DatabaseAddress.Of(_context);
        List<Exception> problems = [];
        foreach (var outbox in _outboxes.TakeWhile(_ => !TryFind(address)))
        {
            Detached.Run(async () => problems.AddRange(await outbox.SearchAsync(address)));
        }

        if (!TryFind(address))
        {
            var connection = _context.Database.GetDbConnection();
            var cause = problems.FirstOrDefault();
            throw new InvalidOperationException(
                $"No relay reads the table {address} of {name} in the database {connection.Database} at {connection.DataSource}. "
                    + $"Name the databases in AddToystoreOutbox<{name}>(databases, open). {OrExternal} {cause?.Message}".TrimEnd(),
                cause
            );
        }
    }

    /// <summary>Returns an action that wakes the relay for some lanes, and that may be called after the context is disposed.</summary>
    public Action WakerOf(IEnumerable<long> lanes)
    {
        var distinct = lanes.Distinct().ToList();
        return _found is var (outbox, relay) ? () => distinct.ForEach(lane => outbox.Wake(relay, lane)) : static () => { };
    }

    private bool TryFind(DatabaseAddress address)
    {
        foreach (var outbox in _outboxes)
        {
            if (outbox.RelayAt(address) is { } relay)
            {
                _found = (outbox, relay);
                return true;
            }
        }

        return false;
    }
}
