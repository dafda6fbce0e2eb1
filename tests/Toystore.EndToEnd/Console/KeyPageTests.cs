using System.Text;
using Microsoft.Playwright;
using Toystore.Client;
using Toystore.EndToEnd.Processes;
using Toystore.EndToEnd.Redis;

namespace Toystore.EndToEnd.Console;

/// <summary>The fixture of the tests of the pages about keys: a node, a browser, and other clients that write behind its back.</summary>
public abstract class KeyPageTests : RealProcessTests
{
    private RealNode _node = null!;

    internal Browser.Visit Visit { get; private set; } = null!;

    internal RawRedis Redis { get; private set; } = null!;

    protected ToystoreHttpClient Client { get; private set; } = null!;

    protected IPage Page => Visit.Page;

    protected static float Limit => (float)Browser.Limit.TotalMilliseconds;

    protected async Task StartAsync()
    {
        _node = (await StartClusterAsync(new ClusterShape(1) { Durability = "os", IsStandalone = true }))[1];
        Redis = await RawRedis.ConnectAsync(_node.RedisPort, Cancel);
        Client = _node.Connect();
        KeepLongest(new Connections(Redis, Client));
        Visit = await KeepLongest(await Browser.StartAsync()).OpenAsync(_node, "docs");
    }

    protected async Task OpenAsync(string key)
    {
        await Visit.GoToAsync($"keys?key={Uri.EscapeDataString(key)}");
        await Visit.SeesAsync("What each owner holds");
    }

    protected ILocator Box(string label) => Page.GetByLabel(label, new() { Exact = true });

    protected ILocator Link(string name) => Page.GetByRole(AriaRole.Link, new() { Name = name, Exact = true });

    protected Task HoldsAsync(string label, string text) => Assertions.Expect(Box(label)).ToHaveValueAsync(text, new() { Timeout = Limit });

    protected async Task EnterAsync(string label, string text)
    {
        await Box(label).FillAsync(text);
        await Box(label).PressAsync("Enter");
    }

    protected async Task ConfirmAsync(string verb)
    {
        var dialog = Page.GetByRole(AriaRole.Dialog);
        await Assertions.Expect(dialog.Locator("[data-dismiss]")).ToBeFocusedAsync(new() { Timeout = Limit }); // or it takes the key
        await dialog.GetByRole(AriaRole.Button, new() { Name = verb, Exact = true }).PressAsync("Enter");
        await Assertions.Expect(dialog).ToHaveCountAsync(0, new() { Timeout = Limit });
    }

    /// <summary>Writes a value without a context, so that it becomes a sibling of any other.</summary>
    protected async Task PutAsync(string key, string text, DateTimeOffset? expiresAt = null) =>
        Expect.Done(await Client.PutAsync(key, new Value(Encoding.UTF8.GetBytes(text), null, expiresAt), cancellationToken: Cancel));

    /// <summary>Returns the one value of a key, and fails if it has siblings.</summary>
    protected async Task<string> StoredAsync(string key)
    {
        var found = Assert.IsType<ReadOutcome.Found>(await Client.GetAsync(key, cancellationToken: Cancel));
        return Encoding.UTF8.GetString(Assert.Single(found.Values).Bytes.Span);
    }

    protected long Number(params IReadOnlyList<string> command) =>
        long.Parse(Redis.Ask(command).Split(':')[^1], System.Globalization.CultureInfo.InvariantCulture);

    private sealed class Connections(params IDisposable[] connections) : IAsyncDisposable
    {
        public ValueTask DisposeAsync()
        {
            Array.ForEach(connections, static connection => connection.Dispose());
            return ValueTask.CompletedTask;
        }
    }
}
