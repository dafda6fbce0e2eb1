using Microsoft.EntityFrameworkCore;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Queues;

namespace Toystore.EntityFrameworkCore;

/// <summary>The hosted service that runs the <see cref="Outbox"/> of a type of context, once the application has started.</summary>
internal sealed class OutboxRelay<TContext>(IServiceProvider services) : QueueService(services)
    where TContext : DbContext
{
    private readonly Outbox _outbox = services.GetRequiredKeyedService<Outbox>(typeof(TContext));

    /// <inheritdoc/>
    protected override void Inspect() => Detached.Run(_outbox.InspectAsync);

    /// <inheritdoc/>
    protected override async Task RunAsync(CancellationToken stopping)
    {
        var time = IHasClock.Of(_outbox.Services.Stores.First());
        await Start.WaitAsync(static logger => logger.RelayWaitsForStart(typeof(TContext).Name), time, stopping);
        await Detached.RunAsync(() => _outbox.RunAsync(stopping));
    }
}
