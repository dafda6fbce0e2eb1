using System.Diagnostics;
using System.Net;
using System.Text;
using Toystore.Client;
using Toystore.Core.Placement;
using Toystore.EndToEnd.Processes;
using Toystore.Simulation.Linearizability;
using Answer = Toystore.Simulation.Linearizability.Answer;
using Call = Toystore.Simulation.Linearizability.Call;
using Request = Toystore.Simulation.Linearizability.Request;
using Verdict = Toystore.Simulation.Linearizability.Verdict;

namespace Toystore.EndToEnd.Workloads;

/// <summary>
/// Clients at every node that contend for a few keys, and whose histories must be linearizable. Any request may fail on a busy machine, and
/// failures alone are linearizable too. So a test waits at each stage for histories in which nearly all requests were answered.
/// </summary>
internal sealed class OrderLoad : IDisposable
{
    private const int ClientsMin = 5;
    private const int EpisodesPerStage = 20;
    private const int AnswersPerEpisodeMin = 50;
    private const int WritesPerNodeMin = 30;
    private const int BeatMilliseconds = 20;

    private readonly Lock _gate = new(); // guards the episodes and their calls
    private readonly List<Episode> _episodes = [];
    private readonly List<List<Episode>> _stages = [];
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private readonly RealCluster _cluster;
    private readonly RequestMix _mix;
    private readonly string _name;
    private readonly Task[] _clients;
    private volatile bool _isOver;

    /// <summary>Starts the clients. Their keys have the name in them. Each history uses one or two of the hash tags.</summary>
    public OrderLoad(RealCluster cluster, string name, RequestMix mix)
    {
        _cluster = cluster;
        _name = name;
        _mix = mix;
        _clients =
        [
            .. Enumerable
                .Range(0, Math.Max(ClientsMin, cluster.Nodes.Count))
                .Select(client => Task.Factory.StartNew(() => Run(client), Cancel, TaskCreationOptions.LongRunning, TaskScheduler.Default)),
        ];
    }

    private static CancellationToken Cancel => TestContext.Current.CancellationToken;

    /// <summary>Waits for enough new, well answered histories, with writes at all nodes but the one that is away.</summary>
    public async Task UntilProgressAsync(string stage, RealNode? away = null)
    {
        var began = _clock.Elapsed;
        var nodes = _cluster.Nodes.Where(node => node != away).ToList();
        await Polling.UntilAsync($"clients get their answers {stage}", HasProgressed, Cancel);
        TestContext.Current.TestOutputHelper?.WriteLine(
            $"{began.TotalMilliseconds:0}..{_clock.ElapsedMilliseconds} ms of {_name}: {stage}"
        );

        bool HasProgressed()
        {
            Assert.All(_clients, static client => Assert.Null(client.Exception));
            lock (_gate)
            {
                var answered = _episodes.FindAll(episode => DoneIn(episode).Count(call => call.Sent > began) >= AnswersPerEpisodeMin);
                var writes = answered
                    .SelectMany(DoneIn)
                    .Where(static call => call.Request.Writes)
                    .ToLookup(static call => call.Connection.Split('/')[0]);
                if (answered.Count < EpisodesPerStage || nodes.Exists(node => writes[node.Id].Count() < WritesPerNodeMin))
                {
                    return false;
                }

                _stages.Add(answered);
                return true;
            }
        }
    }

    /// <summary>Ends the clients, and reads all their keys. Every node must be running.</summary>
    public async Task EndAsync()
    {
        _isOver = true;
        await Task.WhenAll(_clients).WaitAsync(Polling.Limit, Cancel);
        foreach (var (index, episode) in _episodes.Index())
        {
            var unanswered = episode.Audit().ToList();
            await Polling.UntilAsync("the keys can be read", () => TryAudit(episode, unanswered, NodeOf(index)), Cancel);
        }
    }

