using Toystore.Core.Bytes;
using Toystore.Core.Placement;

namespace Toystore.Core.Membership;

/// <summary>Handling of packets that arrive.</summary>
internal sealed partial class Swim
{
    private Seldom _foreign = new(TimeSpan.FromSeconds(10));
    private Seldom _unreadable = new(TimeSpan.FromSeconds(10));
    private byte[] _room = new byte[2048];

    /// <summary>
    /// Handles a packet. Hand over all waiting packets before calling <see cref="Advance"/>: there may be acks among them.
    /// </summary>
    /// <param name="now">Now.</param>
    /// <param name="from">The address that the packet came from; answers go there.</param>
    /// <param name="packet">The bytes that arrived, which may be anything.</param>
    /// <param name="effects">Receives the actions to carry out.</param>
    public void Receive(Instant now, Endpoint from, ReadOnlySpan<byte> packet, SwimEffects effects)
    {
        now = Lived(now);
        if (!_isStarted || OpenPacket(now, from, packet, out var reader, effects) is not { } head)
        {
            return;
        }

        if (head.Sender == _self.Node || !Admits(now, head.Sender, from, effects))
        {
            return;
        }

        HearHead(now, head, effects);
        _hasRefuted = false;
        uint? pinged = null;
        while (!reader.IsAtEnd)
        {
            if (!SwimMessage.TryRead(ref reader, out var message))
            {
                Refuse(now, SealVerdict.Malformed, from, effects);
                break;
            }

            switch (message.Kind)
            {
                case SwimMessageKind.Ping:
                    // A ping for another member is dropped: the address belonged to that member before.
                    if (message.Node == _self.Node)
                    {
                        pinged = message.Sequence;
                    }

                    break;
                case SwimMessageKind.Ack:
                    HearAck(message.Sequence, head, effects);
                    break;
                case SwimMessageKind.Nack:
                    _probe.Nacked(message.Sequence, head.Sender);
                    break;
                case SwimMessageKind.PingRequest:
                    HearPingRequest(now, message, from, effects);
                    break;
                default:
                    Hear(now, message, tells: true, effects);
                    break;
            }
        }

        Answer(now, head, from, pinged, effects);
    }

    /// <summary>
    /// Handles the head of a packet: its sender is alive in this incarnation. A sender that is not known yet becomes known only through its
    /// facts.
    /// </summary>
    private void HearHead(Instant now, PacketHead head, SwimEffects effects)
    {
        var sender = _table.Find(head.Sender);
        if (sender is not null && head.Incarnation > sender.Standing.Incarnation)
        {
            Hear(
                now,
                new SwimMessage { Node = head.Sender, Standing = new Standing(head.Incarnation, MemberState.Alive) },
                tells: true,
                effects
            );
        }

        NoteEpoch(head, sender, effects);
    }

    /// <summary>
    /// Answers the sender of a packet: acks its ping, tells it of an accusation against it, and passes on this node's own fresh refutation.
    /// A member must hear what it is accused of: the rumours may have ended long ago, and then nobody else would say it. A packet without a
    /// ping or an accusation of this node is answered at most once per probe interval.
    /// </summary>
    private void Answer(Instant now, PacketHead head, Endpoint from, uint? pinged, SwimEffects effects)
    {
        var sender = _table.Find(head.Sender);
        var isAccused = sender is { State: not MemberState.Alive } && sender.Standing.Incarnation >= head.Incarnation;
        if (pinged is null && !_hasRefuted && !(isAccused && now - sender!.AccusedAt >= _options.ProbeInterval))
        {
            return;
        }

        var packet = BeginPacket(effects);
        if (pinged is { } sequence)
        {
            packet.U8((byte)SwimMessageKind.Ack);
            packet.U32(sequence);
        }

        if (isAccused && sender!.TryWriteRumour(ref packet))
        {
            sender.AccusedAt = now;
        }

        if (_hasRefuted)
        {
            _ = _self.TryWriteRumour(ref packet);
        }

        FillAndSend(ref packet, from, head.Sender, effects);
    }

    private PacketHead? OpenPacket(Instant now, Endpoint from, ReadOnlySpan<byte> packet, out ByteReader rest, SwimEffects effects)
    {
        if (_room.Length < packet.Length && packet.Length <= TableBytesMax)
        {
            _room = new byte[Math.Min(TableBytesMax, packet.Length * 2)];
        }

        ReadOnlySpan<byte> body = default;
        var cluster = Seal.Cluster;
        var verdict = packet.Length > _room.Length ? SealVerdict.Malformed : Seal.Open(packet, _room, out body, out cluster);
        rest = new ByteReader(body);
        if (verdict == SealVerdict.Opened && PacketHead.TryRead(ref rest, Seal.Cluster, out var head))
        {
            return head;
        }

        if (verdict == SealVerdict.ForeignCluster)
        {
            Counts.Refuse(verdict);
            if (_foreign.IsDue(now))
            {
                effects.Happened(new SwimEvent.ForeignCluster(Seal.Cluster, cluster, from));
            }
        }
        else
        {
            Refuse(now, verdict == SealVerdict.Opened ? SealVerdict.Malformed : verdict, from, effects);
        }

        return null;
    }

    private void Refuse(Instant now, SealVerdict verdict, Endpoint from, SwimEffects effects)
    {
        Counts.Refuse(verdict);
        if (_unreadable.IsDue(now))
        {
            effects.Happened(new SwimEvent.Unreadable(verdict, from));
        }
    }
}
