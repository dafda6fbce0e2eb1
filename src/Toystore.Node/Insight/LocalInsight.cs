using System.Text.Json;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Insight;

/// <summary>Answers questions about this node's slow, hot and big keys. Keys that the user may not read never leave the node.</summary>
internal sealed class LocalInsight(CurrentCluster current, IStore store, Replica replica, TimeProvider time, ClientActivity? activity)
{
    private const int ClientNameMax = 128;
    private const int HotKeysMax = 2 * InsightLimits.RowsMax; // a key may rank lower here than in the whole cluster

    /// <summary>Answers a member, which may be this one.</summary>
    public async ValueTask<PeerReply> AnswerAsync(PeerRequest.Insight request, CancellationToken cancellationToken)
    {
        if (InsightJson.Parse(request.Message, InsightJson.Default.InsightQuestion) is not { } question || !IsValid(question))
        {
            return new PeerReply.Failed("the question cannot be read by this release");
        }

        if (PermitOf(question.User) is not { } permit)
        {
            return new PeerReply.Failed("the user was removed or disabled");
        }

        var answer = new InsightAnswer(
            question.Slow is { } last ? Slow(last, permit) : null,
            question.Hot && activity is not null ? Hot(activity.Sampler.Read(), permit) : null,
            question.Sizes is { } query
                ? await new SizePageReader(current, store, replica, time, query, permit).ReadAsync(cancellationToken)
                : null
        );
        return new PeerReply.Insight(JsonSerializer.SerializeToUtf8Bytes(answer, InsightJson.Default.InsightAnswer));
    }

    /// <summary>Adds up the rows for the same key or command, and keeps the busiest.</summary>
    public static HotReport Merge(IEnumerable<HotKey> keys, IEnumerable<HotCommand> commands, int rows) =>
        new(
            [
                .. keys.OrderByDescending(static row => row.PerSecond)
                    .GroupBy(static row => (row.Database, row.Key))
                    .Select(static same => new HotKey(
                        same.Key.Database,
                        same.Key.Key,
                        same.Sum(static row => row.Requests),
                        same.Sum(static row => row.PerSecond),
                        [.. same.SelectMany(static row => row.Commands).Distinct()]
                    ))
                    .OrderByDescending(static row => row.PerSecond)
                    .Take(rows),
            ],
            [
                .. commands
                    .GroupBy(static row => row.Command)
                    .Select(static same => new HotCommand(
                        same.Key,
                        same.Sum(static row => row.Requests),
                        same.Sum(static row => row.PerSecond)
                    ))
                    .OrderByDescending(static row => row.PerSecond)
                    .Take(rows),
            ],
            Missing: []
        );

    private static bool IsValid(InsightQuestion question) =>
        question.Slow is null or { TotalSeconds: >= 0 and <= InsightLimits.SecondsMax }
        && question.Sizes
            is null
                or {
                    Slots: not null,
                    Prefix.Length: <= InsightLimits.PrefixBytesMax,
                    From: null or { After.Length: > 0 and <= Key.BytesMax }
                }
        && (question.Sizes?.Slots ?? []).All(static slot => slot is >= 0 and < Slot.Count);

    private static HotReport Hot(RequestSampler.Estimates sampled, Permit permit)
    {
        var keys = sampled.Keys.Where(each => permit.Shows(each.Key.Span)).ToList();
        var commands = permit.ReadsAll ? sampled.Commands : keys.Select(static each => (each.Command, each.Requests));
        return Merge(
            keys.Select(each => new HotKey(
                Databases.Of(each.Key.Span),
                Printable.Escaped(Databases.NameOf(each.Key.Span)),
                each.Requests,
                each.Requests / sampled.Seconds,
                [each.Command]
            )),
            commands.Select(each => new HotCommand(each.Command, each.Requests, each.Requests / sampled.Seconds)),
            HotKeysMax
        );
    }

    private SlowCommand[] Slow(TimeSpan last, Permit permit) =>
        [
            .. (activity?.Slow.Slowest(last) ?? [])
                .Where(entry => permit.ReadsAll || (entry.Key.Length > 0 ? permit.Shows(entry.Key) : entry.Client.User == permit.UserName))
                .Take(InsightLimits.RowsMax)
                .Select(entry => new SlowCommand(
                    entry.At,
                    current.Now.Self.ToString(),
                    entry.Command!,
                    Databases.Of(entry.Key),
                    entry.Key.Length == 0 ? null : Printable.Escaped(Databases.NameOf(entry.Key)),
                    entry.Script,
                    entry.Client with
                    {
                        Name = entry.Client.Name[..Math.Min(entry.Client.Name.Length, ClientNameMax)],
                    },
                    entry.Took.TotalSeconds,
                    entry.Spent
                )),
        ];

    private Permit? PermitOf(string? name)
    {
        var access = current.Now.Topology.Access;
        return name is null ? Permit.Everything
            : access.Find(name) is { IsOn: true } user ? access.PermitOf(user)
            : null;
    }
}