    /// <summary>Ends the clients, and checks their histories. The search may give up on some, if they have many unknown writes.</summary>
    public async Task CheckAsync()
    {
        await EndAsync();
        var results = _episodes.ToDictionary(static episode => episode, episode => OrderSearch.Check(episode.Calls));
        var wrong = _episodes.FindAll(episode => results[episode].Verdict == Verdict.NotLinearizable);
        if (wrong is [var first, ..])
        {
            Assert.Fail(
                $"{wrong.Count} of {_episodes.Count} histories are wrong. {results[first].Explanation}\nAll its calls:\n{string.Join('\n', first.Calls)}"
            );
        }

        Assert.NotEmpty(_stages);
        Assert.All(_stages, stage =>
            Assert.InRange(stage.Count(episode => results[episode].Verdict == Verdict.Linearizable), EpisodesPerStage / 2, stage.Count)
        );
    }

    /// <inheritdoc/>
    public void Dispose() => _isOver = true;

    private static IEnumerable<Call> DoneIn(Episode episode) => episode.Calls.Where(static call => call.Outcome == CallOutcome.Done);

    private static async Task<Answer> WriteAsync(ToystoreHttpClient store, Request request)
    {
        var options = new WriteOptions
        {
            Policy = ConflictPolicy.LastWriteWins,
            Sloppy = false,
            Timeout = TimeSpan.FromSeconds(2),
        };
        var outcome = request.Commands[0].Words is ["SET", var key, var value]
            ? await store.PutAsync(key, new Value(Encoding.UTF8.GetBytes(value)), options, Cancel)
            : await store.DeleteAsync(request.Keys[0], options, Cancel);
        return outcome switch
        {
            WriteOutcome.Done => Answer.Ok,
            WriteOutcome.NotDone => Answer.Error("CLUSTERDOWN"),
            WriteOutcome.Unknown => Answer.Unknown,
            _ => new Answer(outcome.ToString()),
        };
    }

    private RealNode NodeOf(int number) => _cluster.Nodes[number % _cluster.Nodes.Count];

    private void Run(int client)
    {
        var node = NodeOf(client);
        using var store = node.Connect();
        while (AwaitBeat())
        {
            using var wire = RedisWire.TryConnect(IPEndPoint.Parse(node.RedisAddress));
            while (wire is not null && AwaitBeat())
            {
                var pipeline = BeginPipeline($"{node.Id}/{client}");
                if (pipeline is [{ Request.Form: RequestForm.Store } write])
                {
                    End(write, WriteAsync(store, write.Request).GetAwaiter().GetResult());
                }
                else if (!TryExchange(wire, pipeline))
                {
                    break;
                }
            }
        }
    }

    // All clients send on the same beat, so that their requests overlap. Returns false when the load is over.
    private bool AwaitBeat()
    {
        Thread.Sleep(BeatMilliseconds - (int)(_clock.ElapsedMilliseconds % BeatMilliseconds));
        return !_isOver;
    }

    private List<Call> BeginPipeline(string connection)
    {
        lock (_gate)
        {
            if (_episodes is [] or [.., { IsFull: true }])
            {
                var random = new Random(_episodes.Count);
                var tags = random.GetItems<string>([.. _mix.Tags], 2);
                _episodes.Add(new Episode(_mix with { Tags = random.GetItems(tags, 3) }, $"{_name}{_episodes.Count}", random));
            }

            return _episodes[^1].BeginPipeline(connection, _clock.Elapsed);
        }
    }

    private bool TryAudit(Episode episode, List<Request> unanswered, RealNode node)
    {
        using var wire = RedisWire.TryConnect(IPEndPoint.Parse(node.RedisAddress));
        Assert.NotNull(wire);
        var calls = unanswered.ConvertAll(request => episode.Begin("last", request, _clock.Elapsed));
        TryExchange(wire, calls);
        calls.FindAll(static call => !call.HasFailed).ForEach(call => unanswered.Remove(call.Request));
        return unanswered.Count == 0;
    }

    // Returns false if the connection has broken.
    private bool TryExchange(RedisWire wire, List<Call> pipeline)
    {
        try
        {
            wire.Send(pipeline);
            pipeline.ForEach(call => End(call, wire.Receive(call)));
            return true;
        }
        catch (IOException)
        {
            pipeline.FindAll(static call => call.Answered is null).ForEach(call => End(call, Answer.Unknown));
            return false;
        }
    }

    private void End(Call call, Answer answer)
    {
        var now = _clock.Elapsed;
        lock (_gate)
        {
            call.End(answer, now);
        }
    }
}
