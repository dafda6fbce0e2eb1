using System.Net;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Toystore.Client;

/// <summary>
/// Finds the members of the cluster and the owners of its slots, in the background: with the first call, and then again while there are
/// calls. It asks the listed nodes for as long as one of them is a member, so the client follows their names to another cluster, as a
/// restarted application would. A stale ring does no harm, since any node serves any request.
/// </summary>
/// <param name="router">The router, whose nodes are kept up to date.</param>
/// <param name="interval">The time between two refreshes, unless there is trouble.</param>
internal sealed class Discovery(CallRouter router, TimeSpan interval)
{
    private static readonly TimeSpan IntervalInTrouble = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new(); // guards the two fields below
    private readonly HashSet<Address> _verified = [];
    private Address[] _wanted = [];
    private long _refreshedAt = long.MinValue / 2; // in ticks
    private volatile bool _hasTrouble;
    private volatile bool _isRefreshing;

    private ClientContext Context => router.Context;

    /// <summary>Begins a refresh, if one is due.</summary>
    public void RefreshIfDue()
    {
        var age = Context.Now - TimeSpan.FromTicks(Volatile.Read(ref _refreshedAt));
        var isDue = age >= interval || (_hasTrouble && age >= IntervalInTrouble);
        if (isDue && !_isRefreshing && !Interlocked.Exchange(ref _isRefreshing, true))
        {
            Context.RunInBackground(RefreshAsync);
        }
    }

    /// <summary>Brings the next refresh forward.</summary>
    public void NoteTrouble()
    {
        _hasTrouble = true;
        RefreshIfDue();
    }

    private static T? Read<T>(Sent sent, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return sent is Sent.Answered({ Status: HttpStatusCode.OK } answer) ? JsonSerializer.Deserialize(answer.Body, type) : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    private async Task RefreshAsync()
    {
        try
        {
            _hasTrouble = false;
            var sent = await AskAsync("/v1/cluster/ring", node: null);
            if (Read(sent, Wire.Default.RingStatus) is { Members: not null, Ranges: not null } ring && sent is Sent.Answered(var answer))
            {
                await UseAsync(ring, answer.Node);
            }
        }
        finally
        {
            Volatile.Write(ref _refreshedAt, Context.Now.Ticks);
            _isRefreshing = false;
        }
    }

    private async Task UseAsync(RingStatus ring, Uri source)
    {
        if (router.Nodes.All.Find(node => node.Address == source) is not { } node)
        {
            return;
        }

        if (ring.Ranges.Count == 0)
        {
            node.Monitor.Check(); // it is starting, or has left
            _hasTrouble = true;
            return;
        }

        if (await StatusOfAsync(node) is not { } status)
        {
            return;
        }

        if (ring.Members.Count > 0 && ring.Members.All(member => member.Id != status.Asked))
        {
            node.Monitor.Leave("it is no longer a member of its cluster"); // and its ring is not kept up to date
            return;
        }

        router.Nodes.UseLocal(status.LocalPrefixes ?? []);
        Address[] wanted = [.. ring.Members.Select(member => AddressOf(status.Cluster, member, source.Scheme)).OfType<Address>()];
        List<Address> unverified;
        lock (_lock)
        {
            _wanted = wanted;
            _verified.IntersectWith(wanted);
            unverified = [.. wanted.Where(address => !_verified.Contains(address))];
        }

        // The former members are kept until their successors are known, in case these are all that the client has left.
        if (!unverified.Exists(address => IsUp(ring, address)))
        {
            Publish(ring);
        }

        // A member that is down for this node may be on the other side of a partition, and serve what this node cannot.
        await Task.WhenAll(unverified.Select(address => VerifyAsync(address, ring)));
    }

    private static bool IsUp(RingStatus ring, Address address) => ring.Members.Any(member => member.Id == address.Id && member.Up);

    private static Address? AddressOf(string cluster, RingMember member, string scheme) =>
        member.Http is not null && Uri.TryCreate($"{scheme}://{member.Http}", UriKind.Absolute, out var url)
            ? new Address(cluster, member.Id, url)
            : null;

    // Members may know each other by addresses that cannot be reached from here, or at which another server answers, for example through a
    // tunnel.
    private async Task VerifyAsync(Address address, RingStatus ring)
    {
        using var node = new NodeLink(address.Url, Context, events: null);
        if (await StatusOfAsync(node) is { } status && status.Asked == address.Id && status.Cluster == address.Cluster)
        {
            lock (_lock)
            {
                _verified.Add(address);
            }
        }
        else if (!IsUp(ring, address))
        {
            return;
        }

        Publish(ring);
    }

    private void Publish(RingStatus ring)
    {
        lock (_lock)
        {
            var usable = _wanted.Where(_verified.Contains).DistinctBy(static address => address.Id);
            router.Nodes.Use(ring, usable.ToDictionary(static address => address.Id, static address => address.Url));
        }
    }

    private async Task<ClusterStatus?> StatusOfAsync(NodeLink node) =>
        Read(await AskAsync("/v1/cluster/status", node), Wire.Default.ClusterStatus);

    private ValueTask<Sent> AskAsync(string target, NodeLink? node)
    {
        var call = new Call(CallKind.Read, Context.Options.Timeout)
        {
            Request = address => Requests.To(address, HttpMethod.Get, target),
            OnlyAt = node,
            FailsFast = true,
        };
        return new PendingCall(router, call).RunAsync(CancellationToken.None);
    }

    private sealed record Address(string Cluster, string Id, Uri Url);
}
