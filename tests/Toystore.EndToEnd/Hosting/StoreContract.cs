using System.Text;
using Toystore.Core;
using Toystore.Core.Placement;

namespace Toystore.EndToEnd.Hosting;

/// <summary>What every <see cref="IToystore"/> does, wherever it is: each case has keys of its own, so that all run at once.</summary>
internal static class StoreContract
{
    private static readonly WriteOptions LastWrite = new() { Policy = ConflictPolicy.LastWriteWins, Timeout = TimeSpan.FromSeconds(30) };
    private static readonly WriteOptions Beside = new() { Policy = ConflictPolicy.Siblings, Timeout = TimeSpan.FromSeconds(30) };

    private static readonly (string Name, Func<IToystore, Key, Task> Run)[] Cases =
    [
        ("what is written is read, with what goes with it", async (store, key) =>
        {
            var at = DateTimeOffset.UtcNow.AddHours(1);
            Done(await store.PutAsync(key, new Value(Bytes("v"), "text/x", at), LastWrite));
            var found = Assert.Single(await FoundAsync(store, key));
            Assert.Equal(
                ("v", "text/x", at.ToUnixTimeMilliseconds()),
                (Text(found), found.ContentType, found.ExpiresAt!.Value.ToUnixTimeMilliseconds())
            );
        }),
        ("an empty value is a value", async (store, key) =>
        {
            Done(await store.PutAsync(key, new Value(default), LastWrite));
            Assert.Equal("", Text(Assert.Single(await FoundAsync(store, key))));
        }),
        ("a key is any bytes", async (store, key) =>
        {
            var strange = Key.From((byte[])[.. key.Span, 0, 255, (byte)'/', (byte)'%', (byte)'.', (byte)'.', (byte)'/', 13, 10]);
            Done(await store.PutAsync(strange, new Value(Bytes("v")), LastWrite));
            Assert.Equal("v", Text(Assert.Single(await FoundAsync(store, strange))));
        }),
        ("a large value is whole", async (store, key) =>
        {
            var bytes = new byte[3_000_000];
            new Random(1).NextBytes(bytes);
            Done(await store.PutAsync(key, new Value(bytes), LastWrite));
            Assert.True(Assert.Single(await FoundAsync(store, key)).Bytes.Span.SequenceEqual(bytes));
        }),
        ("what was never there, was deleted, or has expired is not found", async (store, key) =>
        {
            Assert.NotNull(Assert.IsType<ReadOutcome.NotFound>(await store.GetAsync(key)).Context);
            Done(await store.DeleteAsync(key, LastWrite));
            Done(await store.PutAsync(key, new Value(Bytes("v")), LastWrite));
            Done(await store.DeleteAsync(key, LastWrite));
            Assert.IsType<ReadOutcome.NotFound>(await store.GetAsync(key));
            Done(await store.PutAsync(key, new Value(Bytes("v"), ExpiresAt: DateTimeOffset.UtcNow.AddMilliseconds(-1)), LastWrite));
            Assert.IsType<ReadOutcome.NotFound>(await store.GetAsync(key));
        }),
        ("concurrent writes stand beside each other until one has seen them all", async (store, key) =>
        {
            var first = Done(await store.PutAsync(key, new Value(Bytes("a")), Beside));
            Done(await store.PutAsync(key, new Value(Bytes("b")), Beside));
            var read = Assert.IsType<ReadOutcome.Found>(await store.GetAsync(key, new ReadOptions { Policy = ConflictPolicy.Siblings }));
            Assert.Equal(["a", "b"], read.Values.Select(Text).Order());
            Done(await store.PutAsync(key, new Value(Bytes("c")), Beside with { Context = first.Context }));
            Assert.Equal(["b", "c"], (await FoundAsync(store, key, ConflictPolicy.Siblings)).Select(Text).Order());
            Assert.Equal("c", Text(Assert.Single(await FoundAsync(store, key, ConflictPolicy.LastWriteWins))));
            read = Assert.IsType<ReadOutcome.Found>(await store.GetAsync(key, new ReadOptions { Policy = ConflictPolicy.Siblings }));
            Done(await store.PutAsync(key, new Value(Bytes("all")), Beside with { Context = read.Context }));
            Assert.Equal("all", Text(Assert.Single(await FoundAsync(store, key, ConflictPolicy.Siblings))));
        }),
        ("a condition holds, or nothing is written", async (store, key) =>
        {
            Assert.IsType<WriteOutcome.PreconditionFailed>(
                await store.PutAsync(key, new Value(Bytes("x")), LastWrite with { Precondition = new Precondition.Present() })
            );
            var made = Done(await store.PutAsync(key, new Value(Bytes("a")), LastWrite with { Precondition = new Precondition.Absent() }));
            Assert.IsType<WriteOutcome.PreconditionFailed>(
                await store.PutAsync(key, new Value(Bytes("x")), LastWrite with { Precondition = new Precondition.Absent() })
            );
            Done(
                await store.PutAsync(key, new Value(Bytes("b")), LastWrite with { Precondition = new Precondition.Unchanged(made.Context) })
            );
            Assert.IsType<WriteOutcome.PreconditionFailed>(
                await store.DeleteAsync(key, LastWrite with { Precondition = new Precondition.Unchanged(made.Context) })
            );
            Assert.Equal("b", Text(Assert.Single(await FoundAsync(store, key))));
        }),
        ("updates build on what is there, and none is lost", async (store, key) =>
        {
            var sums = await Task.WhenAll(
                Enumerable
                    .Range(0, 20)
                    .Select(async _ => Text(Done(await store.UpdateAsync(key, new Update.Add(1), LastWrite)).Update!.Value!.Value))
            );
            Assert.Equal(Enumerable.Range(1, 20).Select(sum => $"{sum}").Order(), sums.Order());
            Assert.Equal(5, Done(await store.UpdateAsync(key, new Update.Append(Bytes("abc")), LastWrite)).Update!.Length);
            Assert.Equal(
                NotDoneReason.NotANumber,
                Assert.IsType<WriteOutcome.NotDone>(await store.UpdateAsync(key, new Update.Add(1), LastWrite)).Reason
            );
            Assert.Equal("20abc", Text(Done(await store.UpdateAsync(key, new Update.Swap(null), LastWrite)).Update!.Value!.Value));
            Assert.IsType<ReadOutcome.NotFound>(await store.GetAsync(key));
        }),
        ("a write that is sent again is the same write", async (store, key) =>
        {
            var named = Beside with { RequestId = Guid.NewGuid() };
            Done(await store.PutAsync(key, new Value(Bytes("v")), named));
            Done(await store.PutAsync(key, new Value(Bytes("v")), named));
            Assert.Single(await FoundAsync(store, key, ConflictPolicy.Siblings));
        }),
        ("keys are listed, a page at a time", async (store, key) =>
        {
            var wanted = Enumerable.Range(0, 25).Select(i => $"{key}:{i}").Order(StringComparer.Ordinal).ToList();
            await Task.WhenAll(wanted.Select(async name => Done(await store.PutAsync(name, new Value(Bytes("v")), LastWrite))));
            var found = new List<string>();
            Key? next = null;
            do
            {
                var page = Assert.IsType<ListOutcome.Page>(
                    await store.ListAsync(
                        new ListOptions
                        {
                            Prefix = Key.From($"{key}:").Memory,
                            Limit = 10,
                            After = next,
                            Timeout = TimeSpan.FromSeconds(30),
                        }
                    )
                );
                Assert.True(page.Keys.Count <= 10);
                found.AddRange(page.Keys.Select(each => each.ToString()));
                next = page.Next;
            } while (next is not null);
            Assert.Equal(wanted, found.Order(StringComparer.Ordinal));
        }),
        ("what makes no sense is refused with a reason", async (store, key) =>
        {
            Assert.NotEmpty(Assert.IsType<ReadOutcome.Invalid>(await store.GetAsync(key, new ReadOptions { R = 99 })).Problem);
            Assert.NotEmpty(
                Assert.IsType<WriteOutcome.Invalid>(await store.PutAsync(key, new Value(Bytes("v")), LastWrite with { W = 99 })).Problem
            );
            Assert.NotEmpty(
                Assert
                    .IsType<WriteOutcome.Invalid>(
                        await store.PutAsync(key, new Value(Bytes("v")), LastWrite with { Context = new ContextToken("nonsense") })
                    )
                    .Problem
            );
            Assert.NotEmpty(Assert.IsType<ListOutcome.Invalid>(await store.ListAsync(new ListOptions { Limit = 0 })).Problem);
            Assert.IsType<ReadOutcome.NotFound>(await store.GetAsync(key));
        }),
        ("a value over the limit is refused", async (store, key) =>
        {
            Assert.Equal(
                NotDoneReason.TooLarge,
                Assert.IsType<WriteOutcome.NotDone>(await store.PutAsync(key, new Value(new byte[(16 << 20) + 1]), LastWrite)).Reason
            );
            Assert.IsType<ReadOutcome.NotFound>(await store.GetAsync(key));
        }),
        ("who is no longer interested is not kept waiting", async (store, key) =>
            await Assert.ThrowsAnyAsync<OperationCanceledException>(async () =>
                await store.GetAsync(key, cancellationToken: new CancellationToken(canceled: true))
            )
        ),
    ];

    /// <summary>Checks all of it; a failure names its case.</summary>
    public static async Task CheckAsync(IToystore store)
    {
        var problems = await Task.WhenAll(
            Cases.Select(
                async (each, i) =>
                {
                    try
                    {
                        await each.Run(store, $"contract{i}");
                        return null;
                    }
                    catch (Exception problem)
                    {
                        return $"{each.Name}: {problem}";
                    }
                }
            )
        );
        Assert.True(problems.All(static problem => problem is null), string.Join('\n', problems.OfType<string>()));
    }

    private static WriteOutcome.Done Done(WriteOutcome outcome) => Expect.Done(outcome);

    private static async Task<IReadOnlyList<Value>> FoundAsync(IToystore store, Key key, ConflictPolicy? policy = null) =>
        Assert
            .IsType<ReadOutcome.Found>(await store.GetAsync(key, new ReadOptions { Policy = policy, Timeout = TimeSpan.FromSeconds(30) }))
            .Values;

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private static string Text(Value value) => Encoding.UTF8.GetString(value.Bytes.Span);
}
