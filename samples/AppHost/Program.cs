// Three nodes and samples/Game, with Aspire's dashboard. After ./pack --install: dotnet run --project samples/AppHost
using Microsoft.Extensions.Configuration;

var builder = DistributedApplication.CreateBuilder(args);
var store = builder.AddToystore("store", nodes: 3).WithDataDirectory(builder.Configuration["Data"]);
builder
    .AddDotnetProject("game", "../Game/Game.csproj")
    .WithHttpEndpoint(builder.Configuration.GetValue("Port", 5100))
    .WithReference(store)
    .WaitFor(store);
builder.Build().Run();
