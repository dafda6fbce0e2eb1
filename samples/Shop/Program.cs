// A shop in three instances that share visits, prices and keys, with no other server to run: each hosts a node of the store.
//
//   dotnet run --project samples/Shop -- 1      (then 2 and 3, in terminals of their own)
//   curl -c jar -b jar http://127.0.0.1:5001    (then 5002 and 5003: the visit goes on there)
//   curl -X PUT http://127.0.0.1:5001/prices/tea/3
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Caching.Hybrid;
using Toystore.Node;

if (args is not [var which, ..] || !int.TryParse(which, out var instance) || instance is < 1 or > 3)
{
    Console.Error.WriteLine(
        "Say which instance this is: 1, 2 or 3. After it, --port N takes ports from N + 1 on instead of 5001, and --data DIR another directory."
    );
    return 2;
}

var builder = WebApplication.CreateBuilder(args[1..]);
var port = builder.Configuration.GetValue("port", 5000);
builder.WebHost.UseUrls($"http://127.0.0.1:{port + instance}");

builder.Services.AddToystore(options =>
{
    options.ClusterId = "1b0e4e0c-9c1f-4a55-8f0e-5a0d3b1c7f21";
    options.NodeId = $"n{instance}";
    options.DataDirectory = Path.Combine(builder.Configuration["data"] ?? ".data/shop", options.NodeId);
    for (var i = 1; i <= 3; i++)
    {
        options.Members.Add(new MemberOptions { Id = $"n{i}", Peer = $"127.0.0.1:{port + 10 + i}" });
    }
});
builder.Services.AddToystoreHybridCache();
builder.Services.AddSession(); // kept in the distributed cache, which is the cluster
builder.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToToystore(); // so that each instance can read the others' cookies

var app = builder.Build();
app.UseSession();

app.MapGet("/", async (HttpContext context, HybridCache cache, CancellationToken cancellation) =>
{
    await context.Session.LoadAsync(cancellation);
    var visits = (context.Session.GetInt32("visits") ?? 0) + 1;
    context.Session.SetInt32("visits", visits);
    await context.Session.CommitAsync(cancellation);
    return $"visit {visits}, tea costs {await PriceAsync(cache, "tea", cancellation)}, says instance {instance}\n";
});
app.MapGet("/prices/{product}", (string product, HybridCache cache, CancellationToken cancellation) =>
    PriceAsync(cache, product, cancellation)
);
app.MapPut("/prices/{product}/{price:int}", (string product, int price, HybridCache cache, CancellationToken cancellation) =>
    cache.SetAsync($"price:{product}", price, tags: ["prices"], cancellationToken: cancellation)
);
app.MapDelete("/prices", (HybridCache cache, CancellationToken cancellation) => cache.RemoveByTagAsync("prices", cancellation));
app.Run();
return 0;

// Asked for again and again, this is answered from the instance's own memory, until another instance changes it.
static ValueTask<int> PriceAsync(HybridCache cache, string product, CancellationToken cancellation) =>
    cache.GetOrCreateAsync(
        $"price:{product}",
        product,
        static (name, _) => ValueTask.FromResult(name.Length),
        tags: ["prices"],
        cancellationToken: cancellation
    );
