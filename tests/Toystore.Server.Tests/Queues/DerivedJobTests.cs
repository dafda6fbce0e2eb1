using System.Collections.Concurrent;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.Extensions.DependencyInjection;
using Toystore.Queues;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Queues;

/// <summary>Jobs whose types derive from others.</summary>
public sealed partial class DerivedJobTests
{
    private readonly InMemoryToystore _store = new();

    private interface ICommand;

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_job_that_is_enqueued_as_its_base_type_has_its_own_type_and_all_its_members()
    {
        await _store.GetWorkQueue<OrderEvent>("q").EnqueueAsync(new Placed("17", 3), cancellationToken: Cancel);
        await _store.GetWorkQueue<Mail>("q").EnqueueAsync(new Invoice("ann", 5), cancellationToken: Cancel);
        await _store.GetWorkQueue<ICommand>("q").EnqueueAsync(new Reminder("ann", 5, 2), cancellationToken: Cancel);
        Assert.Equal([new("ann", 5, 2)], await DrainAsync<Reminder>());
        Assert.Equal([new("ann", 5)], await DrainAsync<Invoice>());
        Assert.Equal([new("17", 3)], await DrainAsync<Placed>());
    }

    [Fact]
    public async Task A_receiver_of_a_base_type_gets_the_derived_object_however_it_was_enqueued()
    {
        await EnqueueThreeWaysAsync<OrderEvent, Placed>(new("17", 3));
        await EnqueueThreeWaysAsync<Mail, Invoice>(new("ann", 5));
        await EnqueueThreeWaysAsync<ICommand, Reminder>(new("ann", 5, 2));
        Assert.Equal(Enumerable.Repeat<ICommand>(new Reminder("ann", 5, 2), 3), await DrainAsync<ICommand>());
        Assert.Equal(Enumerable.Repeat<Mail>(new Invoice("ann", 5), 3), await DrainAsync<Mail>());
        Assert.Equal(Enumerable.Repeat<OrderEvent>(new Placed("17", 3), 3), await DrainAsync<OrderEvent>());
    }

    [Fact]
    public async Task A_job_goes_to_no_subtype_and_no_sibling_and_an_array_to_no_element()
    {
        await EnqueueAsync(new Mail("ann"), new Refunded("17"), new[] { new Placed("17", 3) }, new[] { new Created<int>("17", 1) });
        Assert.Empty(await DrainAsync<Invoice>());
        Assert.Empty(await DrainAsync<Placed>());
        Assert.Equal([new Refunded("17")], await DrainAsync<OrderEvent>());
        Assert.Equal([new Mail("ann")], await DrainAsync<Mail>());
        Assert.Equal(new(2, 0, 0, 0), await _store.GetWorkQueue<Mail>("q").GetCountsAsync(Cancel));
    }

    [Fact]
    public async Task A_generic_subtype_is_read_with_its_type_arguments()
    {
        await EnqueueAsync(new Created<Refunded>("ann", new("17")), new Urgent<int>(1, 9), new Urgent<string>("a", 9));
        Assert.Equal([new Created<Refunded>("ann", new("17"))], await DrainAsync<Mail>());
        Assert.Equal([new Urgent<string>("a", 9)], await DrainAsync<Message<string>>());
    }

