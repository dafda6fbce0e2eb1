using System.Net.Sockets;
using Toystore.Simulation.Linearizability;
using Toystore.Tests.Storage.Redis;

namespace Toystore.Tests.Simulation.Linearizability;

/// <summary>The generator, the model and the search, against a real Redis. No key expires, so no result depends on timing.</summary>
[Integration]
public sealed class RedisModelTests(RedisServer server) : IClassFixture<RedisServer>
{
    private long _ticks;

    [Fact]
    public async Task The_histories_of_one_Redis_server_are_linearizable()
    {
        Machine.RequireProgram("redis-server");
        await server.AskAsync("CONFIG", "SET", "appendonly", "no");
        await server.AskAsync("CONFIG", "SET", "hz", "500"); // blocking pops time out promptly
        var path = (await server.AskAsync("CONFIG", "GET", "unixsocket"))[1].ToString();
        using var first = RedisWire.TryConnect(new UnixDomainSocketEndPoint(path))!;
        using var second = RedisWire.TryConnect(new UnixDomainSocketEndPoint(path))!;
        var mix = new RequestMix { Tags = ["1", "1", "2"], PipelineMax = 4 };
        for (var seed = 0; seed < 200; seed++)
        {
            // Within one slot, some commands name a key twice.
            var episode = new Episode(mix with { KeepsToSlots = seed % 4 == 0 }, $"{seed}", new Random(seed));
            while (!episode.IsFull)
            {
                var ofFirst = episode.BeginPipeline("a", Tick());
                var ofSecond = episode.BeginPipeline("b", Tick());
                second.Send(ofSecond);
                first.Send(ofFirst);
                ofFirst.ForEach(call => Receive(first, call));
                ofSecond.ForEach(call => Receive(second, call));
            }

            var (verdict, explanation) = OrderSearch.Check(episode.Calls);
            Assert.True(verdict == Verdict.Linearizable, explanation);
            Assert.All(episode.Calls, static call => Assert.False(call.HasFailed));
        }
    }

    private TimeSpan Tick() => TimeSpan.FromMilliseconds(++_ticks);

    // Redis runs a write through IToystore as the command that it stands for.
    private void Receive(RedisWire wire, Call call)
    {
        var answer = wire.Receive(call);
        call.End(call.Request.Form == RequestForm.Store ? Answer.Ok : answer, Tick());
    }
}
