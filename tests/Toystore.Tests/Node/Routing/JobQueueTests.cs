using Toystore.Commands;
using Toystore.Core.Placement;
using Toystore.Node.Jobs;
using Toystore.Node.Routing;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Routing;

/// <summary>A job is named by its keys. Keys that begin with the same letter have the same leader and owners.</summary>
public sealed class JobQueueTests
{
    private static readonly Reply NoMajority = Errors.Of(ErrorCause.Unavailable, "no majority");

    private readonly ClientState _ordered = new() { OrdersAllSlots = true };
    private readonly Queue<Route> _routes = [];
    private JobQueue _queue = null!;

    [Fact]
    public void Slots_with_the_same_owners_share_a_batch() =>
        Run(() =>
        {
            Add(new ClientState(), "a1", "b1", "a2", "a1");
            var batches = TakeAll();
            Assert.Equal("a1 a1 a2 | b1", Show(batches));
            Assert.Equal([true, false], batches.Select(static batch => batch.IsShared));
        });

    [Fact]
    public void A_chain_across_leaders_is_one_batch_for_the_hub_and_its_later_jobs_wait() =>
        Run(() =>
        {
            Add(_ordered, "a1", "b1", "a2+c1");
            var batch = Take("a1 b1 a2+c1");
            Assert.True(batch.IsForHub);
            Add(_ordered, "d1", "d2");
            Assert.Empty(TakeAll());
            Succeed(batch);
            Assert.False(Take("d1 d2").IsForHub);
        });

    [Fact]
    public void A_job_that_waits_for_one_slot_keeps_its_place_in_the_others() =>
        Run(() =>
        {
            Add(null, "a1");
            var first = Take("a1");
            Add(null, "a1+b1", "b1", "b2");
            Take("b2");
            Succeed(first);
            Take("a1+b1 b1");
        });

    [Fact]
    public void A_job_that_is_sent_again_goes_before_the_later_jobs_of_its_client_and_of_its_slot() =>
        Run(() =>
        {
            Add(_ordered, "a1", "a2", "a3", "a4");
            var batch = Take("a1 a2 a3 a4");
            Add(null, "{a2}other");
            Answer(batch, Reply.Ok, Reply.SendAlone.Instance, Reply.SendAgain.Instance);
            Succeed(Take("a2 {a2}other"));
            Take("a3 a4");
        });

    [Fact]
    public void A_job_of_one_slot_that_the_hub_refuses_goes_to_its_own_leader() =>
        Run(() =>
        {
            var replies = Add(_ordered, "a1", "b1");
            Answer(Take("a1 b1"), NoMajority);
            Answer(Take("a1"), NoMajority);
            Assert.True(replies[0].IsCompleted);
            Take("b1");
        });

    [Fact]
    public void A_refused_job_is_not_sent_again_if_a_later_one_has_run() =>
        Run(() =>
        {
            Add(_ordered, "a1", "b1");
            Answer(Take("a1 b1"), NoMajority, Reply.Ok);
            Assert.Empty(TakeAll());
        });

    [Fact]
    public void A_job_that_waits_for_a_slow_batch_frees_its_other_slots_once() =>
        Run(async cluster =>
        {
            Add(null, "a1");
            var slow = Take("a1");
            Add(null, "a1+b1", "b1", "a1");
            await cluster.PassAsync(110);
            var next = Take("b1");
            Succeed(slow);
            await cluster.PassAsync(110);
            Assert.Empty(TakeAll());
            Succeed(next);
            Take("a1+b1 a1");
        });

    [Fact]
    public void Chains_that_need_the_hub_only_for_their_order_stay_apart_from_jobs_across_slots() =>
        Run(() =>
        {
            Add(null, "a1+b1");
            Add(_ordered, "a2", "b2");
            Assert.Equal("a1+b1 | a2 b2", Show(TakeAll()));
        });

    [Fact]
    public void A_slow_failure_makes_the_jobs_of_its_slot_late_but_not_those_of_other_slots() =>
        Run(async cluster =>
        {
            Add(_ordered, "a1");
            var batch = Take("a1");
            Add(_ordered, "b1");
            var behind = Add(null, "a1")[0];
            await cluster.PassAsync(4000);
            Answer(batch, NoMajority);
            Take("b1");
            Assert.Equal("TRYAGAIN", Asking.Text(await behind));
        });

