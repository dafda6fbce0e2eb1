using System.Text;
using Toystore.Commands;
using Toystore.Simulation.Chances;
using Toystore.Simulation.Faults;
using Toystore.Simulation.Linearizability;
using Toystore.Simulation.Worlds;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// Redis clients that contend for a few keys. Their histories must be linearizable (<see cref="OrderSearch"/>). Errors alone would satisfy
/// that, so every request must succeed in a run without faults, and every key must be readable at the end of any run. If only one
/// node fails, no write at another node may end as unknown, except a plain <c>SET</c>.
/// </summary>
internal sealed class OrderClients(World world, OrderPlan plan)
{
    private const int AuditTries = 30;
    private const int VisitorsMax = 6;

    private readonly List<Episode> _episodes = [];

    public IEnumerable<Call> Calls => _episodes.SelectMany(static episode => episode.Calls);

    private TimeSpan Now => TimeSpan.FromTicks(world.Loop.Now);

    /// <summary>Sends pipelines to any node, until the world's time has come.</summary>
    public Task RunAsync(long until)
    {
        if (plan.HasRaces)
        {
            return plan.HasLateElements ? StageAsync() : RaceAsync(until);
        }

        var clients = Enumerable
            .Range(0, plan.Clients)
            .Select(client => RunAsync($"o{client}", world.For($"order client {client}"), IsOver));
        return Task.WhenAll(clients.Append(VisitAsync(IsOver)));

        bool IsOver() => world.Loop.Now >= until;
    }

    /// <summary>Reads all keys after the faults have ended, and checks the histories.</summary>
    public async Task EndAsync()
    {
        var chance = world.For("order audit");
        foreach (var episode in _episodes)
        {
            foreach (var request in episode.Audit().Where(request => request.IsPlain || !plan.HasRaces))
            {
                await AuditAsync(episode, request, chance);
            }

            var (verdict, explanation) = OrderSearch.Check(episode.Calls, isBySlot: world.Shape.Loans != LoanPlan.None);
            if (verdict != Verdict.Linearizable)
            {
                var kind = verdict == Verdict.OutOfBudget ? FailureKind.Unchecked : FailureKind.Linearizability;
                world.Violations.Add(kind, nameof(OrderSearch), explanation);
                return;
            }

            world.Trace.Note("order", explanation);
        }

        if (plan.HasRaces)
        {
            await HiddenValue.CheckAsync(world);
        }
    }

    private static Answer AnswerOf(Reply reply) =>
        reply switch
        {
            Reply.Simple(var text) => new Answer(text),
            Reply.Error(var text) => Answer.Error(text),
            Reply.Integer(var number) => Answer.Integer(number),
            Reply.Bulk(var bytes) => Answer.Bulk(Encoding.UTF8.GetString(bytes.Span)),
            Reply.Null or Reply.NullArray => Answer.Nil,
            Reply.Array(var items) => Answer.Array(items.Select(AnswerOf)),
            _ => throw new InvalidOperationException($"{reply} is no reply for a client"),
        };

    private async Task RaceAsync(long until)
    {
        List<Task> races = [];
        await world.Loop.PassAsync(plan.Beat - Race.WarmUp);
        while (world.Loop.Now + Race.WarmUp.Ticks < until)
        {
            BeginEpisode();
            races.Add(new Race(world, _episodes[^1], world.For($"race {races.Count}"), SendAsync).RunAsync());
            await world.Loop.PassAsync(plan.Beat);
        }

        await Task.WhenAll(races);
    }

    private async Task StageAsync()
    {
        await world.Loop.PassAsync(world.Shape.Duration + plan.Beat); // the other clients expect a healthy cluster
        await LateElements.RunAsync(world);
    }

