using Toystore.Commands;
using Toystore.Node;
using Toystore.Node.Jobs;
using Toystore.Node.Requests;
using Toystore.Node.Routing;
using Toystore.Simulation.Linearizability;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// Requests that a Redis client has sent together, served as the endpoint does it. <c>GET</c> and plain <c>SET</c> try a batch, and
/// <see cref="SessionKeys"/> chooses the path of all else. A request waits for the earlier ones if it shares a written key with one that is
/// not in the same queue. That rule is a copy of the endpoint's <c>Claims</c>, which the simulator cannot reference: change both together.
/// </summary>
internal sealed class RedisPipeline(NodeEngine engine, SessionKeys keys)
{
    private readonly List<(Job Job, Lane Lane)> _underway = [];
    private OpenBatch? _batch;

    private enum Lane
    {
        Unordered,
        SlotQueue,
        HubQueue,
    }

    /// <summary>Runs the requests, and reports their replies in the same order.</summary>
    public async Task RunAsync(IEnumerable<Call> calls, Action<Call, Reply> report)
    {
        var reported = Task.CompletedTask;
        foreach (var call in calls)
        {
            var job = new Job([.. call.Request.ToSend().Select(static words => Words.Of(words.AsEnumerable<object>()).Kept())])
            {
                IsTransaction = call.Request.Form == RequestForm.Transaction,
            };
            var suitsBatch = call.Request is { IsPlain: true, Commands: [{ Name: "GET" or "SET" }] };
            var isJob = !suitsBatch && IsJob(job);
            var lane = isJob ? QueueOf(job) : Lane.Unordered;
            if (Clashes(job, lane))
            {
                EndBatch();
                await reported;
                _underway.Clear();
            }

            _underway.Add((job, lane));
            var running = suitsBatch ? TryAddToBatch(job.Commands[0]) : null;
            if (running is null)
            {
                EndBatch();
                running = isJob ? keys.RunAsync(job).AsTask() : keys.DispatchAsync(job.Commands[0]).AsTask();
            }

            reported = ReportAsync(reported, call, running);
        }

        EndBatch();
        await reported;

        async Task ReportAsync(Task earlier, Call call, Task<Reply> running)
        {
            await earlier;
            report(call, await running);
        }
    }

    private static Lane QueueOf(Job job) =>
        job.OnlySlot is not null ? Lane.SlotQueue
        : job is { IsScriptOrTransaction: true, IsTransaction: false } ? Lane.HubQueue
        : Lane.Unordered;

    private static bool WritesKeyOf(Job writer, Job other) =>
        writer.Commands.Any(words => words.Command!.IsWrite && new Job([words]).Keys.ToArray().Intersect(other.Keys.ToArray()).Any());

    private bool IsJob(Job job)
    {
        var followsJobs = Clashes(job, Lane.Unordered) && !Clashes(job, QueueOf(job));
        return job.IsTransaction || keys.PathOf(job.Commands[0].Command!, job.Commands[0], followsJobs) != CommandPath.AnyOwner;
    }

    private bool Clashes(Job job, Lane lane) =>
        _underway.Exists(earlier =>
            (lane == Lane.Unordered || lane != earlier.Lane) && (WritesKeyOf(job, earlier.Job) || WritesKeyOf(earlier.Job, job))
        );

    // Returns null if the batch does not take the request.
    private Task<Reply>? TryAddToBatch(WordList words)
    {
        var batch = _batch ??= new OpenBatch(engine.BatchAfter(null));
        var findReply = words.Command!.IsWrite ? batch.TryWrite(words, keys.Now) : batch.TryRead(words);
        return findReply is null ? null : FinishAsync(batch.ReplyAsync(findReply));

        async Task<Reply> FinishAsync(Task<Reply?> batched) => await batched ?? await keys.DispatchAsync(words);
    }

    private void EndBatch()
    {
        _batch?.End();
        _batch = null;
    }

    // A request's reply is null if the request has left nothing behind, and has to run alone.
    private sealed class OpenBatch(RequestBatch batch)
    {
        private readonly List<Func<Reply?>> _requests = [];
        private readonly TaskCompletionSource<Task<List<Reply?>>> _ending = new();
        private int _reads;
        private int _writes;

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

        public Func<Reply?>? TryWrite(WordList words, DateTimeOffset now)
        {
            var expiry = words.Count == 5 ? Expiry.Moment(words, 3, now, "set", out _) : null;
            if (!batch.TryWrite(words.Key(1), words[2], expiry))
            {
                return null;
            }

            var number = _writes++;
            return () =>
                batch.OutcomeOf(number) switch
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