    [Theory]
    [InlineData(null, "The command timed out behind other commands of its slot.")]
    [InlineData("The owners are slow.", "The owners are slow.")]
    public void A_job_that_runs_out_of_time_names_the_obstacle_of_its_last_attempt(string? obstacle, string expected) =>
        Run(async cluster =>
        {
            var reply = Add(null, "a1")[0];
            Answer(Take("a1"), new Reply.SendAgain("The leader is changing."));
            var last = Take("a1");
            await cluster.PassAsync(4000);
            Answer(last, new Reply.SendAgain(obstacle));
            Assert.Empty(TakeAll());
            Assert.Equal(Errors.Of(ErrorCause.Busy, expected), await reply);
        });

    [Fact]
    public void A_job_keeps_its_place_while_its_follow_up_runs() =>
        Run(async cluster =>
        {
            var followUp = new AfterRefusal();
            var job = new Job([Asking.WordsOf("del a1 b1")]) { Client = _ordered, Order = JobOrder.All };
            var reply = _queue.RunAsync(new PendingJob(job, home: null, Route.ToHub) { FollowUp = followUp }).AsTask();
            Add(_ordered, "c1");
            Answer(Take("a1+b1 c1"), NoMajority);
            await cluster.PassAsync(100);
            Add(null, "a1"); // a step of the follow-up
            Succeed(Take("a1"));
            Assert.Empty(TakeAll());
            followUp.SetResult(Reply.One);
            Assert.Equal(Reply.One, await reply);
            await cluster.PassAsync(1);
            Take("c1");
        });

    [Theory]
    [InlineData(1, 10_000)]
    [InlineData(10, 100)]
    [InlineData(10_000, 1)]
    [InlineData(1000, 1000)]
    public void The_work_is_linear_in_the_number_of_waiting_jobs(int keys, int connections) =>
        Run(() =>
        {
            const int Jobs = 10_000;
            var random = new Random(1);
            var clients = Enumerable.Range(0, connections).Select(static _ => new ClientState { OrdersAllSlots = true }).ToList();
            var replies = Enumerable.Range(0, Jobs).SelectMany(job => Add(clients[job % connections], KeyOf(random.Next(keys)))).ToList();
            while (TakeAll() is { Count: > 0 } batches)
            {
                batches.ForEach(Succeed);
            }

            Assert.DoesNotContain(replies, static reply => !reply.IsCompleted);
            Assert.InRange(_queue.Visits, Jobs, 4 * Jobs);
        });

    [Fact]
    public void A_leader_that_answers_nothing_gets_each_job_only_a_few_times_before_all_are_paused() =>
        Run(() =>
        {
            const int Jobs = 1000;
            Add(null, [.. Enumerable.Range(0, Jobs).Select(static index => $"{{a1}}{index}")]);
            var sent = 0;
            while (TakeAll() is [var batch])
            {
                sent += batch.Jobs.Count;
                Answer(batch);
            }

            Assert.InRange(sent, 2 * Jobs, 4 * Jobs);
        });

    [Fact]
    public void A_job_is_not_late_for_the_time_that_the_one_ahead_has_waited_for_a_working_lane() =>
        Run(async cluster =>
        {
            Add(null, "{a1}x");
            var behind = Add(null, "{a1}y+b1")[0];
            await cluster.PassAsync(10_000);
            var ahead = _queue.Take(_routes.Peek(), JobBatch.SlotsMax, succeededAt: cluster.Time.GetTimestamp())!;
            Answer(ahead, Errors.Of(ErrorCause.Busy, "refused"));
            Take("{a1}y+b1");
            Assert.False(behind.IsCompleted);
        });

