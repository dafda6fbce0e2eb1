using System.Text;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Publishing;
using Toystore.Queues;
using static System.FormattableString;

namespace Toystore.Server.Resp;

/// <summary>Tells one client of a Sentinel when its servers change. Each client has its own master, and so its own channels.</summary>
/// <param name="session">The client.</param>
/// <param name="survey">The state of the members.</param>
/// <param name="names">Returns the names under which clients know the master.</param>
/// <param name="time">The clock.</param>
internal sealed class SentinelAnnouncer(RespSession session, SentinelSurvey survey, Func<IEnumerable<string>> names, TimeProvider time)
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    private readonly Listeners _channels = new();
    private SentinelView.Servers? _known; // the servers as the client knows them
    private bool _isMasterDown;

    /// <summary>Announces each change until the client has left.</summary>
    public async Task RunAsync(Task left)
    {
        session.Subscriptions = new Subscriptions(_channels, session);
        do
        {
            if (_known is null)
            {
                // The master may have changed since the client was told of it.
                var current = await survey.ViewAsync(session);
                _known = session.FirstSentinelView ?? current as SentinelView.Servers;
            }
            else if (session.Subscriptions.Count > 0)
            {
                await AnnounceChangesAsync(_known);
            }
        } while (!await left.EndsWithinAsync(Interval, time));
    }

    private static string AddressOf(RedisNode node) => Invariant($"{node.Host} {node.Port}");

    private async Task AnnounceChangesAsync(SentinelView.Servers last)
    {
        // An idle node-redis client reconnects to the node that has disconnected it. Only an event makes it ask the Sentinels again.
        SetMasterDown(last.Master, isDown: survey.IsKnownDown(last.Master));
        if (await survey.ViewAsync(session) is not SentinelView.Servers now)
        {
            return;
        }

        if (now.Master.Id == last.Master.Id)
        {
            await AnnounceServersAsync(last, now);
        }
        else if (await survey.ConfirmedViewAsync(session) is SentinelView.Servers confirmed)
        {
            await AnnounceServersAsync(last, confirmed);
        }
    }

    private async Task AnnounceServersAsync(SentinelView.Servers last, SentinelView.Servers now)
    {
        var master = now.Master;
        if (master.Id != last.Master.Id)
        {
            await survey.ReferAsync(session, [master], master);
            Publish("+switch-master", name => $"{name} {AddressOf(last.Master)} {AddressOf(master)}");
        }

        foreach (var lost in last.Replicas.Append(last.Master).Except(now.Replicas).Where(each => each.Id != master.Id))
        {
            AnnounceReplica("+sdown", lost, master);
        }

        foreach (var added in now.Replicas.Except(last.Replicas))
        {
            AnnounceReplica("+slave", added, master);
        }

        _known = now;
    }

    private void SetMasterDown(RedisNode master, bool isDown)
    {
        if (isDown != _isMasterDown)
        {
            _isMasterDown = isDown;
            Publish(isDown ? "+sdown" : "-sdown", name => $"master {name} {AddressOf(master)}");
        }
    }

    private void AnnounceReplica(string channel, RedisNode replica, RedisNode master) =>
        Publish(channel, name => Invariant($"slave {replica.Host}:{replica.Port} {AddressOf(replica)} @ {name} {AddressOf(master)}"));

    private void Publish(string channel, Func<string, string> messageFor)
    {
        foreach (var name in names())
        {
            _channels.Deliver(ChannelKind.Channel, Encoding.UTF8.GetBytes(channel), Encoding.UTF8.GetBytes(messageFor(name)));
        }
    }
}
