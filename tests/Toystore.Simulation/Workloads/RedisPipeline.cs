using Toystore.Commands;
using Toystore.Node;
using Toystore.Node.Jobs;
using Toystore.Node.Requests;
using Toystore.Node.Routing;
using Toystore.Simulation.Linearizability;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// Requests that a Redis client has sent together, served as the endpoint does it. <c>GET</c> and plain <c>SET</c> try a batch, and
/// <see cref="PathChooser"/> chooses the path of all else. <see cref="ConnectionRuns"/> says when a request waits for the earlier ones.
/// </summary>
/// <remarks>
/// <see cref="PackedReads"/> try a batch whenever no job is under way. These pipelines are too short for <see cref="PackedReadChoice"/>.
/// </remarks>
internal sealed class RedisPipeline(NodeEngine engine, SessionKeys keys)
{
    private readonly ConnectionRuns _runs = new(keys.Client);
    private OpenBatch? _batch;

    private OpenBatch Batch => _batch ??= new OpenBatch(engine.BatchAfter(null), keys);

    /// <summary>Runs the requests, and reports their replies in the same order.</summary>
    public async Task RunAsync(IEnumerable<Call> calls, Action<Call, Reply> report)
    {
        _runs.EndRun();
        _runs.OrderOfCluster = engine.Commands.Order;
        var reported = Task.CompletedTask;
        foreach (var call in calls)
        {
            var job = new Job([.. call.Request.ToSend().Select(static words => Words.Of(words.AsEnumerable<object>()).Kept())])
            {
                IsTransaction = call.Request.Form == RequestForm.Transaction,
            };
            if (MayBePackedRead(job))
            {
                await WaitForTurnAsync(job, RunKind.PackedRead);
                if (Batch.TryRun(job.Commands[0]) is { } reading)
                {
                    _runs.Add(InRun(job.Commands[0], RunKind.PackedRead));
                    reported = ReportAsync(reported, call, reading);
                    continue;
                }
            }

            var kind = KindOf(job, suitsBatch: call.Request is { IsPlain: true, Commands: [{ Name: "GET" or "SET" }] });
            await WaitForTurnAsync(job, kind);
            var running = kind == RunKind.Batched ? TryAddToBatch(job.Commands[0]) : null;
            if (running is null)
            {
                EndBatch();
                if (kind == RunKind.Batched)
                {
                    kind = RunKind.Direct;
                }

                await WaitForTurnAsync(job, kind);
            }

            foreach (var words in job.Commands)
            {
                _runs.Add(InRun(words, kind));
            }

            running ??= kind == RunKind.Direct ? keys.DispatchAsync(job.Commands[0]).AsTask() : keys.RunAsync(job).AsTask();
            reported = ReportAsync(reported, call, running);
        }

        EndBatch();
        await reported;

        async Task WaitForTurnAsync(Job job, RunKind kind)
        {
            if (job.Commands.Any(words => _runs.MustWait(InRun(words, kind))))
            {
                EndBatch();
                await reported;
                _runs.EndRun();
            }
        }

        async Task ReportAsync(Task earlier, Call call, Task<Reply> running)
        {
            await earlier;
            report(call, await running);
        }
    }

    private static RunRequest InRun(WordList words, RunKind kind) => new(words, words.Command!.KeysOf(words), words.Command.IsWrite, kind);

    private bool MayBePackedRead(Job job) =>
        _runs.OrderOfCluster != JobOrder.None
        && keys.Client.Jobs == 0
        && job is { IsTransaction: false, Commands: [var words] }
        && PackedReads.Suits(words.Command!, words);

    private RunKind KindOf(Job job, bool suitsBatch)
    {
        if (job.IsTransaction)
        {
            return job.OnlySlot is null ? RunKind.InWideTransaction : RunKind.Job;
        }

        var words = job.Commands[0];
        if (keys.Paths.PathOf(words.Command!, words) != CommandPath.AnyOwner)
        {
            return words.Command!.IsScript ? RunKind.Script : RunKind.Job;
        }

        var plain = suitsBatch ? RunKind.Batched : RunKind.Direct;
        if (
            !_runs.ShouldFollowJobs(InRun(words, plain))
            || keys.Paths.PathOf(words.Command!, words, followsJobs: true) == CommandPath.AnyOwner
        )
        {
            return plain;
        }

        _runs.NotePlainAsJob();
        return RunKind.Job;
    }

