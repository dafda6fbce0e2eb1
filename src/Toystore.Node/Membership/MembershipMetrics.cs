using System.Diagnostics;
using System.Diagnostics.Metrics;
using Toystore.Core;
using Toystore.Core.Membership;

namespace Toystore.Node.Membership;

/// <summary>
/// Publishes the metrics of membership. Figures that change with every packet are plain numbers in the loop, read when metrics are
/// collected. Only rare events that name a member are reported as they happen. The table for operators is in docs/operations/monitoring.md.
/// </summary>
internal sealed class MembershipMetrics
{
    private const string State = "toystore.member.state";
    private const string Direction = "network.io.direction";
    private const string Error = "error.type";

    private static readonly KeyValuePair<string, object?> Received = new(Direction, "receive");
    private static readonly KeyValuePair<string, object?> Sent = new(Direction, "transmit");

    private static readonly (SealVerdict Verdict, KeyValuePair<string, object?> Tag)[] Refusals =
    [
        (SealVerdict.Malformed, new(Error, "malformed")),
        (SealVerdict.OtherVersion, new(Error, "other_version")),
        (SealVerdict.ForeignCluster, new(Error, "foreign_cluster")),
        (SealVerdict.NotSealed, new(Error, "not_sealed")),
        (SealVerdict.NoKeyOpens, new(Error, "no_key_opens")),
    ];

    private readonly Counter<long> _transitions;

    /// <param name="meter">The meter of the node; disposing of it ends these metrics, too.</param>
    /// <param name="loop">The loop whose figures are published.</param>
    public MembershipMetrics(Meter meter, MembershipLoop loop)
    {
        _transitions = meter.CreateCounter<long>(
            "toystore.membership.transition.count",
            "{transition}",
            "Changes of a member's state, as this node sees it."
        );
        meter.CreateObservableUpDownCounter(
            "toystore.membership.member.count",
            () => loop.Read(Members),
            "{member}",
            "Members by state, including this node."
        );
        meter.CreateObservableGauge(
            "toystore.membership.health.multiplier",
            () => loop.Read(figures => figures.HealthMultiplier, 1),
            "1",
            "Factor by which this node stretches its probe interval and timeout when it doubts its own health; 1 is healthy."
        );
        meter.CreateObservableCounter(
            "toystore.membership.probe.count",
            () => loop.Read(figures => figures.Counts.Probes, 0),
            "{probe}",
            "Probes begun."
        );
        meter.CreateObservableCounter(
            "toystore.membership.probe.relayed",
            () => loop.Read(figures => figures.Counts.ProbesRelayed, 0),
            "{probe}",
            "Indirect probes: the target did not answer in time, so other members were asked to try."
        );
        meter.CreateObservableCounter(
            "toystore.membership.probe.failed",
            () => loop.Read(figures => figures.Counts.ProbesFailed, 0),
            "{probe}",
            "Probes that nobody answered."
        );
        meter.CreateObservableCounter(
            "toystore.membership.refutation.count",
            () => loop.Read(figures => figures.Counts.Refutations, 0),
            "{refutation}",
            "Times that this node refuted a report that it was suspect, dead or gone."
        );
        meter.CreateObservableCounter("toystore.membership.packet.count", () => loop.Read(Packets), "{packet}", "Gossip packets.");
        meter.CreateObservableCounter(
            "toystore.membership.network.io",
            () => loop.Read(Bytes),
            "By",
            "Gossip bytes, without UDP and IP headers."
        );
        meter.CreateObservableCounter(
            "toystore.membership.packet.refused",
            () => loop.Read(Refused),
            "{packet}",
            "Gossip packets and member tables that were refused."
        );
        meter.CreateObservableCounter(
            "toystore.membership.exchange.count",
            () => loop.Read(figures => figures.Tally.Exchanges, 0),
            "{exchange}",
            "Member table exchanges that this node started."
        );
        meter.CreateObservableCounter(
            "toystore.membership.exchange.failed",
            () => loop.Read(figures => figures.Tally.ExchangesFailed, 0),
            "{exchange}",
            "Member table exchanges that failed."
        );
    }

    /// <summary>Counts a change in the state of another member. Events about this node itself are not counted.</summary>
    public void Report(SwimEvent what)
    {
        switch (what)
        {
            case SwimEvent.Joined(var node, _):
                Changed(node, "up", default);
                break;
            case SwimEvent.Suspected(var node, _, var by):
                Changed(node, "suspect", by);
                break;
            case SwimEvent.Refuted(var node, _):
                Changed(node, "refuted", default);
                break;
            case SwimEvent.Died(var node, _, var by):
                Changed(node, "dead", by);
                break;
            case SwimEvent.Left(var node, _):
                Changed(node, "left", default);
                break;
        }
    }

    private void Changed(NodeId node, string state, NodeId by)
    {
        if (_transitions.Enabled)
        {
            var tags = new TagList { { State, state }, { "toystore.member.id", node.ToString() } };
            if (by.Value != 0)
            {
                tags.Add("toystore.member.accuser", by.ToString());
            }

            _transitions.Add(1, tags);
        }
    }

    private static IEnumerable<Measurement<int>> Members(MembershipFigures figures) =>
        [
            .. Enum.GetValues<MemberState>()
                .Select(state => new Measurement<int>(
                    figures.View.Members.Count(member => member.State == state),
                    new KeyValuePair<string, object?>(State, MembershipLoop.NameOf(state))
                )),
        ];

    private static IEnumerable<Measurement<long>> Packets(MembershipFigures figures) =>
        [new(figures.Tally.PacketsReceived, Received), new(figures.Tally.PacketsSent, Sent)];

    private static IEnumerable<Measurement<long>> Bytes(MembershipFigures figures) =>
        [new(figures.Tally.BytesReceived, Received), new(figures.Tally.BytesSent, Sent)];

    private static IEnumerable<Measurement<long>> Refused(MembershipFigures figures) =>
        [
            .. Refusals.Select(refusal => new Measurement<long>(figures.Counts.Refused(refusal.Verdict), refusal.Tag)),
            new(figures.Counts.Strangers, new KeyValuePair<string, object?>(Error, "unknown_member")),
        ];
}
