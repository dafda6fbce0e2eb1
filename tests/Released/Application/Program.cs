// An application with a node in it, and no HTTP. It prints what its earlier runs have stored, and adds to it.
// Arguments: the data directory, the node's address, and the name of this run.
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Toystore;
using Toystore.Node;

var isFirstRun = !Directory.Exists(args[0]);
var builder = Host.CreateApplicationBuilder();
builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
builder.Services.AddToystore(options =>
{
    options.ClusterId = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e12";
    options.NodeId = "n1";
    options.DataDirectory = args[0];
    options.Members.Add(new MemberOptions { Id = "n1", Peer = args[1] });
    options.Policies.Add(new PolicyOptions { Prefix = "count:", Policy = "lww" });
    options.Timeout = TimeSpan.FromSeconds(30);
});
using var host = builder.Build();
await host.StartAsync();

// On a slow machine the first release refuses calls that come too early. Later runs do not wait.
while (isFirstRun && host.Services.GetRequiredService<INodeHealth>().Problem is not null)
{
    await Task.Delay(50);
}

var store = host.Services.GetRequiredService<IToystore>();
var earlier = await store.GetAsync("runs");
Console.WriteLine(
    earlier switch
    {
        ReadOutcome.Found found => $"earlier runs: {string.Join(", ", found.Values.Select(Text).Order())}",
        ReadOutcome.NotFound => "no earlier runs",
        _ => throw new InvalidOperationException($"The first call failed: {earlier}"),
    }
);
Require(await store.PutAsync("runs", new Value(Encoding.UTF8.GetBytes(args[2]))));
var count = Require(await store.UpdateAsync("count:runs", new Update.Add(1))).Update;
Console.WriteLine(count is { Value: { } number } ? $"run {Text(number)}" : "no count");
await host.StopAsync();

static string Text(Value value) => Encoding.UTF8.GetString(value.Bytes.Span);

static WriteOutcome.Done Require(WriteOutcome outcome) =>
    outcome as WriteOutcome.Done ?? throw new InvalidOperationException($"A write failed: {outcome}");
