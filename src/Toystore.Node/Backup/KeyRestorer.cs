using System.Buffers.Binary;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Core.Quorum;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;
using Toystore.Node.Runtime;
using Toystore.Queues;

namespace Toystore.Node.Backup;

/// <summary>
/// Restores one entry: reads its key with a strict quorum, decides, and sends all versions to the owners as one new write.
/// </summary>
/// <remarks>
/// <para>
/// A client's concurrent write must win over the restore, even where the last write wins. The read misses such a write if it is in flight,
/// or comes later through a node whose clock is behind. So the restore backdates its dots: they are just above what the read has found, and
/// otherwise some seconds old (<see cref="Copies.Replica.EarlyReading"/>).
/// </para>
/// <para>
/// The dots belong to a special actor for this restore and this process, which writes each key only with its entry. So a retry supersedes
/// the earlier tries and nothing else, and a read can tell the restore's writes from those of clients.
/// </para>
/// </remarks>
internal sealed class KeyRestorer(
    CurrentCluster current,
    Replica replica,
    Followers followers,
    TopologyLearner learner,
    QuorumReader reader,
    QuorumWriteCallServices quorumWriteCallServices,
    NodeLimits limits,
    TimeProvider time,
    Clients.CommandRouter commands,
    IWays ways
)
{
    // The low bits of an actor's generation, which tell processes apart. The others are those of the restore's id.
    private const ulong ProcessBits = (1 << 24) - 1;

    private const string NoLeader = "The leader has not answered.";

    private readonly Lock _lock = new(); // guards _lastReading
    private HybridTime _lastReading;

    /// <summary>Restores an entry. The problem is set if it is refused, or has to be sent again.</summary>
    public async Task<(Restored Outcome, string? Problem)> RestoreAsync(RestoreBatch batch, BackupEntry entry)
    {
        if (ProblemOf(batch, entry) is { } invalid)
        {
            return (Restored.Refused, invalid);
        }

        // A counter of fencing tokens is never set back or deleted.
        if (FencingCounter.IsNamed(entry.Key) && entry.IsBare)
        {
            return (Restored.Kept, null);
        }

        if (FencingCounter.IsNamed(entry.Key) && entry.Versions is [{ } last] && FencingCounter.TokenIn(last) is { } token)
        {
            var found = await DecideAsync(batch with { Mode = RestoreMode.Missing, IsDryRun = true }, entry);
            return batch.IsDryRun || found.Outcome == Restored.Again
                ? found
                : await RestoreScripts.RaiseAsync(commands, entry.Key, token, found.Outcome);
        }

        // The first part of a large collection comes twice: without its elements for the decision, and then with them.
        if (entry.Part is { Elements.Count: > 0 } and not { IsFirst: true, IsLast: true })
        {
            return await AddAsync(batch, entry, Restored.Added);
        }

        var decided = await DecideAsync(batch, entry);
        return entry.Part is { Elements.Count: > 0 } && decided.Outcome is Restored.Added or Restored.Replaced
            ? await AddAsync(batch, entry, decided.Outcome)
            : decided;
    }

    private string? ProblemOf(RestoreBatch batch, BackupEntry entry) =>
        RequestRules.Check(entry.Key)
        ?? entry.Versions.Select(RequestRules.Check).FirstOrDefault(static problem => problem is not null)
        ?? (entry.Part is { Elements.Count: > 0 } part ? ElementRules.Check(part.Type, part.Elements, OptionsOf(part)) : null)
        ?? (
            entry.Part is not null && current.Now.Topology.Regions.LocalPrefixOf(entry.Key.Span) is { } prefix
                ? $"A collection cannot have the local prefix '{prefix}'. Restore it under another prefix with --to, or make the prefix global."
                : null
        )
        ?? (
            entry.Versions.Length == 0 && StoredQueue.PartOf(entry.Key, entry.Part?.Type) is not null
                ? "A work queue is restored as one thing, not key by key. Restore it with the `toystore` of this cluster's release."
                : null
        )
        ?? (entry.IsBare && batch.Mode != RestoreMode.Exact ? "Only an exact restore deletes keys." : null)
        ?? (
            entry.Versions.Max(static version => version?.Bytes.Length) is { } bytes && bytes > limits.ValueBytesMax
                ? $"The value has {bytes} bytes; this cluster's limit is {limits.ValueBytesMax}. Start its nodes with a higher --value-limit."
                : null
        );

    // isUnchanged: the result of comparing a collection with the entry; null before that is done.
    private async Task<(Restored Outcome, string? Problem)> DecideAsync(RestoreBatch batch, BackupEntry entry, bool? isUnchanged = null)
    {
        var cluster = current.Now.For(entry.Key);
        var key = entry.Key;
        var slot = Slot.Of(entry.Key);
        var deadline = Deadline.After(limits.TimeoutOf(entry.Bytes + replica.Large.BytesOf(key)), time);
        var reading = await reader.ReadAsync(cluster, key, cluster.Ring.QuorumsOf(slot).Strict.Reads, false, deadline, default);
        if (reading.Container is not { } held)
        {
            return await AskForRetryAsync(reading.Newer, deadline, $"Too few owners of a key answered. {reading.Detail}");
        }

        if (cluster.IsLogged(key))
        {
            // An earlier try may have reached only the owners, and a client's last write only the log.
            var isSynced = !OutsideVersions.AreIn(held) || await ways.TrySyncAsync(cluster, key, deadline);
            if (!isSynced || await ways.ReadLoggedAsync(key, deadline) is not { } logged)
            {
                return (Restored.Again, NoLeader);
            }

            held = held.Merge(logged);
        }

        var now = UnixTime.From(time.GetUtcNow());
        if (isUnchanged is null && entry.Part is { Elements.Count: > 0 } && Presentation.HeadOf(held, now) is not null)
        {
            // The key is read again afterwards: the comparison takes time, and a write has to follow its read closely.
            return await DecideAsync(batch, entry, await IsUnchangedAsync(entry));
        }

        var versions = entry.Versions.SkipWhile(version => version is not { } value || HasExpired(value.ExpiresAt, now)).ToArray();
        var (outcome, writes) = Decide(batch, entry with { Versions = versions }, entry.IsBare, isUnchanged == true, held, now);
        if (outcome == Restored.Refused)
        {
            return (outcome, "A collection, a counter or a last-write-wins key cannot hold two values. Restore with --to or --replace.");
        }

        if (!writes || batch.IsDryRun)
        {
            return (outcome, null);
        }

        var readings = NextReadings(Math.Max(1, versions.Length), held.Context.Floor, held.LastWrite?.Dot.Time ?? default);
        var container = ContainerOf(batch, versions, readings, outcome == Restored.Beside ? Container.Empty : held);
        return await WriteAsync(cluster, key, container, outcome, deadline);
    }

    private Task<bool> IsUnchangedAsync(BackupEntry entry) =>
        CollectionComparison.IsUnchangedAsync(entry, AsyncEnumerable.Empty<CollectionPart>(), query =>
            PartReader.ReadAsync(commands, query)
        );

    // Returns ascending clock readings above the given ones, and above all readings returned before.
    private HybridTime[] NextReadings(int count, params HybridTime[] lower)
    {
        var readings = new HybridTime[count];
        var highest = lower.Append(replica.EarlyReading).Max();
        lock (_lock)
        {
            if (highest > _lastReading)
            {
                _lastReading = highest;
            }

            for (var index = 0; index < count; index++)
            {
                readings[index] = _lastReading = _lastReading.Next;
            }
        }

        return readings;
    }

    // Writes: true if the key's own record is to be written. For a collection that is the delete of what the key holds.
    private (Restored Outcome, bool Writes) Decide(
        RestoreBatch batch,
        BackupEntry entry,
        bool deletes,
        bool isUnchanged,
        Container held,
        UnixTime now
    )
    {
        var siblings = held.Siblings.ToArray();
        var policy = current.Now.Topology.PolicyFor(entry.Key);
        var shown = Presentation.Values(held, policy, now);
        var isCollection = Presentation.HeadOf(held, now) is not null;
        var begun = UnixTime.From(batch.Begun);

        // A client has written the key since the restore began.
        if (Array.Exists(siblings, sibling => !IsOfRestore(batch, sibling.Dot) && sibling.Dot.Time.Physical > begun))
        {
            return (Restored.Newer, false);
        }

        // An earlier try of this restore has succeeded.
        if (Array.Exists(siblings, sibling => IsOfRestore(batch, sibling.Dot)))
        {
            return (
                deletes ? Restored.Deleted
                : entry.Part is null ? Restored.Added
                : Restored.Replaced,
                false
            );
        }

        // A client has overwritten an earlier try of this restore, through a node whose clock is behind.
        if (Array.Exists(held.Context.Entries.ToArray(), dot => IsOfRestore(batch, dot)))
        {
            return (Restored.Newer, false);
        }

        if (!deletes && (entry.Part is { } part ? HasExpired(part.ExpiresAt, now) : entry.Versions.Length == 0))
        {
            return (Restored.Expired, batch.Mode == RestoreMode.Exact && shown.Length > 0);
        }

        if (shown.Length == 0)
        {
            return deletes ? (Restored.Same, false) : (Restored.Added, entry.Part is null);
        }

        var isSame = isCollection ? isUnchanged : entry.Part is null && !deletes && AreSame(entry.Versions, held, shown, now);
        var hasOneValue = isCollection || entry.Part is not null || policy == ConflictPolicy.LastWriteWins || held.Has(ValueKind.Counter);
        return batch.Mode switch
        {
            _ when isSame => (Restored.Same, false),
            RestoreMode.Missing => (Restored.Kept, false),
            RestoreMode.Beside => hasOneValue ? (Restored.Refused, false) : (Restored.Beside, true),
            _ => (deletes ? Restored.Deleted : Restored.Replaced, true),
        };
    }

    private Container ContainerOf(RestoreBatch batch, Value?[] versions, HybridTime[] readings, Container replaced)
    {
        var actor = new ActorId(current.Now.Self, (GenerationOf(batch) & ~ProcessBits) | (replica.Actor.Generation & ProcessBits));
        var counter = MergingCounter.Replacing(replaced, versions.LastOrDefault(), readings[0], UnixTime.From(time.GetUtcNow()));
        Sibling[] siblings =
        [
            .. (counter is not null ? [counter] : versions.DefaultIfEmpty()).Select(
                (version, index) =>
                    new Sibling(
                        new Dot(actor, readings[index]),
                        version?.Bytes ?? default,
                        version?.ContentType,
                        version?.ExpiresAt is { } at ? UnixTime.From(at) : null,
                        RequestIdOf(batch, versions.Length - index), // from the last on, since the first may expire between two tries
                            counter is not null ? ValueKind.Counter
                            : version is null ? ValueKind.Tombstone
                            : ValueKind.Bytes
                    )
                    {
                        ContentEncoding = version?.ContentEncoding,
                    }
            ),
        ];
        Invariant.Require(Container.TryCreate(siblings, replaced.Context.With(siblings[^1].Dot), out var container), "dots ascend");
        return container;
    }

    private async Task<(Restored, string?)> WriteAsync(
        ClusterSnapshot cluster,
        Key key,
        Container container,
        Restored outcome,
        Deadline deadline
    )
    {
        var slot = Slot.Of(key);
        var store = new PeerRequest.Store(key, container, limits.Durability.ToStore(), TellHigher: false, Completes: false)
        {
            Newest = container.Siblings[0].Dot, // the lowest, which owners compare with their marks
        };
        var quorumCall = new QuorumWriteCall(
            quorumWriteCallServices,
            cluster,
            store,
            OwnersNeeded.Of(cluster, slot, isStrict: true),
            deadline,
            MissedCopy.Keep
        );
        for (var owner = 0; owner < cluster.Ring.AllOwners(slot).Length; owner++)
        {
            if (owner == cluster.PositionOfSelf(slot))
            {
                quorumCall.StoreHere(owner);
            }
            else
            {
                quorumCall.Send(owner);
            }
        }

        var written = await quorumCall.DecideAsync();
        if (written.State != WriteState.NotDone)
        {
            followers.Send(cluster, slot, store);
        }

        _ = NextReadings(0, written.TooLow); // the next try is above that mark
        if (written.State != WriteState.Done)
        {
            return await AskForRetryAsync(written.Newer, deadline, $"Too few owners of a key stored it. {written.Detail}");
        }

        return !cluster.IsLogged(key) || await ways.TrySyncAsync(cluster, key, deadline) ? (outcome, null) : (Restored.Again, NoLeader);
    }

    private async Task<(Restored, string?)> AddAsync(RestoreBatch batch, BackupEntry entry, Restored outcome)
    {
        var part = entry.Part!;
        var until = Deadline.After(limits.Timeout, time);
        var request = ElementCommands.ToRestore(entry.Key, part.Type, part.Elements, OptionsOf(part), creates: part.IsFirst);
        while (!batch.IsDryRun)
        {
            // A write whose outcome is unknown is retried here. If the caller resent the entry, the collection's head would look like a
            // client's write.
            switch (Clients.CollectionStore.OutcomeOf(await commands.RunAsync(request)))
            {
                case ElementWriteOutcome.Done(< 0) or ElementWriteOutcome.Invalid { IsWrongType: true }:
                    return (Restored.Newer, null);
                case ElementWriteOutcome.Done:
                    return (outcome, null);
                case ElementWriteOutcome.Invalid(var problem):
                    return (Restored.Refused, problem);
                case ElementWriteOutcome.NotDone(var reason, var detail):
                    return (reason == NotDoneReason.TooLarge ? Restored.Refused : Restored.Again, detail);
                case ElementWriteOutcome.Unknown(var detail) when until.HasPassed(time):
                    return (Restored.Again, detail);
            }

            await Task.Delay(TimeSpan.FromMilliseconds(50), time);
        }

        return (outcome, null);
    }

    private async Task<(Restored, string?)> AskForRetryAsync(Newer newer, Deadline deadline, string problem)
    {
        if (newer.IsThere)
        {
            await learner.LearnAsync(newer, deadline);
        }

        return (Restored.Again, problem);
    }

    private static bool AreSame(Value?[] versions, Container held, Value[] shown, UnixTime now)
    {
        var present =
            versions.Length == 1 && shown.Length == 1 && held.LastWrite!.IsVisible(now) ? [shown[0]] : Presentation.Versions(held, now);
        return present.Length == versions.Length
            && present
                .Zip(versions)
                .All(static pair =>
                    WithoutBytes(pair.First) == WithoutBytes(pair.Second) && BytesOf(pair.First).SequenceEqual(BytesOf(pair.Second))
                );

        static Value? WithoutBytes(Value? version) => version is { } value ? value with { Bytes = default } : null;

        static ReadOnlySpan<byte> BytesOf(Value? version) => version.GetValueOrDefault().Bytes.Span;
    }

    private static bool HasExpired(DateTimeOffset? expiry, UnixTime now) => expiry is { } at && UnixTime.From(at) <= now;

    private static ElementWriteOptions OptionsOf(CollectionPart part) =>
        new() { ExpiresAt = part.ExpiresAt, IsRaw = part.Type == CollectionType.Stream };

    private static ulong GenerationOf(RestoreBatch batch) => BinaryPrimitives.ReadUInt64LittleEndian(batch.Id.ToByteArray());

    private static bool IsOfRestore(RestoreBatch batch, Dot dot) => (dot.Actor.Generation ^ GenerationOf(batch)) <= ProcessBits;

    // Tries through different nodes have different actors. Readers are shown one of the versions that have the same request id.
    private static Guid RequestIdOf(RestoreBatch batch, int version)
    {
        var bytes = batch.Id.ToByteArray();
        BinaryPrimitives.WriteUInt16LittleEndian(bytes.AsSpan(14), (ushort)version);
        return new Guid(bytes);
    }
}
