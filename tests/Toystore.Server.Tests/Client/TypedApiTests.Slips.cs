using System.Text;
using System.Text.Json.Serialization;

namespace Toystore.Tests.Client;

/// <content>Slips in an application's code that would otherwise do harm without a word.</content>
public abstract partial class TypedApiTests
{
    [Fact]
    public async Task A_function_that_commits_inside_TransactAsync_commits_once_and_is_retried_after_a_conflict()
    {
        await Store.IncrementAsync("stock", 10, Cancel);
        var runs = 0;
        var result = await Store.TransactAsync(
            async transaction =>
            {
                await transaction.GetAsync<string>("price", Cancel);
                if (runs++ == 0)
                {
                    await Store.SetAsync("price", "3", cancellationToken: Cancel);
                }

                await transaction.Increment("stock", -1).CommitAsync(Cancel);
            },
            Cancel
        );
        Assert.Equal((true, 2, "9"), (result.IsCommitted, runs, await Store.GetStringAsync("stock", Cancel)));

        await Assert.ThrowsAsync<InvalidOperationException>(async () => await Store.TransactAsync(AddAfterCommitAsync, Cancel));
        Assert.Equal("8", await Store.GetStringAsync("stock", Cancel));

        static async Task AddAfterCommitAsync(ToystoreTransaction transaction)
        {
            await transaction.Increment("stock", -1).CommitAsync(Cancel);
            transaction.Increment("stock", -100);
        }
    }

    [Fact]
    public async Task A_task_is_refused_as_a_value_an_element_or_a_job_and_inside_one()
    {
        var task = Task.FromResult(new Address("Oslo", 1));
        Func<Task>[] calls =
        [
            async () => await Store.SetAsync("k", task, cancellationToken: Cancel),
            async () => await Store.SetAsync<object>("k", task, cancellationToken: Cancel),
            async () => await Store.SetAsync("k", new ValueTask<Address>(task), cancellationToken: Cancel),
            async () => await Store.SetAsync("k", new { Address = task }, cancellationToken: Cancel),
            async () => await Store.CreateTransaction().Set("k", task).CommitAsync(Cancel),
            async () => await Store.GetQueue<object>("k").EnqueueAsync(task, Cancel),
            async () => await Store.GetWorkQueue<object>("q").EnqueueAsync(task, cancellationToken: Cancel),
        ];
        foreach (var call in calls)
        {
            Assert.Contains("Await it", (await Assert.ThrowsAsync<ArgumentException>(call)).Message, StringComparison.Ordinal);
        }

        Assert.False(await Store.ExistsAsync("k", Cancel));
    }

    [Theory]
    [InlineData("""{"name":"ann","addresses":{"home":[{"town":"Oslo","floor":1}]}}""", "town")]
    [InlineData("""{"fullName":"ann","addresses":{}}""", "fullName")]
    [InlineData("""{"NAME":"ann","addresses":{"home":[{"city":"Oslo","floor":1,"removed":{"a":[1]}}]}}""", null)]
    [InlineData("""{"name":"ann","addresses":{"home":[{"city":"Oslo"},null]},"removed":1}""", null)]
    public async Task A_member_that_was_renamed_fails_every_read_and_one_that_was_added_or_removed_does_not(string json, string? stored)
    {
        await Store.CallAsync("SET", ["k", json], Cancel);
        for (var read = 0; read < 2; read++)
        {
            var problem = await Record.ExceptionAsync(async () => await Store.GetAsync<Customer>("k", Cancel));
            Assert.Equal(stored is null ? null : ToystoreError.WrongType, (problem as ToystoreException)?.Reason);
            Assert.Equal(
                stored is not null,
                problem?.Message.Contains($"[JsonPropertyName(\"{stored}\")]", StringComparison.Ordinal) ?? false
            );
        }
    }

    [Fact]
    public async Task What_the_serializer_skips_does_not_fail_a_read()
    {
        await Store.SetAsync("ignored", new Mail("ann"), cancellationToken: Cancel);
        await Store.CallAsync("SET", ["latin", Encoding.Latin1.GetBytes("""{"to":"bob","größe":2}""")], Cancel);
        Assert.Equal(new Mail("ann"), await Store.GetAsync<Mail>("ignored", Cancel));
        Assert.Equal(new Mail("bob"), await Store.GetAsync<Mail>("latin", Cancel));
    }

    private sealed record Mail(string To)
    {
        [JsonIgnore]
        public Encoding Encoding { get; } = Encoding.UTF8;
    }

    private sealed record Address(string City, int Floor);

    private sealed record Customer(string Name, Dictionary<string, List<Address?>> Addresses, string? Note = null);
}
