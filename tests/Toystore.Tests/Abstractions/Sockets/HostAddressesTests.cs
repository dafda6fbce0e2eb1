using System.Net;
using System.Net.Sockets;
using Toystore.Sockets;

namespace Toystore.Tests.Abstractions.Sockets;

public sealed class HostAddressesTests
{
    private static readonly IPAddress[] Old = [IPAddress.Parse("127.0.0.2")];
    private static readonly IPAddress[] New = [IPAddress.Parse("127.0.0.3")];

    private readonly FakeTimeProvider _time = new();
    private readonly List<TaskCompletionSource<IPAddress[]>> _lookups = [];
    private readonly HostAddresses _hosts;

    public HostAddressesTests() => _hosts = new HostAddresses(_time, LookUpAsync, static work => _ = work());

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_slow_lookup_outlives_its_caller_and_serves_the_next_one_at_once()
    {
        using var impatient = new CancellationTokenSource();
        var first = _hosts.ResolveAsync("n1", impatient.Token);
        await impatient.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => first);
        Assert.True(_hosts.IsAwaited("n1"));

        _time.Advance(TimeSpan.FromSeconds(5));
        await EndLookupAsync(static lookup => lookup.SetResult(Old));
        Assert.False(_hosts.IsAwaited("n1"));
        Assert.Equal(Old, await _hosts.ResolveAsync("n1", Cancel));
        Assert.Equal(Old, await _hosts.ResolveAsync("n1", Cancel));
        Assert.Equal(2, _lookups.Count);
    }

    [Fact]
    public async Task A_quick_answer_replaces_the_last_addresses_for_the_same_connection()
    {
        await EndLookupAsync(static lookup => lookup.SetResult(Old));
        var resolving = _hosts.ResolveAsync("n1", Cancel);
        await EndLookupAsync(static lookup => lookup.SetResult(New));
        Assert.Equal(New, await resolving);
    }

    [Fact]
    public async Task A_name_server_that_falls_silent_or_fails_leaves_the_last_addresses_in_use()
    {
        await EndLookupAsync(static lookup => lookup.SetResult(Old));
        var resolving = _hosts.ResolveAsync("n1", Cancel);
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(Old, await resolving);

        await EndLookupAsync(static lookup => lookup.SetException(new SocketException((int)SocketError.TryAgain)));
        Assert.Equal(Old, await _hosts.ResolveAsync("n1", Cancel));
    }

    [Fact]
    public async Task A_name_that_has_been_removed_gets_no_connection()
    {
        await EndLookupAsync(static lookup => lookup.SetResult(Old));
        var resolving = _hosts.ResolveAsync("n1", Cancel);
        await EndLookupAsync(static lookup => lookup.SetException(new SocketException((int)SocketError.HostNotFound)));
        Assert.Equal(SocketError.HostNotFound, (await Assert.ThrowsAsync<SocketException>(() => resolving)).SocketErrorCode);
    }

    [Fact]
    public async Task An_IP_address_is_not_looked_up()
    {
        Assert.Equal(Old, await _hosts.ResolveAsync("127.0.0.2", Cancel));
        Assert.Empty(_lookups);
    }

    private async Task EndLookupAsync(Action<TaskCompletionSource<IPAddress[]>> end)
    {
        var refresh = _hosts.RefreshAsync("n1");
        end(_lookups[^1]);
        await refresh;
    }

    private Task<IPAddress[]> LookUpAsync(string host, CancellationToken cancellationToken)
    {
        _lookups.Add(new TaskCompletionSource<IPAddress[]>());
        return _lookups[^1].Task;
    }
}
