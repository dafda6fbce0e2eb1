using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Toystore.Client;
using Toystore.Tests.Server.Access;

namespace Toystore.Tests.Client;

/// <summary>A client and a real node, with a proxy between them that loses the answer to the first try of every write.</summary>
public sealed class LostAnswerTests
{
    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Each_kind_of_write_runs_once_and_gets_its_true_reply()
    {
        await using var server = await GuardedServer.StartAsync(hasToken: false);
        using var http = new HttpClient();
        await using var proxy = await ScriptedNode.StartAsync(context => ForwardAsync(context, http, server.Address));
        var options = new ToystoreHttpOptions
        {
            Nodes = [proxy.Address],
            RingInterval = null,
            Timeout = TimeSpan.FromSeconds(30),
        };
        using var client = new ToystoreHttpClient(options);
        var absent = new WriteOptions { Precondition = new Precondition.Absent() };

        Assert.IsType<WriteOutcome.Done>(await client.PutAsync("n", new Value("1"u8.ToArray()), absent, Cancel));
        Assert.IsType<WriteOutcome.PreconditionFailed>(await client.PutAsync("n", new Value("7"u8.ToArray()), absent, Cancel));
        Assert.Equal(2, await client.IncrementAsync("n", 1, Cancel));
        var added = Assert.IsType<WriteOutcome.Done>(await client.UpdateAsync("n", new Update.Add(1), null, Cancel));
        Assert.Equal("3"u8, added.Update!.Value!.Value.Bytes.Span);
        var script = ToystoreCommand.Of("EVAL", "return redis.call('incr', KEYS[1])", 1, "n");
        Assert.Equal(new CommandOutcome.Number(4), await client.RunAsync(new([script]), Cancel));
        var committed = Assert.IsType<CommandOutcome.Many>(await client.RunAsync(new([script]) { IsTransaction = true }, Cancel));
        Assert.Equal([new CommandOutcome.Number(5)], committed.Items);
        Assert.True(Assert.IsType<CommandOutcome.Invalid>(await client.ExecuteAsync(KeyCommand.Of("LPOP", "n"), Cancel)).IsWrongType);
        var present = new WriteOptions { Precondition = new Precondition.Present() };
        Assert.IsType<WriteOutcome.Done>(await client.DeleteAsync("n", present, Cancel));
    }

    private static async Task ForwardAsync(HttpContext context, HttpClient http, Uri node)
    {
        var target = context.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        using var request = Requests.To(node, new HttpMethod(context.Request.Method), target);
        request.Content = new ByteArrayContent((byte[])context.Items["body"]!);
        request.Content.Headers.TryAddWithoutValidation("Content-Type", context.Request.ContentType);
        foreach (var (name, value) in context.Request.Headers.Where(static header => header.Key != "Host"))
        {
            request.Headers.TryAddWithoutValidation(name, value.ToString());
        }

        using var response = await http.SendAsync(request, Cancel);
        if (context.Request.Method == "POST" && !context.Request.Query.ContainsKey("repeat"))
        {
            context.Abort();
            return;
        }

        context.Response.StatusCode = (int)response.StatusCode;
        foreach (var (name, values) in response.Headers.Concat(response.Content.Headers))
        {
            context.Response.Headers[name] = values.ToArray();
        }

        await response.Content.CopyToAsync(context.Response.Body, Cancel);
    }
}
