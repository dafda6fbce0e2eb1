using Microsoft.AspNetCore.Http;
using Toystore.Client;
using Toystore.Tests.Server.Access;

namespace Toystore.Tests.Client;

/// <summary>A client behind a proxy that decodes each path and encodes it again, as YARP does.</summary>
public sealed class ProxiedClientTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Keys_collections_and_channels_keep_their_names()
    {
        await using var server = await GuardedServer.StartAsync(hasToken: false);
        using var http = new HttpClient();
        await using var proxy = await ScriptedNode.StartAsync(context => ForwardAsync(context, http, server.Address));
        using var client = new ToystoreHttpClient(ToystoreHttpOptions.ForCommandLine([proxy.Address]));
        foreach (var name in (string[])["users/1", "users%2F1", "a//b", "..", "a+b c", "cart:1.json"])
        {
            await client.SetAsync(name, name, cancellationToken: Cancel);
            Assert.Equal(name, await server.Node.GetStringAsync(name, cancellationToken: Cancel));

            await server.Node.ExecuteAsync(new KeyCommand("SADD", $"set{name}", ["m"u8.ToArray()]), Cancel);
            Assert.IsType<ElementReadOutcome.Page>(await client.GetElementsAsync($"set{name}", cancellationToken: Cancel));

            await using var events = server.Node.ListenAsync(name, Cancel).GetAsyncEnumerator(Cancel);
            Assert.True(await events.MoveNextAsync());
            Assert.Equal(1, await client.PublishAsync(name, "hello"u8.ToArray(), Cancel));
        }
    }

    private static async Task ForwardAsync(HttpContext context, HttpClient http, Uri node)
    {
        var path = string.Join('/', context.Request.Path.Value!.Split('/').Select(Uri.EscapeDataString));
        using var request = Requests.To(node, new HttpMethod(context.Request.Method), path + context.Request.QueryString);
        request.Content = new ByteArrayContent((byte[])context.Items["body"]!);
        request.Content.Headers.TryAddWithoutValidation("Content-Type", context.Request.ContentType);
        using var response = await http.SendAsync(request, Cancel);
        context.Response.StatusCode = (int)response.StatusCode;
        foreach (var (name, values) in response.Headers.Concat(response.Content.Headers))
        {
            context.Response.Headers[name] = values.ToArray();
        }

        await response.Content.CopyToAsync(context.Response.Body, Cancel);
    }
}