    // Returns null if the batch does not take the request.
    private Task<Reply>? TryAddToBatch(WordList words)
    {
        var batch = Batch;
        var key = words.Key(1).ToString();
        if (!words.Command!.IsWrite && batch.Gets.TryGetValue(key, out var earlier))
        {
            return earlier; // as at the endpoint, two GETs of a key never run alone side by side
        }

        var findReply = words.Command.IsWrite ? batch.TryWrite(words, keys.Now) : batch.TryRead(words);
        var running = findReply is null ? null : FinishAsync(batch.ReplyAsync(findReply));
        if (running is not null && !words.Command.IsWrite)
        {
            batch.Gets[key] = running;
        }

        return running;

        async Task<Reply> FinishAsync(Task<Reply?> batched) => await batched ?? await keys.DispatchAsync(words);
    }

    private void EndBatch()
    {
        _runs.EndBatch();
        _batch?.End();
        _batch = null;
    }

    // A request's reply is null if the request has left nothing behind, and has to run alone.
    private sealed class OpenBatch(RequestBatch batch, SessionKeys keys)
    {
        private readonly List<Func<Reply?>> _requests = [];
        private readonly TaskCompletionSource<Task<List<Reply?>>> _ending = new();
        private int _reads;
        private int _writes;
        private bool _repeatsPackedReads;

        public Dictionary<string, Task<Reply>> Gets { get; } = [];

        public Func<Reply?>? TryRead(WordList words)
        {
            var buffer = new byte[RequestBatch.ValueBytesMax];
            var read = batch.TryRead(words.Key(1), buffer, out var range);
            if (read == BatchRead.NotTaken)
            {
                return null;
            }

            var number = _reads++;
            Reply local = read == BatchRead.Found ? new Reply.Bulk(buffer.AsMemory(range)) : Reply.Null.Instance;
            return () =>
                !batch.IsConfirmed(number) ? null
                : !batch.TryValueOf(number, out var sent) ? local
                : sent is { } value ? new Reply.Bulk(value.ToArray())
                : Reply.Null.Instance;
        }

        // From the first packed read that is not confirmed, all run again as jobs, in their order.
        public Task<Reply>? TryRun(WordList words)
        {
            if (PackedReads.TryBegin(batch, words, out _) is not { } local)
            {
                return null;
            }

            var number = _reads++;
            Task<Reply>? asJob = null;
            return FinishAsync();

            async Task<Reply> FinishAsync() => await ReplyAsync(Settle) ?? await asJob!;

            Reply? Settle()
            {
                _repeatsPackedReads |= !batch.IsConfirmed(number);
                asJob = _repeatsPackedReads ? keys.RunAsync(words).AsTask() : null;
                return _repeatsPackedReads ? null : local;
            }
        }

        public Func<Reply?>? TryWrite(WordList words, DateTimeOffset now)
        {
            var expiry = words.Count == 5 ? Expiry.Moment(words, 3, now, "set", out _) : null;
            if (!batch.TryWrite(words.Key(1), words[2], expiry))
            {
                return null;
            }

            var number = _writes++;
            return () =>
                batch.AttemptOf(number).Outcome switch
                {
                    null => null,
                    WriteOutcome.Done => Reply.Ok,
                    var outcome => Errors.Of(outcome),
                };
        }

        public async Task<Reply?> ReplyAsync(Func<Reply?> findReply)
        {
            var index = _requests.Count;
            _requests.Add(findReply);
            var replies = await await _ending.Task;
            return replies[index];
        }

        public void End() => _ending.SetResult(EndAsync());

        private async Task<List<Reply?>> EndAsync()
        {
            await batch.EndAsync();
            var replies = _requests.ConvertAll(static findReply => findReply());
            batch.Clear();
            return replies;
        }
    }
}
