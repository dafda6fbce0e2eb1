using System.Net;
using System.Net.Sockets;
using Toystore.Client;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Quorum;

/// <summary>
/// A real nginx with its default retries. Its first upstream passes each request on and loses some answers, like a node that dies after a
/// write. Its second upstream is the same node, directly.
/// </summary>
public sealed class ProxyTests : RealProcessTests
{
    private int _losses; // the number of answers that are yet to be lost

    [Fact]
    public async Task No_write_of_the_client_runs_twice_though_nginx_repeats_a_PUT()
    {
        var nginx = Machine.RequireProgram("nginx");
        var cluster = await StartClusterAsync(new ClusterShape(1) { N = 1 });
        using var dying = new TcpListener(IPAddress.Loopback, 0);
        dying.Start();
        _ = LoseAnswersAsync(dying, cluster[1].HttpPort);
        var address = await StartNginxAsync(nginx, $"server {dying.LocalEndpoint} max_fails=0; server {cluster[1].HttpAddress} backup;");
        using var direct = cluster[1].Connect();
        using var client = new ToystoreHttpClient(ToystoreHttpOptions.Parse($"{address},ringInterval=,timeout=1m"));

        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        http.DefaultRequestHeaders.Add("If-None-Match", "*");
        _losses = 1;
        using var repeated = await http.PutAsync($"http://{address}/v1/keys/put", new StringContent("mine"), Cancel);
        Assert.Equal(HttpStatusCode.PreconditionFailed, repeated.StatusCode);

        var absent = new WriteOptions { Precondition = new Precondition.Absent() };
        Expect.Done(await AfterLossesAsync(() => client.PutAsync("added", new Value("mine"u8.ToArray()), absent, Cancel)));
        Assert.Equal("mine", await direct.GetStringAsync("added", Cancel));

        Expect.Done(await AfterLossesAsync(() => client.UpdateAsync("count", new Update.Add(1), cancellationToken: Cancel)));
        Assert.Equal("1", await direct.GetStringAsync("count", Cancel));

        var present = new WriteOptions { Precondition = new Precondition.Present() };
        Expect.Done(await AfterLossesAsync(() => client.DeleteAsync("added", present, Cancel)));
        Assert.Null(await direct.GetStringAsync("added", Cancel));

        await direct.CallAsync("SADD", ["set", "a"], Cancel);
        _losses = 2;
        Assert.IsType<ElementWriteOutcome.Unknown>(await client.RemoveElementsAsync("set", ["a"u8.ToArray()], Cancel));
        Assert.Equal(new CommandOutcome.Number(0), await direct.CallAsync("SCARD", ["set"], Cancel));
    }

    // The client repeats a numbered write until it has its true reply.
    private async Task<WriteOutcome> AfterLossesAsync(Func<ValueTask<WriteOutcome>> write)
    {
        _losses = 2;
        var outcome = await write();
        Assert.True(_losses < 0, $"The write was not repeated: {outcome}");
        return outcome;
    }

    private async Task LoseAnswersAsync(TcpListener listener, int nodePort)
    {
        while (true)
        {
            _ = LoseAnswerAsync(await listener.AcceptTcpClientAsync(Cancel));
        }

        async Task LoseAnswerAsync(TcpClient accepted)
        {
            using var proxy = accepted;
            using var node = new TcpClient();
            await node.ConnectAsync(IPAddress.Loopback, nodePort, Cancel);
            _ = Task.WhenAny(proxy.GetStream().CopyToAsync(node.GetStream(), Cancel));
            if (Interlocked.Decrement(ref _losses) < 0)
            {
                await node.GetStream().CopyToAsync(proxy.GetStream(), Cancel);
            }
            else
            {
                await node.GetStream().ReadAtLeastAsync(new byte[1], 1, throwOnEndOfStream: false, Cancel);
            }
        }
    }

    private async Task<string> StartNginxAsync(string nginx, string upstreams)
    {
        var port = FreePorts.Take(1)[0];
        var configuration = Path.Combine(Root, "nginx.conf");
        var text = $$"""
            daemon off; master_process off; pid nginx.pid; error_log error.log;
            events {}
            http {
              access_log off; client_body_temp_path t1; proxy_temp_path t2; fastcgi_temp_path t3; uwsgi_temp_path t4; scgi_temp_path t5;
              upstream nodes { {{upstreams}} }
              server { listen 127.0.0.1:{{port}}; location / { proxy_pass http://nodes; proxy_set_header Host $http_host; } }
            }
            """;
        await File.WriteAllTextAsync(configuration, text, Cancel);
        Keep(RunningProcess.Start(nginx, ["-p", Root, "-e", "error.log", "-c", configuration]));
        await Polling.UntilAsync("nginx listens", () => File.Exists(Path.Combine(Root, "nginx.pid")), Cancel);
        return $"127.0.0.1:{port}";
    }
}
