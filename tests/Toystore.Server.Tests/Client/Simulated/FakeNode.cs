using System.Net;
using System.Text;
using System.Text.Json;
using Toystore.Calls;
using Toystore.Client;

namespace Toystore.Tests.Client.Simulated;

public enum NodePhase
{
    Up,
    Starting,
    Draining,

    /// <summary>Has left the cluster, and still runs.</summary>
    Retired,

    /// <summary>Accepts connections, and answers nothing until it goes on.</summary>
    Hung,

    /// <summary>Refuses connections.</summary>
    Down,

    /// <summary>Its machine is gone, so connections get no answer.</summary>
    Vanished,
}

/// <summary>A node as clients see it: its routes, and its answers in each phase of its life.</summary>
internal sealed class FakeNode(FakeCluster cluster, string id, string host)
{
    private TimeSpan _phaseBegan;

    public string Id => id;

    public string Host { get; set; } = host;

    public NodePhase Phase
    {
        get;
        set
        {
            field = value;
            _phaseBegan = cluster.Now;
        }
    }

    public bool Serves => Phase is NodePhase.Up or NodePhase.Draining;

    /// <summary>The ring that a node was left with when it retired.</summary>
    public RingStatus? LastRing { get; set; }

    public async Task<HttpResponseMessage> AnswerAsync(HttpMethod method, string target, byte[] body, CallTry? numbered)
    {
        var response = await RouteAsync(method, target.Split('?')[0], body, numbered);
        response.Headers.TryAddWithoutValidation(CallTry.Header, numbered?.Mark);
        response.Headers.ConnectionClose = Phase == NodePhase.Draining ? true : null;
        return response;
    }

    public async Task<SharedReply> AnswerAsync(SharedCall call) =>
        call is SharedCall.Read && cluster.SendsReadsAlone ? new SharedReply.SendAlone()
        : await RunAsync(KeyOf(call), call.Try) is { } refusal
            ? new SharedReply.Failed(refusal.Status, [(CallTry.Header, call.Try?.Mark ?? "")], refusal.Body)
        : new SharedReply.Succeeded(
            call switch
            {
                SharedCall.Read => new ReadOutcome.NotFound(new ContextToken("c")) { MayBeStale = IsStale(KeyOf(call)) },
                SharedCall.Write => new WriteOutcome.Done(new ContextToken("c"), 2, WriteDurability.Fsync),
                _ => new CommandOutcome.Number(1),
            }
        );

    public static string KeyOf(SharedCall call) =>
        call switch
        {
            SharedCall.Read read => $"{read.Key}",
            SharedCall.Write write => $"{write.Key}",
            SharedCall.Commands(var request) => Encoding.UTF8.GetString(request.Commands[0].Arguments[0].Span),
            _ => $"{((SharedCall.OnKey)call).Command.Key}",
        };

    /// <summary>Returns the name of the call that a request is for; null for a probe, or a question about the cluster.</summary>
    public static string? KeyOf(string target, byte[] body) =>
        target.Split('?')[0].Split('/') switch
        {
            [_, "v1", "keys" or "channels", var name] => name,
            [_, "v1", "commands"] when body.Length > 0 => KeyOf(JsonElement.Parse(body)),
            _ => null,
        };

    public static HttpResponseMessage Respond(int status, string type, byte[] body) =>
        new((HttpStatusCode)status) { Content = new ByteArrayContent(body) { Headers = { ContentType = new(type) } } };

    private static string? KeyOf(JsonElement command) =>
        (command.TryGetProperty("key", out var key) ? key : command.GetProperty("arguments")[0]).GetString();

    private async Task<HttpResponseMessage> RouteAsync(HttpMethod method, string target, byte[] body, CallTry? numbered)
    {
        switch (target)
        {
            case "/health/live":
                return Respond(200, "text/plain", "live"u8.ToArray());
            case "/health/writable":
                return Respond(Serves ? 200 : 503, "text/plain", Encoding.UTF8.GetBytes($"{Phase}"));
            case "/v1/cluster/ring":
                var ring = Phase == NodePhase.Starting ? new RingStatus("1", 16384, []) : LastRing ?? cluster.Ring(this);
                return Respond(200, "application/json", JsonSerializer.SerializeToUtf8Bytes(ring, Wire.Default.RingStatus));
            case "/v1/cluster/status":
                var status = new ClusterStatus("cluster", "1", Id, true, "", 3, 3, 2, 2, []);
                return Respond(200, "application/json", JsonSerializer.SerializeToUtf8Bytes(status, Wire.Default.ClusterStatus));
        }

        var isOnKey = target.StartsWith("/v1/keys/", StringComparison.Ordinal);
        if (await RunAsync(KeyOf(target, body)!, numbered) is { } refusal)
        {
            return Respond(refusal.Status, "application/problem+json", refusal.Body);
        }

        var response = isOnKey
            ? Respond(method == HttpMethod.Get ? 404 : 204, "text/plain", [])
            : Respond(200, "application/json", CommandJson.Of(new CommandOutcome.Number(1)).ToArray());
        response.Headers.Add("Toystore-Context", "c");
        if (IsStale(KeyOf(target, body)!))
        {
            response.Headers.Add("Toystore-Stale", "true");
        }

        return response;
    }

    private bool IsStale(string name) =>
        cluster.ServesStaleReads && cluster.Calls[name].Kind == FakeCallKind.Read && !cluster.ReachesMajority(this, name);

    // Returns the refusal; null if the call was done.
    private async Task<(int Status, byte[] Body)?> RunAsync(string name, CallTry? numbered)
    {
        var call = cluster.Calls[name];
        cluster.NoteArrival();
        if (!Serves)
        {
            return Refusal(503, "unavailable", isOwnTrouble: true);
        }

        if (cluster.Load == Load.Refusing)
        {
            call.WasRefusedByCluster = true;
            return Refusal(429, "overloaded");
        }

        var lacksMajority = call.Kind != FakeCallKind.Publish && !cluster.ReachesMajority(this, name);
        var merges = lacksMajority && call.Kind == FakeCallKind.Write;
        if (call.Kind == FakeCallKind.Impossible || (lacksMajority && !IsStale(name) && !(merges && numbered is null)))
        {
            call.QuorumRefusals++;
            call.WasToldToMerge |= merges;
            numbered?.Mark = merges ? CallTry.Unnumbered : null;
            return Refusal(503, "unavailable");
        }

        if (numbered is { IsRepeat: true } && !call.IsNumbered)
        {
            return Refusal(400, "invalid");
        }

        if (numbered is not null && cluster.Receipts.RefusalOf(numbered) is { } mark)
        {
            numbered.Mark = mark;
            return Refusal(503, "unavailable");
        }

        if (numbered is null || !call.IsNumbered || cluster.Receipts.TryAdmit(numbered))
        {
            call.Runs++;
        }

        var time = cluster.Load == Load.Slow ? TimeSpan.FromSeconds(1.7) : call.UsualTime;
        if (time > call.ClusterTime)
        {
            call.ClusterTime = time;
        }

        var began = cluster.Now;
        await cluster.Loop.PassAsync(time);
        if (!Serves)
        {
            call.LostTime += _phaseBegan - began;
        }

        return null;
    }

    private (int Status, byte[] Body) Refusal(int status, string name, bool isOwnTrouble = false)
    {
        var mark = isOwnTrouble ? ""","nodeTrouble":true""" : "";
        return (status, Encoding.UTF8.GetBytes($$"""{"type":"urn:toystore:problem:{{name}}","detail":"{{Id}} is {{Phase}}."{{mark}}}"""));
    }
}
