// A rate-limited endpoint stores an order and enqueues its job in one transaction, and a worker ships it. Run it beside ./run:
//   dotnet run --project samples/Orders -- --ConnectionStrings:store 127.0.0.1:8101,127.0.0.1:8102
//   curl -X POST 'localhost:5000/orders/1?item=tea'
//   curl localhost:5000/orders/1
using Toystore;
using Toystore.Queues;
using Toystore.RateLimiting;

var builder = WebApplication.CreateBuilder(args);
builder.AddToystoreClient("store");
builder.Services.AddToystoreWorker<ShipOrder, Shipper>("shipping", options => options.Concurrency = 4);
builder.Services.AddToystoreRateLimiter("orders", RateLimit.TokenBucket(10, 1, TimeSpan.FromMinutes(1)));

var app = builder.Build();
var store = app.Services.GetRequiredService<IToystore>();
var shipping = store.GetWorkQueue<ShipOrder>("shipping");

app.UseRateLimiter();
app.MapPost("/orders/{id}", PlaceAsync).RequireRateLimiting("orders");
app.MapGet("/orders/{id}", async (string id) =>
    await store.GetAsync<Order>($"order:{id}") is { } order ? Results.Ok(order) : Results.NotFound()
);
app.MapGet("/shipping", () => shipping.GetCountsAsync());
app.Run();

// A client that gets no answer can repeat its request: the order and its job are created once, or not at all.
async Task<IResult> PlaceAsync(string id, string item)
{
    var result = await store
        .CreateTransaction()
        .IfAbsent($"order:{id}")
        .Set($"order:{id}", new Order(item, "placed"))
        .Enqueue(shipping, new ShipOrder(id))
        .CommitAsync();
    return result.IsCommitted ? Results.Accepted($"/orders/{Uri.EscapeDataString(id)}") : Results.Conflict($"Order {id} already exists.");
}

internal sealed record Order(string Item, string Status);

internal sealed record ShipOrder(string OrderId);

// A job runs again if its worker dies, so a handler must be safe to repeat.
internal sealed class Shipper(IToystore store) : IJobHandler<ShipOrder>
{
    public async Task HandleAsync(Job<ShipOrder> job, CancellationToken cancellationToken) =>
        await store.UpdateAsync<Order>(
            $"order:{job.Value.OrderId}",
            order => order is null ? throw new DeadLetterException("The order was deleted.") : order with { Status = "shipped" },
            cancellationToken: cancellationToken
        );
}
