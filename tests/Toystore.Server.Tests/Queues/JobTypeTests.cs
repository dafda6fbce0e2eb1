using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Toystore.Node;
using Toystore.Queues;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Queues;

/// <summary>Which host gets a job of which type. The clock stands still, so a host that misses its wake-up never runs its job.</summary>
public sealed class JobTypeTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly InMemoryToystore _store;

    public JobTypeTests() => _store = new InMemoryToystore(_time);

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    private QueueCommands Queue => new(_store, new QueueKeys("q"), new());

    [Fact]
    public async Task A_registered_type_waits_for_its_host_after_a_rollback_and_is_reported()
    {
        using (var next = await new QueueHost(_store).On<Mail>().On<Letter>().StartAsync())
        {
            await next.StopAsync();
        }

        await EnqueueAsync("letter", new Letter("ann"));
        await EnqueueAsync("mail", new Mail("ann"));
        using var old = await new QueueHost(_store).On<Mail>().StartAsync();
        Assert.Equal("mail", await old.NextAsync());
        await AdvanceUntilAsync(() => old.MessagesOf(2514).Count > 0);
        Assert.Contains($"{typeof(Letter)} wait in the queue q (1 now)", Assert.Single(old.MessagesOf(2514)), StringComparison.Ordinal);
        Assert.Equal([new($"{typeof(Letter)}", 1)], (await Queue.DescribeAsync(Cancel)).Stranded);
        Assert.Equal(0, Assert.Single((await Queue.ListJobsAsync(JobState.Ready, null, 10, Cancel)).Jobs).Attempts);

        using var again = await new QueueHost(_store).On<Mail>().On<Letter>().StartAsync();
        Assert.Equal("letter", await again.NextAsync());
    }

    [Fact]
    public async Task A_forgotten_type_keeps_its_jobs_and_a_type_of_a_live_host_cannot_be_forgotten()
    {
        using var letters = await new QueueHost(_store).On<Letter>().StartAsync();
        using var mails = await new QueueHost(_store).On<Mail>().StartAsync();
        Assert.Equal(ChangeOutcome.InUse, await Queue.ForgetTypeAsync($"{typeof(Letter)}", Cancel));
        await letters.StopAsync();
        await EnqueueAsync("letter", new Letter("ann"));
        await UntilStrandedAsync();

        Assert.Equal(ChangeOutcome.Done, await Queue.ForgetTypeAsync($"{typeof(Letter)}", Cancel));
        await EnqueueAsync("mail", new Mail("ann"));
        Assert.Equal("mail", await mails.NextAsync());
        var report = await Queue.DescribeAsync(Cancel);
        Assert.Equal([$"{typeof(Mail)}"], report.Types);
        Assert.Equal([new($"{typeof(Letter)}", 1)], report.Stranded);
        Assert.Equal(ChangeOutcome.NotFound, await Queue.ForgetTypeAsync($"{typeof(Letter)}", Cancel));
    }

    [Fact]
    public async Task Jobs_of_other_types_wait_visibly_beside_the_only_handler_whatever_their_members()
    {
        await EnqueueAsync("letter", new Letter("ann"));
        await EnqueueAsync("json", JsonElement.Parse("""{"to":"ann"}"""));
        await EnqueueAsync("anonymous", new { To = "ann" });
        await EnqueueAsync("mail", new Mail("ann"));
        using var host = await new QueueHost(_store).On<Mail>().StartAsync();
        Assert.Equal("mail", await host.NextAsync());
        Assert.Equal(3, (await Queue.DescribeAsync(Cancel)).Stranded.Sum(static jobs => jobs.Count));
        Assert.All((await Queue.ListJobsAsync(JobState.Ready, null, 10, Cancel)).Jobs, static job => Assert.Equal(0, job.Attempts));

        using var letters = await new QueueHost(_store).On<Letter>().StartAsync();
        Assert.Equal("letter", await letters.NextAsync());
        Assert.Equal(0, host.Unclaimed);
    }

    [Fact]
    public async Task A_receiver_gets_its_own_type_and_jobs_without_one_and_reads_no_dead_letter_of_another()
    {
        await EnqueueAsync("letter", new Letter("ann"));
        await Queue.EnqueueAsync(new("untyped", """{"to":"ann"}"""u8.ToArray(), new(""), default), keepsReceipt: false, Cancel);
        await EnqueueAsync("mail", new Mail("ann"));
        var mails = _store.GetWorkQueue<Mail>("q");
        Assert.Equal(["untyped", "mail"], (await mails.DrainAsync()).Select(static job => job.Id));
        Assert.Equal([new($"{typeof(Letter)}", 1)], (await Queue.DescribeAsync(Cancel)).Stranded);

        var letters = _store.GetWorkQueue<RenamedNotice>("q");
        await (await letters.ReceiveAsync(Cancel)).DeadLetterAsync("Rejected.", Cancel);
        Assert.False((await mails.DeadLettersAsync(Cancel).SingleAsync(Cancel)).IsReadable);
        Assert.Equal(new("ann"), (await letters.DeadLettersAsync(Cancel).SingleAsync(Cancel)).Value);
    }

    [Fact]
    public async Task Type_arguments_are_part_of_a_type_with_their_stable_and_former_names()
    {
        await EnqueueAsync("mail", new Envelope<Mail>(new("ann")));
        await EnqueueAsync("former", new Envelope<Letter>(new("ann")));
        await EnqueueAsync("stable", new Envelope<Notice>(new("ann")));
        await EnqueueAsync("list", new List<Notice[]> { new[] { new Notice("ann") } });
        Assert.Equal(
            ["former", "stable"],
            (await _store.GetWorkQueue<Envelope<RenamedNotice>>("q").DrainAsync()).Select(static job => job.Id)
        );
        Assert.Equal("list", Assert.Single(await _store.GetWorkQueue<List<RenamedNotice[]>>("q").DrainAsync()).Id);
        Assert.Equal([new($"envelope[{typeof(Mail)}]", 1)], (await Queue.DescribeAsync(Cancel)).Stranded);
    }

    [Fact]
    public async Task Two_classes_of_one_stable_name_stop_the_start()
    {
        using var host = new QueueHost(_store).On<Notice>().On<RenamedNotice>();
        var refusal = await Assert.ThrowsAsync<InvalidOperationException>(host.StartAsync);
        Assert.StartsWith("Jobs of notice in the queue q have two handlers", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_renamed_class_gets_the_jobs_of_its_stable_and_its_former_names()
    {
        await EnqueueAsync("before the name", new Letter("ann"));
        await EnqueueAsync("before the renaming", new Notice("ann"));
        await EnqueueAsync("now", new RenamedNotice("ann"));
        using var host = await new QueueHost(_store)
            .On<RenamedNotice>(configure: static one => one.Concurrency = 1)
            .On<Mail>()
            .StartAsync();
        Assert.Equal(
            ["before the name", "before the renaming", "now"],
            [await host.NextAsync(), await host.NextAsync(), await host.NextAsync()]
        );
    }

    [Fact]
    public async Task A_job_with_a_stable_name_records_its_class_too()
    {
        await EnqueueAsync("a", new Notice("ann"));
        var state = JsonElement.Parse($"{await _store.CallAsync("HGET", ["queue:{q}:states", "a"], Cancel)}");
        Assert.Equal(($"{typeof(Notice)}", "notice"), (state.GetProperty("type").GetString(), state.GetProperty("name").GetString()));
    }

    [Fact]
    public void An_empty_stable_name_is_refused() => Assert.Throws<ArgumentException>(() => _store.GetWorkQueue<Nameless>("q"));

    [Fact]
    public async Task A_class_that_has_the_former_name_of_another_gets_its_own_jobs()
    {
        await EnqueueAsync("letter", new Letter("ann"));
        var handled = new TaskCompletionSource<Type>();
        using var host = await new QueueHost(_store).On<RenamedNotice>(Note<RenamedNotice>).On<Letter>(Note<Letter>).StartAsync();
        await host.NextAsync();
        Assert.Equal(typeof(Letter), await handled.Task);

        Task Note<T>(CancellationToken token) => Task.FromResult(handled.TrySetResult(typeof(T)));
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Types_are_registered_at_an_embedded_node_when_the_host_has_started(bool isNodeAddedFirst)
    {
        using var host = new QueueHost(_store);
        host.Services.RemoveAll<IToystore>();
        Action[] steps = [() => host.On<Notice>(), () => host.Services.AddToystore(Configure)];
        Array.ForEach(isNodeAddedFirst ? [steps[1], steps[0]] : steps, static step => step());
        await host.StartAsync();
        Assert.Equal(["notice"], (await new QueueCommands(host.Store, new("q"), new()).DescribeAsync(Cancel)).Types);
        Assert.Empty(host.MessagesOf(2515));
        await host.StopAsync();

        static void Configure(ToystoreOptions options)
        {
            options.ClusterId = "4d0c2b8e-6a0d-4f53-9b1e-0c9d5f7e1a14";
            options.NodeId = "n1";
            options.Store = StoreKind.Memory;
            options.Members.Add(new MemberOptions { Id = "n1", Peer = BrokenNode.Nobody().Authority });
        }
    }

    [Fact]
    public async Task A_handler_or_a_receiver_of_bytes_or_json_gets_every_type()
    {
        using (var letters = await new QueueHost(_store).On<Letter>().StartAsync())
        {
            await letters.StopAsync();
        }

        await EnqueueAsync("first", new Letter("ann"));
        Assert.Equal("first", Assert.Single(await _store.GetWorkQueue<byte[]>("q").DrainAsync()).Id);
        await EnqueueAsync("second", new Letter("ann"));
        using var host = await new QueueHost(_store).On<JsonElement>().StartAsync();
        Assert.Equal("second", await host.NextAsync());
    }

    [Fact]
    public async Task Hosts_of_different_types_each_wake_for_their_own_jobs()
    {
        using var mails = await new QueueHost(_store).On<Mail>().StartAsync();
        using var letters = await new QueueHost(_store).On<Letter>().StartAsync();
        for (var number = 0; number < 100; number++)
        {
            await EnqueueAsync($"{number}", number % 2 == 0 ? new Mail("ann") : new Letter("ann"));
            Assert.Equal($"{number}", await (number % 2 == 0 ? mails : letters).NextAsync());
        }
    }

    [Fact]
    public async Task A_host_starts_while_its_cluster_is_down_and_registers_its_types_later()
    {
        var link = new FaultyLink(_store) { Refusal = FaultyLink.Unavailable };
        using var host = await new QueueHost(link).On<Mail>().StartAsync();
        Assert.Single(host.MessagesOf(2515));

        link.Refusal = null;
        await RedisServer.UntilAsync("the type is registered", async () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return (await Queue.DescribeAsync(Cancel)).Types.Count == 1;
        });
    }

    [Fact]
    public async Task Types_are_registered_before_any_service_starts()
    {
        List<string> types = [];
        using var host = new QueueHost(_store);
        host.Services.AddHostedService(_ => new Server(async () => types.AddRange((await Queue.DescribeAsync(Cancel)).Types)));
        await host.On<Notice>().StartAsync();
        Assert.Equal(["notice"], types);
    }

    private async Task EnqueueAsync(string id, object job) =>
        await _store.GetWorkQueue<object>("q").EnqueueAsync(job, new() { Id = id }, Cancel);

    private Task UntilStrandedAsync() =>
        RedisServer.UntilAsync("the job is stranded", async () => (await Queue.DescribeAsync(Cancel)).Stranded.Count > 0);

    private Task AdvanceUntilAsync(Func<bool> holds) => RedisServer.UntilAsync("the worker reacts", () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return Task.FromResult(holds());
        });

    private sealed record Mail(string To);

    private sealed record Letter(string To);

    [JobType("notice")]
    private sealed record Notice(string To);

    [JobType("notice", FormerNames = ["Toystore.Tests.Queues.JobTypeTests+Letter"])]
    private sealed record RenamedNotice(string To);

    [JobType("envelope")]
    private sealed record Envelope<T>(T Content);

    [JobType("")]
    private sealed record Nameless;

    private sealed class Server(Func<Task> start) : Microsoft.Extensions.Hosting.IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => start();

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
