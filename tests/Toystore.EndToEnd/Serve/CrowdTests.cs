using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Toystore.EndToEnd.Processes;

namespace Toystore.EndToEnd.Serve;

/// <summary>More connections than a process may have files and sockets.</summary>
public sealed class CrowdTests : RealProcessTests
{
    private const int Clients = 1100;

    private static readonly NodePlace MayOpenLittle = NodePlace.Loopback with
    {
        Before = ["bash", "-c", "ulimit -n 1024 && exec \"$0\" \"$@\""],
    };

    [Fact]
    public async Task A_node_serves_members_and_operators_while_Redis_clients_take_all_connections_they_can_get()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { PlaceOf = _ => MayOpenLittle });
        var crowd = await CrowdAsync(cluster[1].RedisPort);

        (await cluster[1].RunAsync("put", "key", "value")).Expect(0);
        var answers = crowd.ConvertAll(client => Ask(client, "PING\r\n"));
        Assert.InRange(answers.Count(answer => answer == "+PONG\r\n"), 200, 700);
        Assert.Contains("-ERR max number of clients reached\r\n", answers);

        crowd.ForEach(client => client.Dispose());
        await Polling.UntilAsync(
            "Redis clients are served again",
            async () => (await CrowdAsync(cluster[1].RedisPort, 1)).TrueForAll(client => Ask(client, "PING\r\n") == "+PONG\r\n"),
            Cancel
        );
    }

    [Fact]
    public async Task A_node_outlives_connections_that_it_has_no_room_for()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1) { PlaceOf = _ => MayOpenLittle });
        var peerPort = int.Parse(cluster[1].PeerAddress.Split(':')[1], CultureInfo.InvariantCulture);
        List<Socket> crowd = [.. await CrowdAsync(cluster[1].HttpPort), .. await CrowdAsync(peerPort)];
        crowd.ForEach(client => client.Dispose());

        await Polling.UntilAsync(
            "the node takes writes",
            async () => (await cluster[1].RunAsync("put", "key", "value")).ExitCode == 0,
            Cancel
        );
        Assert.Contains("Refusing connections", cluster[1].Text, StringComparison.Ordinal);
        Assert.Single(cluster[1].Text.Split('\n'), line => line.Contains("is up at", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Idle_Redis_connections_have_TCP_keepalive()
    {
        var cluster = await StartClusterAsync(new ClusterShape(1));
        using var client = (await CrowdAsync(cluster[1].RedisPort, 1))[0];
        Assert.Equal("+PONG\r\n", Ask(client, "PING\r\n"));

        // sl local_address rem_address st tx_queue:rx_queue tr:tm->when ...; st 01 is established, tr 02 is the timer that asks whether the
        // other side is still there
        var here = string.Create(CultureInfo.InvariantCulture, $"0100007F:{cluster[1].RedisPort:X4}");
        await Polling.UntilAsync(
            "the connection has a timer",
            () =>
                File.ReadLines("/proc/self/net/tcp")
                    .Select(line => line.Split(' ', StringSplitOptions.RemoveEmptyEntries))
                    .Any(each => each[1] == here && each[3] == "01" && each[5].StartsWith("02:", StringComparison.Ordinal)),
            Cancel
        );
    }

    private static async Task<List<Socket>> CrowdAsync(int port, int clients = Clients)
    {
        var crowd = new List<Socket>();
        for (var i = 0; i < clients; i++)
        {
            var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp)
            {
                ReceiveTimeout = (int)Polling.Limit.TotalMilliseconds,
            };
            crowd.Add(socket);
            try
            {
                await socket.ConnectAsync(IPAddress.Loopback, port, Cancel);
            }
            catch (SocketException)
            {
                // It was refused before it knew that it was connected.
            }
        }

        return crowd;
    }

    private static string Ask(Socket client, string request)
    {
        try
        {
            client.Send(Encoding.ASCII.GetBytes(request));
            var answer = new byte[100];
            return Encoding.ASCII.GetString(answer, 0, client.Receive(answer));
        }
        catch (SocketException)
        {
            return ""; // closed
        }
    }
}
