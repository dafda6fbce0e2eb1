using Amazon.Runtime;

namespace Toystore.Cli.Backup;

/// <summary>
/// The HTTP transport for S3. The SDK's own timeout and retries end with the headers of a response, so a body that stalls would hang for
/// ever, and a broken one would fail the backup. This transport reads the whole body first, and reports both cases as an
/// <see cref="IOException"/>, which the SDK retries.
/// </summary>
internal sealed class S3Transport(TimeProvider time) : HttpClientFactory
{
    private static readonly TimeSpan StallTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan UploadTimeout = TimeSpan.FromMinutes(5);

    /// <summary>Creates the client, which the SDK keeps. Redirects are left to the SDK, which has to sign the new request.</summary>
    public override HttpClient CreateHttpClient(IClientConfig clientConfig) =>
        new(new BufferingHandler(new SocketsHttpHandler { AllowAutoRedirect = false }, time)) { Timeout = Timeout.InfiniteTimeSpan };

    private sealed class BufferingHandler(HttpMessageHandler inner, TimeProvider time) : DelegatingHandler(inner)
    {
        protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            var timeout = request.Content is null ? StallTimeout : UploadTimeout;
            using var stalled = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            await using var timer = time.CreateTimer(_ => stalled.Cancel(), null, timeout, Timeout.InfiniteTimeSpan);
            try
            {
                var response = await base.SendAsync(request, stalled.Token);
                timeout = StallTimeout;
                response.Content = await BufferAsync(response.Content, timer, stalled.Token);
                return response;
            }
            catch (OperationCanceledException) when (stalled.IsCancellationRequested && !cancellationToken.IsCancellationRequested)
            {
                throw new IOException(FormattableString.Invariant($"The server sent nothing for {timeout.TotalSeconds} s"));
            }
        }

        // Every piece that arrives restarts the timer, so a slow download may take as long as it needs.
        private static async Task<ByteArrayContent> BufferAsync(HttpContent content, ITimer timer, CancellationToken cancellationToken)
        {
            using (content)
            {
                var stream = await content.ReadAsStreamAsync(cancellationToken);
                var body = new MemoryStream();
                var piece = new byte[16 << 10];
                int read;
                do
                {
                    timer.Change(StallTimeout, Timeout.InfiniteTimeSpan);
                    read = await stream.ReadAsync(piece, cancellationToken);
                    body.Write(piece, 0, read);
                } while (read > 0);

                var buffered = new ByteArrayContent(body.GetBuffer(), 0, (int)body.Length);
                foreach (var (name, values) in content.Headers)
                {
                    buffered.Headers.TryAddWithoutValidation(name, values);
                }

                return buffered;
            }
        }
    }
}
