using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;

namespace Toystore.EntityFrameworkCore;

/// <summary>A scope of services with one context of a relay, which is disposed exactly once.</summary>
/// <remarks>
/// A pool may lend a disposed context to a request at once, and a second disposal would take it from that request. So this notes the
/// services that it hands out, which the scope disposes, and itself disposes only a context that is not among them.
/// </remarks>
internal sealed class RelayScope(IServiceProvider root) : IKeyedServiceProvider, IAsyncDisposable
{
    private readonly AsyncServiceScope _scope = root.CreateAsyncScope();
    private readonly HashSet<object?> _services = new(ReferenceEqualityComparer.Instance);
    private DbContext? _owned;

    private IKeyedServiceProvider Keyed => (IKeyedServiceProvider)_scope.ServiceProvider;

    /// <summary>Returns the context of a database. It lasts as long as this scope.</summary>
    public DbContext Open(OutboxSource source, string name)
    {
        var context = source.Open(this, name);
        _owned = _services.Contains(context) ? null : context;
        return context;
    }

    /// <inheritdoc/>
    public object? GetService(Type serviceType) => Note(_scope.ServiceProvider.GetService(serviceType));

    /// <inheritdoc/>
    public object? GetKeyedService(Type serviceType, object? serviceKey) => Note(Keyed.GetKeyedService(serviceType, serviceKey));

    /// <inheritdoc/>
    public object GetRequiredKeyedService(Type serviceType, object? serviceKey) =>
        Note(Keyed.GetRequiredKeyedService(serviceType, serviceKey));

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        try
        {
            await (_owned?.DisposeAsync() ?? ValueTask.CompletedTask);
        }
        finally
        {
            await _scope.DisposeAsync();
        }
    }

    private T Note<T>(T service)
    {
        _services.Add(service);
        return service;
    }
}
