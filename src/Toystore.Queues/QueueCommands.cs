using System.Diagnostics;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Toystore.Core;

namespace Toystore.Queues;

/// <summary>Calls the <see cref="QueueScripts"/> of one queue, and reads their replies.</summary>
internal sealed partial class QueueCommands(IToystore store, QueueKeys keys, WorkQueueOptions options)
{
    /// <summary>The time after which a call stops retrying.</summary>
    public static readonly TimeSpan RetryTime = TimeSpan.FromSeconds(30);

    /// <summary>The pause before every retry but the first.</summary>
    public static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    private const int TakenAtOnce = 32;

    private static readonly string HostName = FormattableString.Invariant($"{Environment.MachineName}:{Environment.ProcessId}");

    // Producers pass only these keys, since each key that is passed costs a read.
    private readonly (string, Key)[] _keys =
    [
        ("jobs", keys.Jobs),
        ("states", keys.States),
        ("waiting", keys.Waiting),
        ("leased", keys.Leased),
        ("dead", keys.Dead),
        ("completed", keys.Completed),
        ("signal", keys.Signal),
        ("clock", keys.Clock),
    ];
    private readonly (string, Key)[] _moreKeys = [("index", keys.Index), ("control", keys.Control)];

    /// <summary>The name of the queue.</summary>
    public string Name => keys.Name;

    /// <summary>The store.</summary>
    public IToystore Store => store;

    /// <summary>The options.</summary>
    public WorkQueueOptions Options => options;

    /// <summary>The number of jobs at which enqueueing is refused.</summary>
    public int Capacity => options.Capacity;

    /// <inheritdoc cref="WorkerOptions.StartsEarly"/>
    public bool StartsEarly => options is WorkerOptions { StartsEarly: true };

    /// <summary>A value that is equal for all uses of this queue through one client or node.</summary>
    public (object Origin, int Database, string Name) Identity => (IHasOrigin.Of(store) ?? (object)store, IHasDatabase.Of(store), Name);

    /// <summary>The local clock, which only measures intervals.</summary>
    public TimeProvider Time { get; } = IHasClock.Of(store);

    /// <summary>Returns a random id for a job or a caller.</summary>
    public static string NewId() => RandomNumberGenerator.GetHexString(24, lowercase: true);

    /// <summary>Returns a time as scripts count it.</summary>
    public static long Milliseconds(TimeSpan time) => (long)Math.Ceiling(time.TotalMilliseconds);

    /// <summary>Returns true if this queue uses the same client or node as a store, in any database.</summary>
    public bool IsIn(IToystore? other) => other is not null && Identity.Origin == (IHasOrigin.Of(other) ?? (object)other);

    /// <summary>Returns the error for a batch of jobs of which the queue has taken only some.</summary>
    public static ToystoreException Full() =>
        new($"{QueueScripts.IsFull}. Add workers, delete dead letters, or raise Capacity.") { Reason = ToystoreError.QueueFull };

    /// <summary>True if a retry may succeed.</summary>
    public static bool IsTransient(ToystoreException failure) =>
        failure.Reason is ToystoreError.OutcomeUnknown or ToystoreError.Unavailable or ToystoreError.Overloaded;

    /// <summary>
    /// Adds a job. Returns false if its id is known. Without <paramref name="keepsReceipt"/>, that may be because of this call's own first
    /// try.
    /// </summary>
    public async Task<bool> EnqueueAsync(NewJob job, bool keepsReceipt, CancellationToken cancellationToken)
    {
        var command = EnqueueOf(keepsReceipt ? [.. _keys, ReceiptOf(NewId())] : _keys, job);
        return IsTrue(await WriteAsync($"Enqueueing job {job.Id}", command, cancellationToken));
    }

    /// <summary>Adds a job as part of a transaction.</summary>
    public ToystoreTransaction EnqueueIn(ToystoreTransaction transaction, NewJob job)
    {
        transaction.RequireStoreOf(store);
        return transaction.Append(EnqueueOf(_keys, job));
    }

    /// <summary>Sends a receiver's request once. It cannot be cancelled, because the reply may hold jobs.</summary>
    public async Task<SyncReply> SyncAsync(SyncRequest request)
    {
        var reply = await RunAsync("Receiving or settling jobs", SyncOf(request), CancellationToken.None);
        if (
            reply is not CommandOutcome.Many([var settled, var renewed, var received, var deadLettered, var wait, var counts, var parkings])
        )
        {
            throw new ToystoreException($"A request to the queue {Name} arrived twice, and its first reply was lost.", mayBeDone: true);
        }

        return new SyncReply(
            [.. Items(settled).Select(IsTrue)],
            [.. Items(renewed).Select(IsTrue)],
            [.. Items(received).Select(job => DeliveryOf(Items(job), request.Token))],
            [.. Items(deadLettered).Select(Items).Select(static job => ($"{job[0]}", $"{job[1]}"))],
            TimeSpan.FromMilliseconds(Number(wait)),
            CountsOf(counts),
            Number(parkings)
        );
    }

