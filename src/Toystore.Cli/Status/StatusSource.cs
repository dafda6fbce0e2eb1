using Toystore.Client;

namespace Toystore.Cli.Status;

/// <summary>The result of one request for the status.</summary>
/// <param name="Status">The answer; null if no node gave one.</param>
/// <param name="Node">The node that answered, or the one asked before if none did.</param>
/// <param name="Remark">A sentence if another node had to be asked, or none answers; null otherwise.</param>
internal sealed record StatusSeen(ClusterStatus? Status, Uri Node, string? Remark);

/// <summary>
/// Asks one node for the cluster's status for as long as it answers. After that it asks the others: first those named in the options, then
/// the members that the last status listed.
/// </summary>
/// <param name="options">The nodes to ask, and the timeout for each.</param>
internal sealed class StatusSource(ToystoreHttpOptions options) : IDisposable
{
    private const int ReasonCharsMax = 400;

    private readonly Dictionary<Uri, ToystoreHttpClient> _clients = [];
    private List<Uri> _known = [.. options.Nodes];
    private Uri _asked = options.Nodes[0];

    /// <summary>The client of the node that answered last, for further requests.</summary>
    public ToystoreHttpClient Client => ClientOf(_asked);

    /// <summary>Asks for the current status.</summary>
    /// <exception cref="ClusterUnreachableException">No node gave it, and a named one has rejected the credentials.</exception>
    public async Task<StatusSeen> AskAsync(CancellationToken cancellationToken)
    {
        var failures = new List<string>();
        ClusterUnreachableException? rejection = null;
        foreach (var node in _known.Where(node => node != _asked).Prepend(_asked).ToList())
        {
            try
            {
                var status = await ClientOf(node).StatusAsync(cancellationToken);
                var remark =
                    node == _asked ? null : $"{_asked.Authority} does not answer; asking {status.Asked} at {node.Authority} from now on.";
                _asked = node;
                Learn(status);
                return new StatusSeen(status, node, remark);
            }
            catch (ClusterUnreachableException e)
            {
                rejection ??= e.IsRejection && options.Nodes.Contains(node) ? e : null;
                failures.Add(e.Message.Length > ReasonCharsMax ? e.Message[..ReasonCharsMax] : e.Message);
            }
        }

        return rejection is null
            ? new StatusSeen(
                null,
                _asked,
                $"{(_known.Count == 1 ? "The node does not answer" : $"None of {_known.Count} nodes answers")}; trying again. {failures[0]}"
            )
            : throw rejection;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        foreach (var client in _clients.Values)
        {
            client.Dispose();
        }
    }

    private void Learn(ClusterStatus status)
    {
        _known = [.. options.Nodes.Append(_asked).Concat(status.Members.Select(member => AddressOf(member.Http)).OfType<Uri>()).Distinct()];
        foreach (var gone in _clients.Keys.Except(_known).ToList())
        {
            _clients.Remove(gone, out var client);
            client?.Dispose();
        }
    }

    // The status lists members' addresses without the scheme, so the one of the last node is used for all.
    private Uri? AddressOf(string? http) =>
        NodeAddress.TryParse(http, out var address) ? (address with { IsSecure = _asked.Scheme == Uri.UriSchemeHttps }).ToUri() : null;

    private ToystoreHttpClient ClientOf(Uri node)
    {
        if (!_clients.TryGetValue(node, out var client))
        {
            _clients.Add(node, client = new ToystoreHttpClient(options with { Nodes = [node] }));
        }

        return client;
    }
}
