using System.Collections.Immutable;
using Microsoft.Extensions.DependencyInjection;

namespace Toystore.EntityFrameworkCore;

/// <summary>
/// The outbox of one type of context in one application: the list of its databases, and their relays. Safe to use from any thread.
/// </summary>
internal sealed class Outbox : IDisposable
{
    private const int PollsAtOnce = 20;

    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan ListInterval = TimeSpan.FromMinutes(1);

    private readonly IServiceProvider _provider;
    private readonly OutboxSource _source;
    private readonly CancellationTokenSource _stopping = new();
    private readonly SemaphoreSlim _listing = new(1); // guards changes to the relays, so that an older list cannot replace a newer one
    private volatile ImmutableList<DatabaseRelay> _relays = [];
    private volatile bool _isRunning;

    /// <summary>Creates the outbox.</summary>
    /// <exception cref="InvalidOperationException">The application has no store.</exception>
    public Outbox(IServiceProvider provider, OutboxSource source, RelayServices services)
    {
        _provider = provider;
        _source = source;
        Services = services;
        if (!services.Stores.Any())
        {
            throw new InvalidOperationException(
                $"The outbox of {source.Context.Name} has no store. Call AddToystoreClient or AddToystore."
            );
        }

        foreach (var store in services.Stores)
        {
            StoreOutboxes.Of(store).Add(this);
        }
    }

    /// <summary>The application's queues, log and meter.</summary>
    public RelayServices Services { get; }

    /// <summary>Throws if a relay cannot work with the application's only database. Named ones are inspected at their first use.</summary>
    public async Task InspectAsync()
    {
        if (_source.Names is null)
        {
            await ListAsync();
            await _relays[0].Database.InspectAsync();
        }
    }

    /// <summary>Returns the relay that is known to read the table at an address; null if there is none.</summary>
    public DatabaseRelay? RelayAt(DatabaseAddress address) => _relays.Find(relay => relay.Database.IsAt(address));

    /// <summary>Looks for a database that is new or has moved. Returns the problems that it has met with any of them.</summary>
    public async Task<List<Exception>> SearchAsync(DatabaseAddress address)
    {
        List<Exception> problems = [];
        await TryAsync(ListAsync);
        var databases = _relays.Select(static relay => relay.Database).OrderBy(static database => database.IsInspected).ToList();
        foreach (var database in databases)
        {
            await TryAsync(database.InspectAsync);
        }

        foreach (var database in databases.Where(static database => database is { IsInspected: true, WasOpened: false }))
        {
            await TryAsync(() => database.UseAsync(static _ => Task.CompletedTask, _stopping.Token));
        }

        return problems;

        async Task TryAsync(Func<Task> step)
        {
            try
            {
                await (RelayAt(address) is null ? step() : Task.CompletedTask);
            }
            catch (Exception problem) // the application's functions may throw anything
            {
                problems.Add(problem);
            }
        }
    }

    /// <summary>Starts to move the rows of a lane, unless the application has yet to start.</summary>
    public void Wake(DatabaseRelay relay, long lane)
    {
        if (_isRunning)
        {
            relay.Wake(lane);
        }
    }

    /// <summary>Polls the databases in turn, until it is cancelled.</summary>
    public async Task RunAsync(CancellationToken stopping)
    {
        using var registration = stopping.Register(_stopping.Cancel);
        _isRunning = true;
        var listing = KeepListingAsync(stopping);
        try
        {
            for (var next = 0; ; )
            {
                var relays = _relays;
                for (var polls = 0; polls < Math.Min(PollsAtOnce, relays.Count); polls++)
                {
                    next = (next + 1) % relays.Count;
                    relays[next].Poll();
                }

                await Task.Delay(PollInterval, Services.Pace, stopping);
            }
        }
        finally
        {
            _isRunning = false;
            await Task.WhenAll([listing, .. _relays.Select(static relay => relay.WaitUntilIdleAsync())]);
        }
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        _stopping.Cancel();
        foreach (var store in Services.Stores)
        {
            StoreOutboxes.Of(store).Remove(this);
        }
    }

    private async Task KeepListingAsync(CancellationToken stopping)
    {
        var hasFailed = false;
        while (true)
        {
            try
            {
                await ListAsync();
                hasFailed = false;
            }
            catch (Exception problem) when (!stopping.IsCancellationRequested)
            {
                if (!hasFailed)
                {
                    Services.Logger.CannotList(_source.Context.Name, problem);
                }

                hasFailed = true;
            }

            await Task.Delay(hasFailed ? PollInterval : ListInterval, Services.Pace, stopping);
        }
    }

    private async Task ListAsync()
    {
        await _listing.WaitAsync(_stopping.Token);
        try
        {
            await using var scope = _provider.CreateAsyncScope();
            var names = _source.Names is null ? [""] : _source.Names(scope.ServiceProvider).ToList();
            var known = _relays.ToDictionary(static relay => relay.Database.Name);
            _relays = [.. names.Distinct().Select(name => known.GetValueOrDefault(name) ?? NewRelay(name))];
        }
        finally
        {
            _listing.Release();
        }
    }

    private DatabaseRelay NewRelay(string name) => new(new OutboxDatabase(_provider, _source, name), Services, _stopping.Token);
}
