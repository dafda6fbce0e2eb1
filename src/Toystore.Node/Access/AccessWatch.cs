using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Access;

/// <summary>
/// Runs two background checks. One marks this node's users as stale when a majority has not answered for too long, since users may have
/// been removed meanwhile. The other replaces the key that signs browser sessions when outsiders may know it: after a member has gone, and
/// once all members require TLS. It also repeats log-outs that found no majority.
/// </summary>
/// <param name="agreement">The part of this node that has the topology.</param>
/// <param name="changes">The part that gets the cluster to agree on changes of users.</param>
/// <param name="members">The other members.</param>
/// <param name="access">This node's users.</param>
/// <param name="ageMax">The time after which users are stale; null for never.</param>
/// <param name="time">The clock.</param>
/// <param name="logger">The log.</param>
internal sealed class AccessWatch(
    TopologyAgreement agreement,
    UserChanges changes,
    AccessCalls members,
    NodeAccess access,
    TimeSpan? ageMax,
    TimeProvider time,
    ILogger logger
) : BackgroundLoop
{
    private static readonly TimeSpan Tick = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan BetweenKeyTries = TimeSpan.FromSeconds(10);

    /// <inheritdoc/>
    protected override Task WorkAsync()
    {
        // Users start out stale: the disk may be old, so a restart must not make them fresh.
        if (ageMax is not null)
        {
            _ = access.NoteStale(true);
        }

        return Task.WhenAll(ageMax is { } age ? WatchAgeAsync(age) : Task.CompletedTask, WatchKeyAsync());
    }

    private static bool IsKnownToFormerMember(SessionKey? key, Topology topology) =>
        topology.Former is [.., var last] && key?.Since <= last.Gone;

    // Returns the nodes of which a majority must answer. With regions these are the acceptors, because they can go on changing users while
    // most members are cut off from them.
    private IEnumerable<NodeId> Deciders() =>
        agreement.Edition!.Topology is { Regions.IsEmpty: true } topology
            ? topology.Members.ToArray().Select(static member => member.Id)
            : agreement.Newest!.Acceptors.ToArray().Select(static acceptor => acceptor.Node);

    private async Task WatchAgeAsync(TimeSpan age)
    {
        await agreement.First;
        for (long? majorityHeardAt = null; ; await Task.Delay(access.Now.IsStale ? Tick / 4 : Tick, time, Stopping))
        {
            if (majorityHeardAt is not { } last || time.GetElapsedTime(last) >= age / 4)
            {
                // A member with a later topology may have other users, so its answer counts only once this node has that topology too.
                var asked = time.GetTimestamp();
                var all = await members.AskAsync(Deciders(), PeerRequest.AskAccess.Standing, Stopping);
                var own = agreement.Epoch;
                var agreeing = all.Count(member => member.Standing is { } its && its.Lineage == own.Lineage && its.Number <= own.Number);
                if (agreeing > all.Length / 2)
                {
                    majorityHeardAt = asked;
                }
            }

            var isStale = majorityHeardAt is not { } since || time.GetElapsedTime(since) > age;
            var hasChanged = access.NoteStale(isStale);
            if (hasChanged && isStale)
            {
                logger.UsersStale(age);
            }
            else if (hasChanged)
            {
                logger.UsersFresh();
            }
        }
    }

    private async Task RepeatLogOutsAsync()
    {
        if (access.Now is not { PendingLogOuts: { IsEmpty: false } sessions, Section.Key: { } signer } state)
        {
            return;
        }

        var outcome = await changes.ChangeAsync(
            new ReadyOrder([], 0)
            {
                LogOuts = (sessions, time.GetUtcNow()),
                NeedsKey = key => state.HasTooManyLogOuts && key?.Since == signer.Since,
            }
        );
        var now = access.Now with { PendingLogOuts = [] };
        if (outcome.Problem is null)
        {
            access.NoteAgreed(sessions.Where(session => session.Until <= time.GetUtcNow() || !now.Honours(signer, session)));
        }
    }

    // Replaces the session key when needed. Each member waits as many turns as its position in the topology, so that they do not all
    // propose at once.
    private async Task WatchKeyAsync()
    {
        await agreement.First;
        for (var turns = 0; ; await Task.Delay(BetweenKeyTries, time, Stopping))
        {
            await RepeatLogOutsAsync();
            var topology = agreement.Edition!.Topology;
            var mayBePrivate = members.RequiresTls && topology.Access.Key is { IsPrivate: false };
            turns = mayBePrivate || IsKnownToFormerMember(topology.Access.Key, topology) ? turns + 1 : 0;
            if (turns > Array.FindIndex(topology.Members.ToArray(), member => member.Id == agreement.Self) && turns > 0)
            {
                turns = 0;
                var isPrivate =
                    mayBePrivate
                    && Array.TrueForAll(await members.AskAllAsync(PeerRequest.AskAccess.Standing, Stopping), static member =>
                        member.Standing is { RequiresTls: true }
                    );
                var order = new ReadyOrder([], 0)
                {
                    IsPrivate = isPrivate,
                    NeedsKey = key => (isPrivate && key is { IsPrivate: false }) || IsKnownToFormerMember(key, topology),
                };
                if (order.NeedsKey(topology.Access.Key))
                {
                    await changes.ChangeAsync(order);
                }
            }
        }
    }
}
