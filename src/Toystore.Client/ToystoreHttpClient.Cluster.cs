using System.Net;
using System.Net.Http.Headers;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Toystore.Core;

namespace Toystore.Client;

/// <content>The operator's calls: status, topology, repair, users and draining.</content>
public sealed partial class ToystoreHttpClient
    : IClusterView,
        IClusterInspection,
        IClusterKeys,
        IClusterTopology,
        IClusterChanges,
        IClusterAccess,
        INodeDrain
{
    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node answered.</exception>
    public ValueTask<ClusterStatus> StatusAsync(CancellationToken cancellationToken = default) =>
        AskAsync("/v1/cluster/status", Wire.Default.ClusterStatus, cancellationToken);

    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node answered.</exception>
    public ValueTask<RingStatus> RingAsync(CancellationToken cancellationToken = default) =>
        AskAsync("/v1/cluster/ring", Wire.Default.RingStatus, cancellationToken);

    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node answered.</exception>
    public ValueTask<HintsReport> HintsAsync(CancellationToken cancellationToken = default) =>
        AskAsync("/v1/cluster/hints", Wire.Default.HintsReport, cancellationToken);

    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node answered, or there is no such slot.</exception>
    public ValueTask<RepairReport> RepairAsync(int? slot = null, CancellationToken cancellationToken = default) =>
        AskAsync(Requests.RepairTarget(slot), Wire.Default.RepairReport, cancellationToken);

    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node answered, or there is no such slot.</exception>
    public ValueTask<RepairReport> RepairNowAsync(int? slot = null, CancellationToken cancellationToken = default) =>
        AskAsync(Requests.RepairTarget(slot), Wire.Default.RepairReport, cancellationToken, body: []);

    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node answered.</exception>
    public ValueTask<KeyPlacement> PlacementAsync(Key key, CancellationToken cancellationToken = default) =>
        AskAsync(Requests.KeyTarget("/v1/cluster/keys/", key), Wire.Default.KeyPlacement, cancellationToken);

    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node answered.</exception>
    public ValueTask<HistoryReport> HistoryAsync(TimeSpan last, CancellationToken cancellationToken = default) =>
        AskAsync(Requests.HistoryTarget(last), Wire.Default.HistoryReport, cancellationToken);

    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node answered.</exception>
    public ValueTask<CopiesReport> CopiesAsync(Key key, CancellationToken cancellationToken = default) =>
        AskAsync(Requests.KeyTarget("/v1/cluster/copies/", key), Wire.Default.CopiesReport, cancellationToken);

    /// <inheritdoc/>
    /// <remarks>Needs credentials (over TLS, for gossip keys), or a client on the node's own machine.</remarks>
    /// <exception cref="ClusterUnreachableException">No node answered.</exception>
    public ValueTask<KeysReport> KeysAsync(CancellationToken cancellationToken = default) =>
        AskAsync("/v1/cluster/keys", Wire.Default.KeysReport, cancellationToken);

    /// <inheritdoc/>
    /// <remarks>Needs credentials (over TLS, for gossip keys), or a client on the node's own machine.</remarks>
    /// <exception cref="ClusterUnreachableException">No node answered, and some members may have taken the step. Repeat it.</exception>
    public ValueTask<KeysReport> ChangeKeysAsync(KeyChange change, CancellationToken cancellationToken = default)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(change, Wire.Default.KeyChange);
        return AskAsync("/v1/cluster/keys", Wire.Default.KeysReport, cancellationToken, body);
    }

    /// <summary>Returns the cluster keys in Base64, the one in use first, for a node that joins.</summary>
    /// <exception cref="ClusterUnreachableException">No node answered, or the client is no admin.</exception>
    internal ValueTask<string[]> ExportKeysAsync(CancellationToken cancellationToken) =>
        AskAsync("/v1/cluster/secret", Wire.Default.StringArray, cancellationToken, body: []);

    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node answered.</exception>
    public ValueTask<TopologyReport> TopologyAsync(CancellationToken cancellationToken = default) =>
        AskAsync("/v1/cluster/topology", Wire.Default.TopologyReport, cancellationToken);

    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node answered.</exception>
    public ValueTask<TopologyHistory> TopologyHistoryAsync(CancellationToken cancellationToken = default) =>
        AskAsync("/v1/cluster/topology/history", Wire.Default.TopologyHistory, cancellationToken);

    /// <inheritdoc/>
    /// <remarks>Needs credentials (over TLS, for gossip keys), or a client on the node's own machine.</remarks>
    /// <exception cref="ClusterUnreachableException">No node answered, and the order may be partly carried out. Repeat it.</exception>
    public ValueTask<ForceReport> ForceTopologyAsync(ForceOrder order, CancellationToken cancellationToken = default)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(order, Wire.Default.ForceOrder);
        return AskAsync("/v1/cluster/topology/force", Wire.Default.ForceReport, cancellationToken, body);
    }

    /// <inheritdoc/>
    /// <remarks>Needs credentials, or a client on the node's own machine.</remarks>
    /// <exception cref="ClusterUnreachableException">No node answered, and the change may have been made. Repeat the order.</exception>
    public ValueTask<ChangeReport> ChangeAsync(ChangeOrder order, CancellationToken cancellationToken = default)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(order, Wire.Default.ChangeOrder);
        return AskAsync("/v1/cluster/changes", Wire.Default.ChangeReport, cancellationToken, body);
    }

    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node answered.</exception>
    public ValueTask<MovesReport> MovesAsync(CancellationToken cancellationToken = default) =>
        AskAsync("/v1/cluster/moves", Wire.Default.MovesReport, cancellationToken);

    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node answered, or this client lacks the right.</exception>
    public ValueTask<UsersReport> UsersAsync(CancellationToken cancellationToken = default) =>
        AskAsync("/v1/access/users", Wire.Default.UsersReport, cancellationToken);

    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node took the order, or this client lacks the right; nothing was done.</exception>
    public async ValueTask<UserChangeReport> ChangeUsersAsync(UserOrder order, CancellationToken cancellationToken = default)
    {
        // Sent once: a second node would find the user there, and its caller would never be shown the secret that it has.
        var body = JsonSerializer.SerializeToUtf8Bytes(order, Wire.Default.UserOrder);
        var sent = await _sender.SendAsync(
            CallKind.Write,
            node => RequestOf(node, "/v1/access/users", body, null),
            _options.ListTimeout,
            cancellationToken
        );
        return sent switch
        {
            Sent.Answered { Answer: { Problem.Name: "users-unchanged" } answer } => new UserChangeReport(false, answer.Detail, []),
            Sent.Answered { Answer: { Problem.Name: "unknown" } answer } => Unknown(answer.Detail),
            Sent.Answered { Answer: { Status: >= HttpStatusCode.InternalServerError, Problem.Name: not "unavailable" } answer } => Unknown(
                $"{answer.Detail} The change may or may not have been made."
            ),
            Sent.Lost lost => Unknown($"{lost.Detail} The change may or may not have been made."),
            _ => Read(sent, Wire.Default.UserChangeReport),
        };

        static UserChangeReport Unknown(string summary) => new(false, summary, []) { Unknown = true };
    }

    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node answered, or this client lacks the right.</exception>
    public ValueTask<RightReport> MayAsync(string user, string right, string? key = null, CancellationToken cancellationToken = default) =>
        AskAsync(
            Requests.Target("/v1/access/may", ("user", user), ("right", right), ("key", key)),
            Wire.Default.RightReport,
            cancellationToken
        );

    /// <inheritdoc/>
    /// <exception cref="ClusterUnreachableException">No node answered, or this client lacks the right.</exception>
    public async ValueTask<AuditReport> AuditAsync(AuditQuery query, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(query);
        var last = query.Last is { } span ? (long)Math.Clamp(Math.Ceiling(span.TotalSeconds), 0, int.MaxValue) : default(long?);
        var target = Requests.Target("/v1/access/audit", ("user", query.User), ("last", last), ("limit", query.Limit));
        return Read(await GetReportAsync(target, cancellationToken), Wire.Default.AuditReport);
    }

    /// <inheritdoc/>
    /// <remarks>Applies to the node that answers: use a client that lists only one node.</remarks>
    /// <exception cref="ClusterUnreachableException">The node did not answer.</exception>
    public ValueTask<DrainReport> DrainReportAsync(CancellationToken cancellationToken = default) =>
        AskNodeAsync(HttpMethod.Get, cancellationToken);

    /// <inheritdoc/>
    /// <remarks>Applies to the node that answers: use a client that lists only one node.</remarks>
    /// <exception cref="ClusterUnreachableException">The node did not answer.</exception>
    public ValueTask<DrainReport> DrainAsync(CancellationToken cancellationToken = default) =>
        AskNodeAsync(HttpMethod.Post, cancellationToken);

    /// <inheritdoc/>
    /// <remarks>Applies to the node that answers: use a client that lists only one node.</remarks>
    /// <exception cref="ClusterUnreachableException">The node did not answer.</exception>
    public ValueTask<DrainReport> ResumeAsync(CancellationToken cancellationToken = default) =>
        AskNodeAsync(HttpMethod.Delete, cancellationToken);

    private async ValueTask<T> AskAsync<T>(string target, JsonTypeInfo<T> type, CancellationToken cancellationToken, byte[]? body = null) =>
        Read(await _sender.SendAsync(CallOf(target, body, method: null), cancellationToken), type);

    // Another member must never be drained in place of the listed one.
    private async ValueTask<DrainReport> AskNodeAsync(HttpMethod method, CancellationToken cancellationToken)
    {
        var call = CallOf("/v1/node/drain", method == HttpMethod.Get ? null : [], method) with { IsForListedNode = true };
        return Read(await _sender.SendAsync(call, cancellationToken), Wire.Default.DrainReport);
    }

    // Some reports take as long as a listing.
    private ValueTask<Sent> GetReportAsync(string target, CancellationToken cancellationToken) =>
        _sender.SendAsync(CallOf(target, body: null, method: null) with { Limit = _options.ListTimeout }, cancellationToken);

    private Call CallOf(string target, byte[]? body, HttpMethod? method) =>
        new(body is null ? CallKind.Read : CallKind.Order, body is null ? _options.Timeout : _options.ListTimeout)
        {
            Request = node => RequestOf(node, target, body, method),
        };

    private static T Read<T>(Sent sent, JsonTypeInfo<T> type)
    {
        switch (sent)
        {
            case Sent.Answered { Answer: { Status: HttpStatusCode.OK } answer }:
                try
                {
                    return JsonSerializer.Deserialize(answer.Body, type) ?? throw new JsonException("null");
                }
                catch (JsonException e)
                {
                    throw new ClusterUnreachableException(
                        $"The server at {answer.Node} does not speak Toystore's HTTP API: check the address.",
                        e
                    );
                }

            case Sent.Answered { Answer: var answer }:
                throw new ClusterUnreachableException(answer.Detail) { IsRejection = answer.IsRejection };
            case Sent.Unanswered(var detail):
                throw new ClusterUnreachableException(detail);
            default:
                throw new ArgumentOutOfRangeException(nameof(sent), sent, "No such end of a request.");
        }
    }

    private static HttpRequestMessage RequestOf(Uri node, string target, byte[]? body, HttpMethod? method)
    {
        var request = Requests.To(node, method ?? (body is null ? HttpMethod.Get : HttpMethod.Post), target);
        request.Content = body is null
            ? null
            : new ByteArrayContent(body) { Headers = { ContentType = new MediaTypeHeaderValue("application/json") } };
        return request;
    }
}