    [Fact]
    public async Task A_stored_name_cannot_make_a_receiver_create_an_arbitrary_class_of_dotnet()
    {
        var type = new JobTypeName($"{typeof(Created<FileInfo>)}");
        await _store.GetWorkQueue<Mail>("q").Commands.EnqueueAsync(new("a", """{"to":"ann"}"""u8.ToArray(), type, default), false, Cancel);
        Assert.Empty(await DrainAsync<Mail>());
        var letter = await _store.GetWorkQueue<Mail>("q").DeadLettersAsync(Cancel).SingleAsync(Cancel);
        Assert.Contains("[JsonDerivedType]", letter.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_derived_job_that_a_generated_context_lacks_is_not_run_as_its_base_type()
    {
        var mails = _store.GetWorkQueue("q", Contracts.Default.Mail);
        await EnqueueAsync(new Reminder("ann", 5, 2));
        Assert.Empty(await mails.DrainAsync());
        Assert.Contains("[JsonSerializable]", (await mails.DeadLettersAsync(Cancel).SingleAsync(Cancel)).Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_derived_job_that_a_generated_context_has_stays_whole()
    {
        var mails = _store.GetWorkQueue("q", Contracts.Default.Mail);
        await mails.EnqueueAsync(new Invoice("ann", 5), cancellationToken: Cancel);
        Assert.Equal(new Invoice("ann", 5), Assert.Single(await mails.DrainAsync()).Value);
    }

    [Fact]
    public async Task A_host_gives_each_job_to_its_nearest_handler()
    {
        await EnqueueAsync(new Reminder("ann", 5, 2), new Invoice("ann", 5), new Created<int>("ann", 1), new Refunded("17"));
        var handled = new ConcurrentQueue<string>();
        using var host = new QueueHost(_store);
        host.Services.AddSingleton(handled)
            .AddToystoreWorker<object, Recorder<object>>("q")
            .AddToystoreWorker<Mail, Recorder<Mail>>("q")
            .AddToystoreWorker<Invoice, Recorder<Invoice>>("q", static options => options.Concurrency = 1);
        await host.StartAsync();
        await RedisServer.UntilAsync("all have run", () => Task.FromResult(handled.Count == 4));
        Assert.Equal(
            ["Invoice: Invoice", "Invoice: Reminder", "Mail: Created`1", "Object: JsonElement"],
            handled.Order(StringComparer.Ordinal)
        );
    }

    [Fact]
    public async Task Transactions_and_schedules_record_the_real_type()
    {
        var events = _store.GetWorkQueue<OrderEvent>("q");
        await _store.CreateTransaction().Enqueue(events, new Refunded("17")).CommitAsync(Cancel);
        using var host = new QueueHost(_store);
        host.Services.AddToystoreQueue<OrderEvent>("q")
            .AddToystoreRecurringJob<OrderEvent>("q", "yearly", "0 0 1 1 *", static _ => new Placed("18", 1));
        await host.StartAsync();
        Assert.Equal([new("17")], await DrainAsync<Refunded>());
        var schedule = host.Provider.GetRequiredService<Schedule>();
        Assert.Equal($"{typeof(Placed)}", schedule.At(DateTimeOffset.UnixEpoch).Job.Type.Class);
    }

    [Theory]
    [InlineData("""{"kind":"placed","order":"17"}""", true)]
    [InlineData("""{"kind":"placed","order":"17","count":3}""", false)]
    [InlineData("""{"order":"17","count":3}""", false)]
    public async Task A_type_discriminator_is_no_renamed_member_and_hides_none(string json, bool runs)
    {
        var job = new NewJob("a", System.Text.Encoding.UTF8.GetBytes(json), JobTypeName.Of(typeof(Placed)), default);
        var commands = _store.GetWorkQueue<Placed>("q").Commands;
        await commands.EnqueueAsync(job, keepsReceipt: false, Cancel);
        Assert.Equal(runs ? 1 : 0, (await DrainAsync<Placed>()).Count);
        await commands.EnqueueAsync(job with { Id = "b" }, keepsReceipt: false, Cancel);
        Assert.Equal(runs ? 1 : 0, (await DrainAsync<OrderEvent>()).Count);
        Assert.Equal(new(0, 0, 0, runs ? 0 : 2), await commands.CountAsync(Cancel));
    }

    [Fact]
    public async Task Generated_contracts_do_the_same()
    {
        await _store.GetWorkQueue("q", Contracts.Default.OrderEvent).EnqueueAsync(new Placed("17", 3), cancellationToken: Cancel);
        await _store.GetWorkQueue("q", Contracts.Default.Placed).EnqueueAsync(new Placed("18", 3), cancellationToken: Cancel);
        Assert.Equal(new("17", 3), (await _store.GetWorkQueue("q", Contracts.Default.Placed).ReceiveAsync(Cancel)).Value);
        Assert.Equal(new Placed("18", 3), (await _store.GetWorkQueue("q", Contracts.Default.OrderEvent).ReceiveAsync(Cancel)).Value);
    }

    [Fact]
    public async Task A_collection_keeps_the_interface_that_it_was_enqueued_as()
    {
        await _store.GetWorkQueue<IEnumerable<int>>("q").EnqueueAsync(Enumerable.Range(1, 2), cancellationToken: Cancel);
        Assert.Equal([1, 2], Assert.Single(await DrainAsync<IEnumerable<int>>()));
    }

    private async Task<List<T>> DrainAsync<T>() => (await _store.GetWorkQueue<T>("q").DrainAsync()).ConvertAll(static job => job.Value);

    private async Task EnqueueAsync(params object[] jobs)
    {
        foreach (var job in jobs)
        {
            await _store.GetWorkQueue<object>("q").EnqueueAsync(job, cancellationToken: Cancel);
        }
    }

    private async Task EnqueueThreeWaysAsync<TBase, T>(T job)
        where T : notnull, TBase
    {
        await _store.GetWorkQueue<TBase>("q").EnqueueAsync(job, cancellationToken: Cancel);
        await _store.GetWorkQueue<T>("q").EnqueueAsync(job, cancellationToken: Cancel);
        await EnqueueAsync(job);
    }

    [JsonPolymorphic(TypeDiscriminatorPropertyName = "kind")]
    [JsonDerivedType(typeof(Placed), "placed")]
    [JsonDerivedType(typeof(Refunded), "refunded")]
    private abstract record OrderEvent(string Order);

    private sealed record Placed(string Order, int Items) : OrderEvent(Order);

    private sealed record Refunded(string Order) : OrderEvent(Order);

    private record Mail(string To);

    private record Invoice(string To, int Cents) : Mail(To);

    [JobType("reminder")]
    private sealed record Reminder(string To, int Cents, int Level) : Invoice(To, Cents), ICommand;

    private sealed record Created<T>(string To, T Entity) : Mail(To);

    private record Message<T>(T Content);

    private sealed record Urgent<T>(T Content, int Priority) : Message<T>(Content);

    private sealed class Recorder<T>(ConcurrentQueue<string> handled) : IJobHandler<T>
    {
        public Task HandleAsync(Job<T> job, CancellationToken cancellationToken)
        {
            handled.Enqueue($"{typeof(T).Name}: {job.Value!.GetType().Name}");
            return Task.CompletedTask;
        }
    }

    [JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
    [JsonSerializable(typeof(OrderEvent))]
    [JsonSerializable(typeof(Mail))]
    [JsonSerializable(typeof(Invoice))]
    private sealed partial class Contracts : JsonSerializerContext;
}
