using System.Buffers.Binary;
using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node.Copies;
using Toystore.Node.Membership;
using Toystore.Node.Runtime;
using Toystore.Storage;

namespace Toystore.Node.Changes;

/// <summary>
/// Counts for how long this node has held each member dead, across restarts. A member that is alive for a moment starts again from zero. A
/// member that left in good order may come back, and does not count as dead.
/// </summary>
/// <remarks>
/// The record on the disk: <c>placement/absent</c>, u8 version 1, then for each member u64 id, u32 seconds; little-endian. If the record is
/// lost, all counts start again from zero.
/// </remarks>
/// <param name="self">This node.</param>
/// <param name="verdicts">Returns membership's verdict on a member; null if there is none.</param>
/// <param name="store">The disk of this node.</param>
/// <param name="time">The clock.</param>
internal sealed class AbsenceTimes(NodeId self, Func<NodeId, MemberVerdict?> verdicts, IStore store, TimeProvider time)
{
    private const byte Version = 1;
    private const int EntryBytes = 12;

    /// <summary>The key of the record on the disk.</summary>
    public static readonly StoreKey Place = StoreKey.System("placement/absent");

    // The most time that one look can add: a process that stood still for an hour has not watched any member.
    private static readonly TimeSpan StepMax = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan BetweenWrites = TimeSpan.FromMinutes(5);

    private readonly SortedDictionary<NodeId, Absence> _absent = []; // changed only by the one loop that calls LookAsync
    private volatile IReadOnlyList<MemberAbsence> _all = [];
    private long? _lastLookAt;
    private Deadline _nextWrite;

    /// <summary>The members that this node declared dead at the last look, in ascending order of id.</summary>
    public IReadOnlyList<MemberAbsence> All => _all;

    /// <summary>Reads the record from the disk. To be called once, before the first look.</summary>
    public async Task LoadAsync(CancellationToken cancellationToken)
    {
        var read = await SystemReads.ReadAsync(store, Place, time, cancellationToken);
        if (
            read.Status == StoreReadStatus.Found
            && SystemRecord.TryDecode(Place, read.Bytes, out var payload)
            && payload.Length % EntryBytes == 1
            && payload.Span[0] == Version
        )
        {
            for (var at = payload[1..]; at.Length > 0; at = at[EntryBytes..])
            {
                _absent[new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(at.Span))] = new Absence(
                    TimeSpan.FromSeconds(BinaryPrimitives.ReadUInt32LittleEndian(at.Span[8..])),
                    TimeSpan.Zero,
                    0
                );
            }
        }
    }

    /// <summary>Returns the absence of a member; the default for one that is not dead.</summary>
    public Absence Of(NodeId member) => _absent.GetValueOrDefault(member);

    /// <summary>Adds the time since the last look. To be called every few seconds.</summary>
    public async ValueTask LookAsync(Topology topology)
    {
        var now = time.GetTimestamp();
        var passed = _lastLookAt is { } before ? time.GetElapsedTime(before, now) : TimeSpan.Zero;
        _lastLookAt = now;
        var members = Array.ConvertAll(topology.Members.ToArray(), member => member.Id);
        var seesMajority = members.Count(IsAlive) * 2 > members.Length;
        if (!seesMajority)
        {
            passed = TimeSpan.Zero;
        }
        else if (passed >= StepMax)
        {
            passed = StepMax;
        }

        var hasChanged = false;
        foreach (var gone in _absent.Keys.Except(members).ToArray())
        {
            hasChanged |= _absent.Remove(gone);
        }

        foreach (var member in members.Where(member => member != self))
        {
            hasChanged |= verdicts(member) switch
            {
                { State: MemberState.Dead, Since: var since } => AddDeadTime(
                    member,
                    since,
                    LossRule.IsRegionUp(topology, member, IsAlive) ? passed : TimeSpan.Zero
                ),
                { State: MemberState.Alive or MemberState.Left } => _absent.Remove(member),
                _ => false, // no verdict yet, or a suspect: either becomes alive or dead
            };
        }

        if (hasChanged || _absent.Count > 0)
        {
            _all = [.. _absent.Select(each => new MemberAbsence(each.Key, (uint)Math.Min(uint.MaxValue, each.Value.Total.TotalSeconds)))];
        }

        if (hasChanged || (_absent.Count > 0 && _nextWrite.HasPassed(time)))
        {
            await WriteAsync();
        }
    }

    private bool IsAlive(NodeId member) => member == self || verdicts(member) is { State: MemberState.Alive };

    // Returns true if the count starts from zero, because the member has only just been declared dead.
    private bool AddDeadTime(NodeId member, long since, TimeSpan passed)
    {
        var isKnown = _absent.TryGetValue(member, out var absence) && (absence.Since == 0 || absence.Since == since);
        _absent[member] = isKnown
            ? new Absence(absence.Total + passed, absence.Here + passed, since)
            : new Absence(TimeSpan.Zero, TimeSpan.Zero, since);
        return !isKnown;
    }

    // If the disk rejects the write, the counts last as long as this process. Not synced: a few minutes more or less do not matter.
    private async ValueTask WriteAsync()
    {
        _nextWrite = Deadline.After(BetweenWrites, time);
        var payload = new byte[1 + (_all.Count * EntryBytes)];
        payload[0] = Version;
        for (var i = 0; i < _all.Count; i++)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(payload.AsSpan(1 + (i * EntryBytes)), _all[i].Member.Value);
            BinaryPrimitives.WriteUInt32LittleEndian(payload.AsSpan(9 + (i * EntryBytes)), _all[i].Seconds);
        }

        await store.WriteAsync(new StoreBatch().Put(Place, SystemRecord.Encode(Place, payload)), Durability.Os, CancellationToken.None);
    }
}