    /// <summary>Waits up to five seconds for the signal that jobs may be due. Returns true if it has come.</summary>
    public Task<bool> WaitForSignalAsync() => WaitForItemAsync(keys.Signal);

    /// <summary>Waits up to five seconds for the parkings to go up from a number. Returns true if they have.</summary>
    public Task<bool> WaitForParkingAsync(long parkings) => WaitForItemAsync(keys.SignalAfter(parkings));

    /// <summary>Counts the jobs.</summary>
    public async ValueTask<WorkQueueCounts> CountAsync(CancellationToken cancellationToken) =>
        CountsOf(await ReadAsync("Counting jobs", QueueScripts.Count.With(_keys), cancellationToken));

    /// <summary>Returns the present dead letters, without their values. A job that fails again meanwhile is not repeated.</summary>
    public async IAsyncEnumerable<DeadLetter<T>> DeadLettersAsync<T>([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var from = "-inf";
        string? to = null;
        while (true)
        {
            var command = QueueScripts.ReadDeadLetters.With(WideKeys(), ("from", from), ("to", to ?? "+inf"));
            var reply = Items(await ReadAsync("Reading dead letters", command, cancellationToken));
            to ??= $"{reply[0]}";
            var page = Items(reply[1]);
            if (page.Count == 0)
            {
                yield break;
            }

            foreach (var letter in page.Select(Items))
            {
                yield return new DeadLetter<T>($"{letter[0]}", Bytes(letter[1]), (int)Number(letter[2]), $"{letter[3]}", TimeOf(letter[4]))
                {
                    Type = $"{letter[6]}",
                    StableType = $"{letter[7]}",
                };
                from = $"({letter[5]}";
            }
        }
    }

    /// <summary>Runs a script that retries, runs, deletes or cancels a job. Returns false if it finds none with this id.</summary>
    public async ValueTask<bool> TakeAsync(QueueScript script, string id, CancellationToken cancellationToken)
    {
        ArgumentException.ThrowIfNullOrEmpty(id);
        return IsTrue(await WriteAsync($"Changing job {id}", script.With(WideKeys(NewId()), ("id", id)), cancellationToken));
    }

    /// <summary>Runs the script that retries or deletes a dead letter on all that are there now. Returns their number.</summary>
    public async Task<long> TakeDeadLettersAsync(QueueScript script, CancellationToken cancellationToken)
    {
        var taken = 0L;
        await foreach (var ids in DeadLettersAsync<object>(cancellationToken).Select(static letter => letter.Id).Chunk(TakenAtOnce))
        {
            var results = await Task.WhenAll(ids.Select(id => TakeAsync(script, id, cancellationToken).AsTask()));
            taken += results.Count(static wasThere => wasThere);
        }

        return taken;
    }

    // A refusal is thrown at once, as by other typed calls. An unknown outcome is resolved by repeating the script.
    private async Task<CommandOutcome> WriteAsync(string operation, ToystoreCommand command, CancellationToken cancellationToken)
    {
        var began = Time.GetTimestamp();
        var mayBeDone = false;
        while (true)
        {
            try
            {
                return await RunAsync(operation, command, cancellationToken);
            }
            catch (ToystoreException failure) when (mayBeDone)
            {
                if (!IsTransient(failure) || Time.GetElapsedTime(began) >= RetryTime)
                {
                    throw new ToystoreException(
                        $"{operation} in the queue {Name} was not confirmed. Repeat the call with the same id.",
                        mayBeDone: true,
                        failure
                    );
                }

                await Task.Delay(RetryPause, Time, cancellationToken);
            }
            catch (ToystoreException failure) when (failure.MayBeDone)
            {
                mayBeDone = true;
            }
        }
    }

    private ValueTask<CommandOutcome> ReadAsync(string operation, ToystoreCommand command, CancellationToken cancellationToken) =>
        RunAsync(operation, command with { Name = "EVAL_RO" }, cancellationToken);

    private ValueTask<CommandOutcome> RunAsync(string operation, ToystoreCommand command, CancellationToken cancellationToken) =>
        store.RequireReplyAsync($"{operation} in the queue {Name}", new([command]), cancellationToken);

    // The item stays there for other receivers. Stores cannot cancel the wait.
    private async Task<bool> WaitForItemAsync(Key list)
    {
        var command = KeyCommand.Of("BLMOVE", list, list.Memory, "LEFT", "LEFT", KeyCommand.WaitMax.TotalSeconds);
        return await store.ReplyAsync(command, CancellationToken.None) is CommandOutcome.Text;
    }

    private (string, Key)[] WideKeys() => [.. _keys, .. _moreKeys];

    private (string, Key)[] WideKeys(string caller) => [.. _keys, .. _moreKeys, ReceiptOf(caller)];

    private (string, Key) ReceiptOf(string caller) => ("receipt", keys.ReceiptOf(caller));

    private ToystoreCommand EnqueueOf((string, Key)[] scriptKeys, NewJob job) =>
        QueueScripts.Enqueue.With(
            scriptKeys,
            ("id", job.Id),
            ("payload", job.Payload),
            ("delay", Milliseconds(job.Delay)),
            ("dueTime", job.DueAt is { } due ? Milliseconds(due - DateTimeOffset.UnixEpoch) : ""),
            ("capacity", options.Capacity),
            ("class", job.Type.Class),
            ("stableName", job.Type.Stable),
            ("traceParent", Activity.Current?.Id ?? ""),
            ("traceState", Activity.Current?.TraceStateString ?? "")
        );

    private ToystoreCommand SyncOf(SyncRequest request)
    {
        List<(string, object)> arguments =
        [
            ("host", HostName),
            ("token", request.Token),
            ("sequence", request.Sequence),
            ("answered", request.Answered),
            ("isolates", request.Isolates ? 1 : 0),
            ("consumersJson", request.Consumers),
            ("settlements", request.Settlements.Count),
            ("renewals", request.Renewals.Count),
        ];
        foreach (var wanted in request.Wanted)
        {
            arguments.Add(("wanted", wanted));
        }

        foreach (var settlement in request.Settlements)
        {
            var (job, action, error) = settlement;
            var problem = ErrorText.Cut(error, ErrorText.BriefBytesMax);
            var detail = settlement.KeepsDetail ? ErrorText.Cut(error, ErrorText.DetailBytesMax) : [];
            arguments.AddRange(
                ("id", job.Id),
                ("holder", job.Token),
                ("action", action.ToString()),
                ("problem", problem),
                ("detail", detail)
            );
        }

        foreach (var job in request.Renewals)
        {
            arguments.AddRange(("id", job.Id), ("holder", job.Token));
        }

        return QueueScripts.Sync.With(WideKeys(request.Receiver), CollectionsMarshal.AsSpan(arguments));
    }

    private static Delivery DeliveryOf(IReadOnlyList<CommandOutcome> job, string token) =>
        new($"{job[0]}", token, Bytes(job[1]), (int)Number(job[2]), TimeSpan.FromMilliseconds(Number(job[3])), $"{job[4]}", $"{job[5]}")
        {
            Type = new($"{job[6]}", $"{job[9]}"),
            IsSuspect = IsTrue(job[7]),
            Consumer = (int)Number(job[8]) - 1,
        };

    private static WorkQueueCounts CountsOf(CommandOutcome reply)
    {
        var counts = Items(reply);
        return new(Number(counts[0]), Number(counts[1]), Number(counts[2]), Number(counts[3]));
    }

    private static DateTimeOffset TimeOf(CommandOutcome reply) => DateTimeOffset.FromUnixTimeMilliseconds(Number(reply));

    private static DateTimeOffset? TimeOrNullOf(CommandOutcome reply) => Number(reply) > 0 ? TimeOf(reply) : null;

    private static IReadOnlyList<CommandOutcome> Items(CommandOutcome reply) => ((CommandOutcome.Many)reply).Items;

    private static ReadOnlyMemory<byte> Bytes(CommandOutcome reply) => ((CommandOutcome.Text)reply).Bytes;

    private static long Number(CommandOutcome reply) => ((CommandOutcome.Number)reply).Value;

    private static bool IsTrue(CommandOutcome reply) => Number(reply) == 1;
}

/// <summary>A job that is about to be enqueued. <c>Type</c> is the type that its payload was made of.</summary>
internal sealed record NewJob(string Id, ReadOnlyMemory<byte> Payload, JobTypeName Type, TimeSpan Delay)
{
    /// <summary>The due time, if one was given. <c>Delay</c> is then the time until it, by the local clock.</summary>
    public DateTimeOffset? DueAt { get; init; }
}