    [Fact]
    public void A_list_is_woken_once_after_all_its_jobs_of_a_batch_have_ended() =>
        Run(() =>
        {
            var list = new Receiver();
            var client = new ClientState { OrdersAllSlots = true };
            foreach (var number in Enumerable.Range(0, 3))
            {
                var job = new Job([Asking.WordsOf($"del a{number}")]) { Client = client, Order = JobOrder.All };
                _queue.Add(new PendingJob(job, job.OnlySlot, new Route(RouteKind.SameOwners)) { Receiver = list, NumberInList = number });
            }

            Answer(Take("a0 a1 a2"), Reply.Ok, Reply.Ok);
            Succeed(Take("a2"));
            Assert.Equal(["0", "1", "wake", "2", "wake"], list);
        });

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Whatever_leaders_answer_each_job_runs_once_and_in_the_order_of_its_client(int seed) =>
        Run(async cluster =>
        {
            const int Jobs = 3000;
            var random = new Random(seed);
            var clients = Enumerable.Range(0, 8).Select(static index => new ClientState { OrdersAllSlots = index % 2 == 0 }).ToList();
            var underway = new List<OutgoingBatch>();
            var ran = new List<PendingJob>();
            for (var step = 0; ran.Count < Jobs; step++)
            {
                Assert.True(step < 10 * Jobs, "Some job is never sent.");
                if (step < Jobs)
                {
                    var keys = Enumerable.Range(0, random.Next(5) == 0 ? 3 : 1).Select(_ => KeyOf(random.Next(30)));
                    Add(clients[random.Next(clients.Count)], string.Join('+', keys));
                }

                underway.AddRange(random.Next(3) == 0 ? TakeAll() : []);
                Assert.Distinct(underway.SelectMany(static batch => batch.Jobs.SelectMany(SlotsOf).Distinct()));
                if (underway.Count > 0)
                {
                    var batch = underway[random.Next(underway.Count)];
                    var done = batch.Jobs.Take(random.Next(3 * batch.Jobs.Count)).ToList();
                    Reply[] next = random.Next(2) == 0 ? [] : [random.Next(2) == 0 ? Reply.SendAgain.Instance : Reply.SendAlone.Instance];
                    ran.AddRange(done);
                    underway.Remove(batch);
                    Answer(batch, [.. done.Select(static _ => Reply.Ok).Concat(next).Take(batch.Jobs.Count)]);
                }

                await cluster.PassAsync(step % 4 == 0 ? 1 : 0);
            }

            Assert.Distinct(ran.Select(static job => job.Number));
            foreach (var numbers in ran.GroupBy(static job => (job.Job.Client, job.Chain), static job => job.Number))
            {
                Assert.Equal(numbers.Order(), numbers);
            }
        });

    private static string KeyOf(int number) => $"{"abc"[number % 3]}{number}";

    private static Slot[] SlotsOf(PendingJob job) => job.Slots.ToArray();

    private static string Show(List<OutgoingBatch> batches) =>
        string.Join(" | ", batches.Select(static batch => string.Join(' ', batch.Jobs.Select(NameOf))));

    private static string NameOf(PendingJob job) => string.Join('+', job.Job.Keys.ToArray());

    private List<Task<Reply>> Add(ClientState? client, params string[] names) =>
        [
            .. names.Select(name =>
            {
                var job = new Job([Asking.WordsOf($"del {name.Replace('+', ' ')}")]) { Client = client, Order = JobOrder.All };
                var route = job.OnlySlot is null ? Route.ToHub : new Route(RouteKind.SameOwners, Lane: name.TrimStart('{')[0]);
                return _queue.RunAsync(new PendingJob(job, job.OnlySlot, route)).AsTask();
            }),
        ];

    private OutgoingBatch Take(string expected)
    {
        var batches = TakeAll();
        Assert.Equal(expected, Show(batches));
        return batches[0];
    }

    private List<OutgoingBatch> TakeAll()
    {
        var batches = new List<OutgoingBatch>();
        while (_routes.TryDequeue(out var route))
        {
            while (!_queue.TryEndSending(route))
            {
                if (_queue.Take(route, JobBatch.SlotsMax, succeededAt: long.MinValue) is { } batch)
                {
                    batches.Add(batch);
                }
            }
        }

        return batches;
    }

    private void Succeed(OutgoingBatch batch) => Answer(batch, [.. batch.Jobs.Select(static _ => Reply.Ok)]);

    private void Answer(OutgoingBatch batch, params Reply[] replies) =>
        _queue.Answer(batch, replies, shareOfTime: 0, hasSucceeded: replies.Contains(Reply.Ok));

    private void Run(Action scenario) =>
        Run(_ =>
        {
            scenario();
            return Task.CompletedTask;
        });

    private void Run(Func<TestCluster, Task> scenario) =>
        TestCluster.Run(cluster =>
        {
            _queue = new JobQueue(TimeSpan.FromSeconds(4), cluster.Time, _routes.Enqueue);
            return scenario(cluster);
        });

    private sealed class AfterRefusal : TaskCompletionSource<Reply>, IFollowUp
    {
        public bool Follows(Job job, Reply reply) => reply == NoMajority;

        public ValueTask<Reply> RunAsync(Job job, Reply reply) => new(Task);
    }

    private sealed class Receiver : List<string>, IJobReceiver
    {
        public void End(int number, Reply? reply, Exception? problem) => Add($"{number}");

        public void Wake() => Add("wake");
    }
}