    private async Task RunAsync(string name, Chance chance, Func<bool> isOver)
    {
        var began = world.Loop.Now;
        while (!isOver())
        {
            var untilBeat = TimeSpan.FromTicks(plan.Beat.Ticks - ((world.Loop.Now - began) % plan.Beat.Ticks));
            await world.Loop.PassAsync(untilBeat + chance.Exponential(2 * (world.Shape.WireDelay + world.Shape.SyncDelay)));
            var node = chance.Next(world.Nodes.Count);
            for (var left = chance.Next(1, 3); left > 0 && world.ServesRedis(node); left--)
            {
                await SendAsync(node, CurrentEpisode().BeginPipeline(name, Now));
            }
        }
    }

    // After a fault, all clients soon wait for the same leader. Visitors still arrive, and must not get past its unfinished operations.
    private async Task VisitAsync(Func<bool> isOver)
    {
        var chance = world.For("order visitors");
        List<Task> visits = [];
        while (!isOver())
        {
            await world.Loop.PassAsync(chance.Exponential(plan.Beat));
            var node = chance.Next(world.Nodes.Count);
            if (
                world.ServesRedis(node)
                && visits.Count(static visit => !visit.IsCompleted) < VisitorsMax
                && CurrentEpisode() is { Mix.IsAtomicOnly: false } episode
            )
            {
                visits.Add(SendAsync(node, [episode.BeginBasic($"v{visits.Count}", Now)]));
            }
        }

        await Task.WhenAll(visits);
    }

    private Episode CurrentEpisode()
    {
        if (_episodes is [] or [.., { IsFull: true }])
        {
            BeginEpisode();
        }

        return _episodes[^1];
    }

    private void BeginEpisode()
    {
        var name = $"{OrderPlan.Prefix}{_episodes.Count}";
        _episodes.Add(new Episode(plan.Mix, name, world.For(name)));
    }

    private async Task AuditAsync(Episode episode, Request request, Chance chance)
    {
        for (var tries = 0; tries < AuditTries; tries++)
        {
            var call = episode.Begin("last", request, Now);
            await SendAsync(chance.Pick(world.Nodes.FindAll(plan.MayAsk)).Index, [call]);
            if (call.Outcome == CallOutcome.Done)
            {
                return;
            }

            await world.Loop.PassAsync(TimeSpan.FromSeconds(2));
        }

        world.Violations.Add(FailureKind.Convergence, nameof(OrderClients), $"A request still fails after the faults: {episode.Calls[^1]}");
    }

    private async Task SendAsync(int node, List<Call> pipeline)
    {
        pipeline.ForEach(call => world.Trace.Note(call.Connection, $"asks {world.Nodes[node].Id} for {call.Request}"));
        await new OrderPipeline(world, node, (call, reply) => End(call, reply, node)).RunAsync(pipeline);
        foreach (var call in pipeline.Where(static call => call.Answered is null))
        {
            End(call, Errors.MaybeDone("the process has ended"), node);
        }

        await world.Loop.PassAsync(TimeSpan.FromMicroseconds(1)); // calls that share a moment count as concurrent
    }

    private void End(Call call, Reply reply, int node)
    {
        call.End(AnswerOf(reply), Now);
        var told = reply is Reply.Error(var text) ? $"{call} ({text})" : call.ToString();
        world.Trace.Note(call.Connection, $"is told {told}");
        if (call.HasFailed && world.Shape.FaultKinds.Count == 0)
        {
            world.Violations.Add(FailureKind.Availability, nameof(OrderClients), $"A request failed in a healthy cluster: {told}");
        }

        if (
            plan.WaitMax is { } waitMax
            && (Now - call.Sent > waitMax || (call.HasFailed && call.Request is not { Writes: true, IsPlain: true }))
        )
        {
            world.Violations.Add(FailureKind.Availability, nameof(OrderClients), $"A request has not succeeded within {waitMax}: {told}");
        }

        var isSpared = world.Shape.FaultReach == FaultReach.VictimOnce && node != world.Shape.Victim;
        if (isSpared && call is { Outcome: CallOutcome.Unknown, Request: { Writes: true, IsPlain: false } })
        {
            world.Violations.Add(
                FailureKind.Availability,
                nameof(OrderClients),
                $"A write lost its reply when another node failed: {told}"
            );
        }
    }
}
