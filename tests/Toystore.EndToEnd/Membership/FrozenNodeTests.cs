using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Membership;

/// <summary>
/// A process that stood still finds in its sockets what others have asked meanwhile. Nobody waits for that any more, and what has been
/// written since stays.
/// </summary>
[ManyProcessors]
public sealed class FrozenNodeTests : RealProcessTests
{
    private const int Keys = 60;

    private static readonly WriteOptions LastWrite = new() { Policy = ConflictPolicy.LastWriteWins, Timeout = TimeSpan.FromSeconds(1) };

    [Fact]
    public async Task Requests_queued_at_a_frozen_node_do_not_overwrite_later_writes()
    {
        var cluster = await StartClusterAsync(new ClusterShape(5));
        var frozen = cluster[3];
        var other = cluster[1];
        var third = cluster[2];
        using var clients = new Clients(frozen.Connect(), other.Connect(), third.Connect());
        for (var i = 0; i < Keys; i++)
        {
            Expect.Done(
                await clients.Third.PutAsync(Name(i), Text("first"), LastWrite with { Timeout = TimeSpan.FromSeconds(60) }, Cancel)
            );
        }

        await clients.Frozen.GetAsync(Name(0), null, Cancel); // it has a connection

        frozen.Process.Pause();
        var unheard = new List<Task>();
        for (var i = 0; i < Keys; i++)
        {
            // Half of them go to the frozen node itself, half by way of another one, which hands some on to it.
            unheard.Add(GiveUpAsync(i % 2 == 0 ? clients.Frozen : clients.Other, Name(i)));
        }

        await Task.WhenAll(unheard);
        for (var i = 0; i < Keys; i++)
        {
            Expect.Done(
                await clients.Third.PutAsync(Name(i), Text("newer"), LastWrite with { Timeout = TimeSpan.FromSeconds(60) }, Cancel)
            );
        }

        await Task.Delay(TimeSpan.FromSeconds(2), Cancel); // longer than a request waits by default
        frozen.Process.Continue();
        await frozen.ReadyAsync(Cancel);
        await Task.Delay(TimeSpan.FromSeconds(1), Cancel);
        for (var i = 0; i < Keys; i++)
        {
            var read = Assert.IsType<ReadOutcome.Found>(
                await clients.Third.GetAsync(Name(i), new ReadOptions { Timeout = TimeSpan.FromSeconds(60) }, Cancel)
            );
            Assert.Equal("newer", System.Text.Encoding.UTF8.GetString(read.Values[^1].Bytes.Span));
        }

        Expect.Done(await clients.Frozen.PutAsync(Name(0), Text("last"), LastWrite with { Timeout = TimeSpan.FromSeconds(60) }, Cancel));
    }

    private static async Task GiveUpAsync(Toystore.Client.ToystoreHttpClient client, Key key)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        timeout.CancelAfter(TimeSpan.FromSeconds(1.5));
        try
        {
            await client.PutAsync(key, Text("older"), LastWrite, timeout.Token);
        }
        catch (OperationCanceledException) when (!Cancel.IsCancellationRequested)
        {
            // Its client does not know either.
        }
    }

    private static Key Name(int i) => $"frozen/{i}";

    private static Value Text(string text) => new(System.Text.Encoding.UTF8.GetBytes(text));

    private sealed record Clients(
        Toystore.Client.ToystoreHttpClient Frozen,
        Toystore.Client.ToystoreHttpClient Other,
        Toystore.Client.ToystoreHttpClient Third
    ) : IDisposable
    {
        public void Dispose()
        {
            Frozen.Dispose();
            Other.Dispose();
            Third.Dispose();
        }
    }
}
