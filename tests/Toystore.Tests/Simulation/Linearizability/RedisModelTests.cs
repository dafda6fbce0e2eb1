using System.Globalization;
using System.Net.Sockets;
using System.Text;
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
        var path = (await server.AskAsync("CONFIG", "GET", "unixsocket"))[1].ToString();
        using Connection first = new(path),
            second = new(path);
        var mix = new RequestMix
        {
            Tags = ["1", "1", "2"],
            Scope = OrderScope.All,
            PipelineMax = 4,
        };
        for (var seed = 0; seed < 200; seed++)
        {
            // With the scope of a slot, some commands name a key twice.
            var episode = new Episode(seed % 4 == 0 ? mix with { Scope = OrderScope.Slot } : mix, $"{seed}", new Random(seed));
            while (!episode.IsFull)
            {
                var (ofFirst, ofSecond) = (episode.BeginPipeline("a", Tick()), episode.BeginPipeline("b", Tick()));
                ofSecond.ForEach(second.Send);
                ofFirst.ForEach(first.Send);
                ofFirst.ForEach(call => call.End(first.Receive(call), Tick()));
                ofSecond.ForEach(call => call.End(second.Receive(call), Tick()));
            }

            var (verdict, explanation) = OrderSearch.Check(episode.Calls, OrderScope.All);
            Assert.True(verdict == Verdict.Linearizable, explanation);
            Assert.All(episode.Calls, static call => Assert.Equal(CallOutcome.Done, call.Outcome));
        }
    }

    private TimeSpan Tick() => TimeSpan.FromMilliseconds(++_ticks);

    private sealed class Connection : IDisposable
    {
        private readonly StreamReader _reader;

        public Connection(string path)
        {
            var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            socket.Connect(new UnixDomainSocketEndPoint(path));
            _reader = new StreamReader(new NetworkStream(socket, ownsSocket: true));
        }

        public void Send(Call call)
        {
            foreach (var words in CommandsOf(call.Request))
            {
                var bulks = string.Concat(words.Select(static word => $"${word.Length}\r\n{word}\r\n"));
                _reader.BaseStream.Write(Encoding.ASCII.GetBytes($"*{words.Length}\r\n{bulks}"));
            }
        }

        public Answer Receive(Call call) => CommandsOf(call.Request).Select(_ => Read()).ToList()[^1];

        public void Dispose() => _reader.Dispose();

        private static IReadOnlyList<string[]> CommandsOf(Request request) =>
            request.Form == RequestForm.Transaction
                ?
                [
                    ["MULTI"],
                    .. request.ToSend(),
                    ["EXEC"],
                ]
                : request.ToSend();

        private Answer Read() =>
            (_reader.ReadLine() ?? throw new EndOfStreamException()) switch
            {
                "$-1" or "*-1" => Answer.Nil,
                ['$', ..] => Answer.Bulk(_reader.ReadLine()),
                ['-', .. var message] => Answer.Error(message),
                ['*', .. var count] => Answer.Array(
                    Enumerable.Range(0, int.Parse(count, CultureInfo.InvariantCulture)).Select(_ => Read())
                ),
                var line => new Answer(line[1..]),
            };
    }
}
