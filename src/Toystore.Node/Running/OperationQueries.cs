using System.Diagnostics;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Publishing;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;

namespace Toystore.Node.Running;

/// <summary>
/// Runs the <em>queries</em> of a script or transaction: questions that its open keys cannot answer, such as a listing of keys. The
/// operation is undone, and runs again with the result. No query may wait for the log. Safe to call from any thread.
/// </summary>
internal sealed class OperationQueries(
    CurrentCluster current,
    IPeers peers,
    HintStore hints,
    Reach reach,
    QuorumReader reader,
    Publisher publisher,
    KeyLister lister,
    Func<string?, WordList, ValueTask<Reply>> askServerAsync,
    Func<string?, string, ValueTask<bool>> auditAsync,
    NodeLimits limits,
    TimerWheel wheel,
    TimeProvider time
)
{
    private const int ListingsAtOnce = 32;
    private const int ReadsOfQueryMax = 5000;

    private static readonly Reply TooSlow = Errors.Of(
        ErrorCause.Busy,
        "The script or transaction could not list keys or ask the server in time; nothing was done. If that happens again, do it outside."
    );

    private static readonly Reply Unlogged = Errors.Of(
        ErrorCause.Busy,
        "The audit log of the node that runs the script cannot be written; nothing was done."
    );

    /// <summary>
    /// Adds the result of a query to those of the operation. Returns the operation's error if that fails; otherwise null.
    /// </summary>
    public async Task<Reply?> RunAsync(Operation operation, Query query, QueryState state, Deadline until)
    {
        var results = state.Results;
        try
        {
            switch (query)
            {
                case Query.MoreKeys(var listing, var count):
                    await listing.ExtendAsync(count, ListAsync);
                    return null;
                case Query.AllKeys(var listings):
                    // The script went on as if the first listing were complete, so the later ones may follow from a wrong guess. Only the
                    // first is completed; a count of 1 gets each of the others the smallest extension.
                    await listings[0].ExtendAsync(long.MaxValue, ListAsync);
                    foreach (var some in listings.Skip(1).Chunk(ListingsAtOnce))
                    {
                        await Task.WhenAll(some.Select(later => later.ExtendAsync(count: 1, ListAsync)));
                    }

                    return null;
                case Query.Counts counts:
                    results.Add(counts with { Result = (await ListAsync(new ListOptions { Counts = true, Limit = 1 })).Counts });
                    return null;
                case Query.Server asked:
                    results.Add(asked with { Result = await InTimeAsync(askServerAsync(operation.User, asked.Request).AsTask(), until) });
                    return null;
                case Query.Receivers(var channels):
                    await CountReceiversAsync(channels, state, until);
                    return null;
                case Query.UpToDate asked:
                    results.Add(asked, await IsUpToDateAsync(asked, until));
                    return null;
                case Query.Audit audit:
                    var isLogged = await InTimeAsync(auditAsync(operation.User, audit.Command).AsTask(), until);
                    results.Add(audit);
                    return isLogged ? null : Unlogged;
                default:
                    throw new UnreachableException();
            }
        }
        catch (CommandException problem)
        {
            return problem.Reply;
        }

        Task<ListOutcome.Page> ListAsync(ListOptions options) => ListPageAsync(options, state, until);
    }

    // A silent member counts as without listeners, as for any PUBLISH. It must not fail the operation, or hold up its slot for long.
    private async Task CountReceiversAsync(IReadOnlyList<ChannelName> channels, QueryState state, Deadline until)
    {
        await Task.Yield(); // a single member answers at once
        if (until.HasPassed(time))
        {
            throw new CommandException(TooSlow);
        }

        var giveUpAt = BriefDeadline(until);
        foreach (var (channel, receivers) in await publisher.CountReceiversAsync(channels, WaitAsync))
        {
            state.Results.Add(channel, receivers);
        }

        Task WaitAsync(Task answers) => Alarm.EndsBeforeAsync(answers, giveUpAt, wheel).AsTask();
    }

    // True if this node has every write that any member holds of a key and of the given elements, so that the operation may skip a write
    // that changes nothing. False in any doubt. A read sees one group of owners, so it cannot tell with regions or during a move.
    private async Task<bool> IsUpToDateAsync(Query.UpToDate query, Deadline until)
    {
        var cluster = current.Now;
        var slot = Slot.Of(query.Key.Key);
        var members = Array.ConvertAll(cluster.Topology.Members.ToArray(), static member => member.Id);
        if (
            query.Key is not StoredKey { Certainty: Certainty.Strict, IsPartial: false } key
            || !cluster.Topology.Regions.IsEmpty
            || cluster.Ring.StageOf(slot) != MoveStage.Settled
            || members.Length * (query.Elements.Count + 1) > ReadsOfQueryMax
            || !members.All(member => reach.IsUp(cluster, member, Up.Likely))
        )
        {
            return false;
        }

        var giveUpAt = BriefDeadline(until);
        var owners = cluster.Ring.AllOwners(slot).ToArray();
        var checks = key.Cached is { } cached
            ? query
                .Elements.Select(key.Overlay.RecordOf)
                .OfType<Element>()
                .Select(element => IsLastAsync(cached.Records.KeyOf(element), element.Dot))
            : [];
        return !(await Task.WhenAll(checks.Prepend(HasSameRecordAsync()))).Contains(false);

        async Task<bool> HasSameRecordAsync() => (await ReadAsync(key.Key))?.Digest == key.Record.Digest;

        async Task<bool> IsLastAsync(Key record, Dot dot) => (await ReadAsync(record))?.LastWrite?.Dot == dot;

        // The stand-ins come first, so that a hint which is delivered meanwhile is found at an owner.
        async Task<Container?> ReadAsync(Key record)
        {
            var lackHints = await Task.WhenAll(members.Except(owners).Select(member => LacksHintAsync(member, record)));
            return lackHints.Contains(false)
                ? null
                : (await reader.ReadAsync(cluster, record, owners.Length, sloppy: false, giveUpAt, CancellationToken.None)).Container;
        }

        async Task<bool> LacksHintAsync(NodeId member, Key record)
        {
            var request = new PeerRequest.ReadKept(record);
            var reply =
                member == cluster.Self
                    ? new PeerReply.Held(await hints.ReadAsync(record, CancellationToken.None), Unknowing: false)
                    : await peers.CallAsync(member, cluster.Epoch, request, giveUpAt, CancellationToken.None);
            return reply is PeerReply.Held { Container.IsEmpty: true };
        }
    }

    // The deadline for a query whose result the operation can do without.
    private Deadline BriefDeadline(Deadline until) =>
        Deadline.After(TimeSpan.FromTicks(Math.Min(limits.Timeout.Ticks / 4, until.Remaining(time).Ticks / 2)), time);

    private async Task<ListOutcome.Page> ListPageAsync(ListOptions options, QueryState state, Deadline until)
    {
        await Task.Yield(); // this thread serves sockets too
        if (until.HasPassed(time))
        {
            throw new CommandException(TooSlow);
        }

        var silent = state.Silent.ToHashSet();
        var outcome = await lister.ListAsync(current.Now, options, silent, until, CancellationToken.None);
        state.Silent = [.. silent];
        return outcome as ListOutcome.Page ?? throw new CommandException(until.HasPassed(time) ? TooSlow : Errors.Of(outcome));
    }

    private async Task<T> InTimeAsync<T>(Task<T> running, Deadline until)
    {
        await Task.Yield(); // most replies are there at once, and a script may ask for many
        await Alarm.EndsBeforeAsync(running, until, wheel);
        return running.IsCompleted && !until.HasPassed(time) ? await running : throw new CommandException(TooSlow);
    }
}

/// <summary>The findings of an operation's queries.</summary>
/// <param name="Results">Their results.</param>
/// <param name="Seed">The seed of the runs that have asked. With another, the operation might ask for other things.</param>
internal sealed record QueryState(QueryResults Results, ulong Seed)
{
    /// <summary>The members that have not answered, so that only one page waits for each. Replaced whole.</summary>
    public NodeId[] Silent { get; set; } = [];
}
