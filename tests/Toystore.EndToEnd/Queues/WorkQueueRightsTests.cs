using Toystore.Client;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Queues;

/// <summary>Work queues in a cluster with users.</summary>
public sealed class WorkQueueRightsTests : RealProcessTests
{
    [Fact]
    public async Task A_writer_can_use_only_its_own_queue_and_a_reader_can_only_inspect_it()
    {
        var node = (await StartClusterAsync(new ClusterShape(1) { Durability = "os" }))[1];
        List<KeyValuePair<string, string>> login = [];
        login = [new("TOYSTORE_USER", "ada"), new("TOYSTORE_SECRET", await AddUserAsync("ada", "--role", "admin"))];
        using var writer = await ConnectAsync("writer");
        using var reader = await ConnectAsync("reader");

        var queue = writer.GetWorkQueue<string>("mail");
        await queue.EnqueueAsync("a", cancellationToken: Cancel);
        await queue.EnqueueAsync("b", cancellationToken: Cancel);
        Assert.True(await (await queue.ReceiveAsync(Cancel)).CompleteAsync(Cancel));
        Assert.True(await (await queue.ReceiveAsync(Cancel)).DeadLetterAsync("bad", Cancel));
        var refusal = await DeniedAsync(writer.GetWorkQueue<string>("other").EnqueueAsync("a", cancellationToken: Cancel).AsTask());
        Assert.Matches("a key: queue:{other}:jobs. .* `toystore user set mail-writer '~queue:{other}\\*'`", refusal);

        var view = reader.GetWorkQueue<string>("mail");
        Assert.Equal(new(0, 0, 0, 1), await view.GetCountsAsync(Cancel));
        Assert.Equal("b", (await view.DeadLettersAsync(Cancel).SingleAsync(Cancel)).Value);
        await DeniedAsync(view.ReceiveAsync(Cancel).AsTask());

        async Task<string> AddUserAsync(params string[] words)
        {
            string[] line = [Dotnet.ToystoreDll, "user", "add", .. words, "--node", node.HttpAddress];
            var command = Keep(RunningProcess.Start(Dotnet.Host, line, environment: login));
            return (await command.EndAsync(Cancel)).Expect(0).Output.Trim();
        }

        async Task<ToystoreHttpClient> ConnectAsync(string role)
        {
            var secret = await AddUserAsync($"mail-{role}", "--role", role, "--keys", "queue:{mail}:*");
            return new(ToystoreHttpOptions.Parse($"{node.HttpAddress},user=mail-{role},password={secret},timeout=00:01:00"));
        }

        static async Task<string> DeniedAsync(Task call)
        {
            var refusal = await Assert.ThrowsAsync<ToystoreException>(() => call);
            Assert.Equal(ToystoreError.AccessDenied, refusal.Reason);
            return refusal.Message;
        }
    }
}
