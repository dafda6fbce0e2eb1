using System.Net;
using System.Net.Sockets;
using System.Text;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Redis;

/// <summary>
/// Requests in which bytes were changed, dropped, doubled or cut off: whoever sends them harms nobody else, and is not kept waiting.
/// </summary>
public sealed class RedisFuzzTests : RealProcessTests
{
    private const int RequestsOfEach = 20; // on one connection
    private const int AtOnce = 8;
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(60);

    [Fact]
    public async Task Mutated_requests_end_their_own_connection_at_worst()
    {
        // A million take half a minute: TOYSTORE_FUZZ=1000000
        var requests = int.TryParse(Environment.GetEnvironmentVariable("TOYSTORE_FUZZ"), out var wanted) ? wanted : 100_000;
        var cluster = await StartClusterAsync(new ClusterShape(1) { N = 1, Durability = "os" });
        using var witness = await RawRedis.ConnectAsync(cluster[1].RedisPort, Cancel);
        var next = -1;
        var closedEarly = 0;
        await Task.WhenAll(
            Enumerable
                .Range(0, AtOnce)
                .Select(_ =>
                    Task.Run(
                        async () =>
                        {
                            for (int seed; (seed = Interlocked.Increment(ref next)) < requests / RequestsOfEach; )
                            {
                                Interlocked.Add(
                                    ref closedEarly,
                                    await SendAsync(cluster[1].RedisPort, Mutated(new Random(seed)), seed) ? 0 : 1
                                );
                                if (seed % 500 == 0)
                                {
                                    lock (witness)
                                    {
                                        Assert.Equal($"${$"{seed}".Length}\r\n{seed}\r\n", witness.Ask("ECHO", $"{seed}"));
                                    }
                                }
                            }
                        },
                        Cancel
                    )
                )
        );
        Assert.InRange(closedEarly, 1, requests / RequestsOfEach);
        Assert.Equal("+OK\r\n", witness.Ask("SET", "after", "all"));
        Assert.Equal("$3\r\nall\r\n", witness.Ask("GET", "after"));
        Assert.DoesNotContain(" fail: ", cluster[1].Process.Text, StringComparison.Ordinal);
    }

    private static byte[] Mutated(Random random)
    {
        var all = new List<byte>();
        var requests = new RedisRequests(random);
        for (var i = 0; i < RequestsOfEach; i++)
        {
            var words = requests.Next();
            var request = Encoding
                .Latin1.GetBytes(words.Aggregate($"*{words.Length}\r\n", (text, word) => $"{text}${word.Length}\r\n{word}\r\n"))
                .ToList();
            for (var mutations = random.Next(3); mutations > 0; mutations--)
            {
                var at = random.Next(request.Count);
                switch (random.Next(6))
                {
                    case 0:
                        request[at] = (byte)random.Next(256);
                        break;
                    case 1:
                        request[at] = (byte)"*$-09\r\n"[random.Next(7)];
                        break;
                    case 2:
                        request.RemoveAt(at);
                        break;
                    case 3:
                        request.InsertRange(at, request.GetRange(at, Math.Min(random.Next(20), request.Count - at)));
                        break;
                    case 4 when random.Next(10) == 0:
                        request.RemoveRange(at, request.Count - at);
                        break;
                    default:
                        request.Insert(at, (byte)random.Next('0', '9' + 1));
                        break;
                }

                if (request.Count == 0)
                {
                    break;
                }
            }

            all.AddRange(request);
        }

        return [.. all];
    }

    // True if it was answered to the end: the server closes when all that was sent is answered, or when it understands no more.
    private static async Task<bool> SendAsync(int port, byte[] bytes, int seed)
    {
        using var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, port, Cancel);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(Cancel);
        limit.CancelAfter(Limit);
        var buffer = new byte[64 * 1024];
        var last = "";
        try
        {
            for (var sent = 0; sent < bytes.Length; )
            {
                sent += await socket.SendAsync(bytes.AsMemory(sent), limit.Token);
            }

            socket.Shutdown(SocketShutdown.Send);
            for (int length; (length = await socket.ReceiveAsync(buffer, limit.Token)) > 0; )
            {
                last = Encoding.Latin1.GetString(buffer, 0, length);
            }
        }
        catch (SocketException)
        {
            return false; // what it had not read is lost, and the connection is reset
        }
        catch (OperationCanceledException) when (!Cancel.IsCancellationRequested)
        {
            Assert.Fail($"The connection of seed {seed} was neither answered to the end nor closed within {Limit.TotalSeconds} s.");
        }

        return !last.Contains("-ERR Protocol error", StringComparison.Ordinal);
    }
}
