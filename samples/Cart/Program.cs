using Toystore;

var builder = WebApplication.CreateBuilder(args);
builder.Services.AddToystore();
var app = builder.Build();

app.MapGet("/carts/{user}", (string user, IToystore store) => store.GetAsync<Cart>($"carts/{user}", Merge));
app.MapPost("/carts/{user}/{item}", (string user, string item, IToystore store) =>
    store.UpdateAsync<Cart>($"carts/{user}", cart => new Cart([.. cart?.Items ?? [], item]), Merge));
app.Run();

static Cart Merge(Cart one, Cart other) => new([.. one.Items.Union(other.Items)]);

sealed record Cart(string[] Items);
