using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Core.Placement;
using Toystore.Node.Changes;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Access;

/// <summary>
/// Looks after access in the background. Notes when most members have not answered for too long to trust the users that this node has.
/// Has the key of sessions replaced when others than the members may know it: after a member has gone, and once all require TLS.
/// </summary>
/// <param name="agreement">The part of this node that has the topology.</param>
/// <param name="changes">The part that has changes of users agreed on.</param>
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
        // The disk may be old, so a restart does not make stale users fresh.
        _ = ageMax is not null && access.NoteStale(true);
        return Task.WhenAll(ageMax is { } age ? WatchAgeAsync(age) : Task.CompletedTask, WatchKeyAsync());
    }

    private static bool IsKnownToFormer(SessionKey? key, Topology topology) => topology.Former is [.., var last] && key?.Since <= last.Gone;

    // With regions, most members can be cut off from the acceptors, which go on changing users.
    private IEnumerable<NodeId> Deciders() =>
        agreement.Edition!.Topology is { Regions.IsEmpty: true } topology
            ? topology.Members.ToArray().Select(static member => member.Id)
            : agreement.Newest!.Acceptors.ToArray().Select(static acceptor => acceptor.Node);

    private async Task WatchAgeAsync(TimeSpan age)
    {
        await agreement.First;
        for (long? heard = null; ; await Task.Delay(access.Now.IsStale ? Tick / 4 : Tick, time, Stopping))
        {
            if (heard is not { } last || time.GetElapsedTime(last) >= age / 4)
            {
                // A member with a later topology may have other users, so its answer counts only once this node has that topology too.
                var asked = time.GetTimestamp();
                var all = await members.AskAsync(Deciders(), PeerRequest.AskAccess.Standing, Stopping);
                var own = agreement.Epoch;
                var agreeing = all.Count(member => member.Standing is { } its && its.Lineage == own.Lineage && its.Number <= own.Number);
                if (agreeing > all.Length / 2)
                {
                    heard = asked;
                }
            }

            var isStale = heard is not { } since || time.GetElapsedTime(since) > age;
            if (access.NoteStale(isStale))
            {
                (isStale ? () => logger.UsersStale(age) : (Action)logger.UsersFresh)();
            }
        }
    }

    // Members take turns by their position, so that they do not all propose at once.
    private async Task WatchKeyAsync()
    {
        await agreement.First;
        for (var turns = 0; ; await Task.Delay(BetweenKeyTries, time, Stopping))
        {
            var topology = agreement.Edition!.Topology;
            var mayBePrivate = members.RequiresTls && topology.Access.Key is { IsPrivate: false };
            turns = mayBePrivate || IsKnownToFormer(topology.Access.Key, topology) ? turns + 1 : 0;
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
                    NeedsKey = key => (isPrivate && key is { IsPrivate: false }) || IsKnownToFormer(key, topology),
                };
                if (order.NeedsKey(topology.Access.Key))
                {
                    await changes.ChangeAsync(order);
                }
            }
        }
    }
}
