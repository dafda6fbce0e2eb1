using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;
using Toystore.Node;

namespace Toystore.Tests.Node;

/// <summary>A real node in this process, which listens on loopback, and can be started again with the same options.</summary>
internal sealed class LocalNode(ToystoreOptions options) : IAsyncDisposable
{
    public const string Cluster = "5f0c0b1e-6d0a-4c57-9d43-2d8b2a3c9e10";

    private ToystoreNode? _node;

    public static string Key { get; } = Convert.ToBase64String(new byte[32]);

    public ToystoreOptions Options => options;

    public ToystoreNode Node => _node!;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    public static string FreeAddress() => $"127.0.0.1:{FreePorts.Take(1)[0]}";

    /// <summary>Returns the node with this number, whose members n1, n2 and so on are at these addresses.</summary>
    public static LocalNode Of(int number, params string[] peers) =>
        new(
            new ToystoreOptions
            {
                ClusterId = Cluster,
                NodeId = $"n{number}",
                Store = StoreKind.Memory,
                Timeout = TimeSpan.FromSeconds(30),
                Members = [.. peers.Select(static (peer, index) => new MemberOptions { Id = $"n{index + 1}", Peer = peer })],
            }
        );

    public static Task UntilAsync(Func<bool> holds) => UntilAsync(() => Task.FromResult(holds()));

    public static async Task UntilAsync(Func<Task<bool>> holds)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        timeout.CancelAfter(TimeSpan.FromMinutes(1));
        while (!await holds())
        {
            await Task.Delay(10, timeout.Token);
        }
    }

    public async Task StartAsync()
    {
        await DisposeAsync();
        _node = new ToystoreNode(new OptionsWrapper<ToystoreOptions>(options), TimeProvider.System, NullLoggerFactory.Instance);
        await _node.StartAsync(Cancel);
    }

    public Task UntilWritableAsync() => UntilAsync(() => Node is { WriteProblem: null, RefusesWrites: false });

    public Task UntilProblemAsync(string text) => UntilAsync(() => Node.Problem?.Contains(text, StringComparison.Ordinal) == true);

    public ValueTask DisposeAsync() => _node?.DisposeAsync() ?? default;
}
