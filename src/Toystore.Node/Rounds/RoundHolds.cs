using System.Runtime.InteropServices;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Jobs;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Voting;

namespace Toystore.Node.Rounds;

/// <summary>
/// The slots in which one piece of work holds keys. A <em>hold</em> locks a key at its owners, so that no plain read or write comes between
/// the round's read and its store (docs/protocols/holds.md). Owners end the holds when they store the work's records. If there are no
/// records, or their proposal can never be chosen, <see cref="End"/> ends the holds.
/// </summary>
/// <param name="name">The name of the holds.</param>
internal sealed class RoundHolds(ulong name)
{
    private const int CheckedExpiriesMax = 1000; // among many more keys, one might expire during every try

    private readonly List<Slot> _slots = []; // one for each key
    private int _keyCount;
    private UnixTime? _holdBy;
    private Proposal? _lastProposal;
    private Proposal? _storedProposal; // an earlier part of a large change

    /// <summary>The name of the holds.</summary>
    public ulong Name => name;

    /// <summary>True if the last key that was added <see cref="Requests.DigestRead.MustNotExpire"/>.</summary>
    public bool ChecksExpiries => _keyCount <= CheckedExpiriesMax;

    /// <summary>True if a read may have asked other owners to hold a key.</summary>
    public bool HasAskedOthers { get; set; }

    /// <summary>
    /// True if a batch writes, or has to read several keys at one moment. Other reads hold nothing, or the GETs of a hot key that have
    /// become jobs would turn the next ones into jobs for ever.
    /// </summary>
    public static bool AreNeededBy(JobRequest request)
    {
        var areAllPlain = true;
        var haveOneKey = true;
        foreach (var job in request.Jobs)
        {
            if (job.IsWrite || job.Keys is not [var key] || job.MayUseOtherKeys)
            {
                return true;
            }

            areAllPlain &= Job.CommandOf(job.Commands[0]) is { RunAnywhereAsync: not null } or { Name: NodeCommands.Look };
            haveOneKey &= key == request.Jobs[0].Keys[0];
        }

        return !areAllPlain && !haveOneKey;
    }

    /// <summary>Adds a slot in which a key is about to be held.</summary>
    public void Add(Slot slot)
    {
        _keyCount++;
        _slots.Add(slot);
    }

    /// <summary>Takes back the count of the last key that was added. Its slot stays.</summary>
    public void UncountKey() => _keyCount--;

    /// <summary>
    /// Notes the expiry of a record that was read from this node's copy alone. The other owners hold its key only once the proposal
    /// arrives, which has to be before that expiry.
    /// </summary>
    public void NoteSavedRead(Container record, TimeProvider time)
    {
        if (record.LastWrite?.ExpiresAt is { } expiry && (_holdBy is null || expiry < _holdBy) && expiry > UnixTime.From(time.GetUtcNow()))
        {
            _holdBy = expiry;
        }
    }

    /// <summary>Names the holds in the work's next proposal.</summary>
    public void AddTo(Proposal proposal)
    {
        proposal.Holds = [name];
        proposal.HoldBy = _holdBy;
        _storedProposal = _lastProposal;
        _lastProposal = proposal;
    }

    /// <summary>Ends the holds, except in the slots of a proposal that is stored or may still be.</summary>
    public void End(Replica replica, HoldReleases releases, ClusterSnapshot cluster)
    {
        var pending = _lastProposal is { Prospect: Prospect.MayBeChosen } ? _lastProposal : _storedProposal;
        var seen = new SlotBits();
        foreach (ref readonly var part in CollectionsMarshal.AsSpan(pending?.Parts))
        {
            seen.Add(part.Slot);
        }

        List<Slot>? ending = null;
        foreach (var slot in _slots)
        {
            if (seen.Add(slot))
            {
                (ending ??= []).Add(slot);
            }
        }

        if (ending is null)
        {
            return;
        }

        replica.Holds.Release(name, CollectionsMarshal.AsSpan(ending));
        if (HasAskedOthers || _lastProposal is { Prospect: not Prospect.NotProposed })
        {
            ReleaseAtOthers(releases, cluster, ending);
        }
    }

    private void ReleaseAtOthers(HoldReleases holdReleases, ClusterSnapshot cluster, List<Slot> slots)
    {
        var terms = new QuestionTerms { Holds = [name] };
        var releases = new Dictionary<NodeId, List<SlotQuestion>>();
        foreach (var slot in slots)
        {
            foreach (var owner in cluster.Ring.AllOwners(slot))
            {
                if (owner != cluster.Self)
                {
                    (CollectionsMarshal.GetValueRefOrAddDefault(releases, owner, out _) ??= []).Add(
                        new SlotQuestion(slot, default) { Terms = terms }
                    );
                }
            }
        }

        foreach (var (owner, questions) in releases)
        {
            holdReleases.Send(owner, questions);
        }
    }
}
