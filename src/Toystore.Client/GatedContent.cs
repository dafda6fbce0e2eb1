using System.Net;

namespace Toystore.Client;

/// <summary>
/// The body of a request that asks before it is sent. .NET holds the headers back until then, unless it announces the body, so a write
/// that is still waiting for a connection can be withdrawn.
/// </summary>
internal sealed class GatedContent : HttpContent
{
    private readonly HttpContent _body;
    private readonly Func<bool> _trySend;

    /// <summary>Wraps a body of a known length, which is sent only if <paramref name="trySend"/> returns true.</summary>
    public GatedContent(HttpContent body, Func<bool> trySend)
    {
        _body = body;
        _trySend = trySend;
        foreach (var (name, values) in body.Headers.NonValidated)
        {
            Headers.TryAddWithoutValidation(name, values);
        }
    }

    /// <inheritdoc/>
    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) =>
        SerializeToStreamAsync(stream, context, CancellationToken.None);

    /// <inheritdoc/>
    protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken) =>
        _trySend() ? _body.CopyToAsync(stream, context, cancellationToken) : throw new IOException("the call was withdrawn");

    /// <inheritdoc/>
    protected override bool TryComputeLength(out long length)
    {
        length = _body.Headers.ContentLength.GetValueOrDefault();
        return true;
    }
}
