using System.Text;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Node;
using Toystore.Node.Jobs;
using Toystore.Node.Routing;
using Toystore.Simulation.Linearizability;

namespace Toystore.Simulation.Workloads;

/// <summary>
/// Serves one pipeline of <see cref="OrderClients"/>. Watches, blocking pops and writes through <see cref="IToystore"/> run alone, and the
/// requests between them go through a <see cref="RedisPipeline"/>.
/// </summary>
internal sealed class OrderConnection(NodeEngine engine, SessionKeys keys)
{
    private Reply? _watchedVersion;

    /// <inheritdoc cref="RedisPipeline.RunAsync"/>
    public async Task RunAsync(IEnumerable<Call> calls, Action<Call, Reply> report)
    {
        List<Call> together = [];
        foreach (var call in calls)
        {
            if (FindRunAlone(call.Request) is not { } runAsync)
            {
                together.Add(call);
                continue;
            }

            await new RedisPipeline(engine, keys).RunAsync(together, report);
            together = [];
            report(call, await runAsync(call.Request));
        }

        await new RedisPipeline(engine, keys).RunAsync(together, report);
    }

    private static WordList WordsOf(RedisCommand command) => Words.Of(command.Words.AsEnumerable<object>()).Kept();

    private Func<Request, ValueTask<Reply>>? FindRunAlone(Request request) =>
        request switch
        {
            { Form: RequestForm.Store } => WriteAsync,
            { Watched: not null } => ExecAsync,
            { Form: RequestForm.Command, Commands: [{ Name: "WATCH" }] } => WatchAsync,
            { Form: RequestForm.Command, Commands: [{ Name: "BLPOP" }] } => WaitAsync,
            _ => null,
        };

    // The cluster refuses only Redis clients. Other clients ask for a strict quorum instead.
    private async ValueTask<Reply> WriteAsync(Request request)
    {
        var options = new WriteOptions
        {
            Policy = ConflictPolicy.LastWriteWins,
            Sloppy = engine.Snapshot.RefusesWithoutMajority ? false : null,
        };
        var outcome = request.Commands[0].Words is ["SET", var key, var value]
            ? await engine.Store.PutAsync(key, new Value(Encoding.UTF8.GetBytes(value)), options)
            : await engine.Store.DeleteAsync(request.Keys[0], options);
        return outcome is WriteOutcome.Done ? Reply.Ok : Errors.Of(outcome);
    }

    private async ValueTask<Reply> WatchAsync(Request request)
    {
        _watchedVersion = await keys.RunAsync(Words.Of(NodeCommands.Version, request.Keys[0]));
        return _watchedVersion is Reply.Integer ? Reply.Ok : _watchedVersion;
    }

    private async ValueTask<Reply> ExecAsync(Request request) =>
        _watchedVersion is Reply.Integer(var version)
            ? await keys.RunAsync(
                new Job([.. request.Commands.Select(WordsOf)]) { IsTransaction = true, Watched = [((Key)request.Watched!, version)] }
            )
            : Reply.NullArray.Instance;

    private ValueTask<Reply> WaitAsync(Request request) =>
        engine.Commands.WaitAsync(WordsOf(request.Commands[0]), ended: new TaskCompletionSource().Task);
}
