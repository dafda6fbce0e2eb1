using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Placement;
using Toystore.Core.Versions;
using Toystore.Node.Cluster;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Quorum;

namespace Toystore.Node.Running;

/// <summary>Runs the <see cref="RecordCommands"/> at the leader.</summary>
internal sealed class RecordRunner(
    CurrentCluster cluster,
    Workspace workspace,
    HotKeys keys,
    KeyLoader loader,
    GetRunner gets,
    ConditionalWrites writes,
    AllSlotsRunner allSlots,
    Admission admission,
    Transfers transfers,
    EntryWriter entries,
    WriteBehind behind,
    Stamp stamp,
    Announcer announcer
)
{
    private static readonly Reply Malformed = new Reply.Error("ERR The request of another node cannot be read; nothing was done.");
    private static readonly Reply NotLogged = Errors.Of(
        ErrorCause.ReadOnly,
        "The key has a write that the log cannot take, since too few voting nodes have a disk that takes writes. See `toystore status`."
    );

    /// <summary>Runs an operation while no key is open. Returns null if it has to wait.</summary>
    public Reply? Run(Batch batch, int index)
    {
        var request = batch.Operations[index].Commands[0];
        return Operation.CommandOf(request).Name switch
        {
            NodeCommands.Read or NodeCommands.Write when cluster.Now.IsLocal(request.Word(1)) => Execution.JustLocal,
            NodeCommands.Read => Read(request, batch),
            NodeCommands.Values => gets.Run(request[1], workspace.Now, batch),
            NodeCommands.Write => Write(request),
            NodeCommands.Sync => Sync(request),
            NodeCommands.Trade => Transfer.Decode(request[1]) is { } offer ? new Reply.Bulk(transfers.Trade(offer).Encode()) : Malformed,
            _ => allSlots.Run(batch.Operations[index], batch.Park(index, seed: 0)),
        };
    }

    private Reply? Read(WordList request, Batch batch)
    {
        if (
            !request.TryKey(1, out var key)
            || (request.Count > 3 ? RecordCommands.ContainerOf(request[3].ToArray()) : Container.Empty) is not { } seen
        )
        {
            return Malformed;
        }

        var hot = keys.Use(key);
        if (!loader.TryLoadRecord(hot))
        {
            return hot.Failure;
        }

        // A backup would otherwise have this key of a transaction, and not its others.
        if (RecordCommands.IsToCopy(request) && behind.HoldsBack(hot.Slot, hot.Number))
        {
            return null;
        }

        // A later read of the log must not miss what a quorum read has shown.
        if (request.Count > 3 && hot.Record.Merge(seen).Digest != hot.Record.Digest)
        {
            if (!HasPresentStamp(request, word: 2))
            {
                return Reply.Of(stamp.Value);
            }

            // The other reads of its batch would wait for a commit that cannot come.
            if (entries.IsStuck)
            {
                return NotLogged;
            }

            Merge(key, seen);
        }

        batch.NeedsCommit |= !keys.IsCommitted(hot);
        var isStoredAndLarge = hot.Bytes > GatheredGets.ValueBytesMax && keys.IsDelivered(hot);
        return isStoredAndLarge && RecordCommands.IsOfOwner(request)
            ? new Reply.Array([Reply.Of((long)hot.Record.Digest)])
            : new Reply.Bulk(RecordCommands.BytesOf(hot.Record));
    }

    private Reply? Write(WordList request)
    {
        var from = new ByteReader(request[2]);
        var write = (PeerRequest.CoordinateWrite)PeerRequest.CoordinateWrite.Parse(ref from);
        if (!from.IsWhole)
        {
            return Malformed;
        }

        var hot = keys.Use(write.Key);
        if (!loader.TryLoadRecord(hot))
        {
            return hot.Failure;
        }

        var needsRoom = write.Value is not null || write.Options.Update is not (null or Update.Swap { By: null });
        if (behind.MayRefuse && behind.RefusalIn(hot.Slot, needsRoom) is { } refusal)
        {
            return refusal;
        }

        // Replacing a collection removes its elements too, or a concurrent head would show them all again.
        if (write.Options.Update is null && !loader.TryLoad(hot, workspace.Now))
        {
            return hot.Failure;
        }

        return RecordCommands.ReplyOf(writes.Run(hot, write, workspace.Now));
    }

    private Reply? Sync(WordList request)
    {
        if (RecordPart.ReadRecords(request[2].ToArray()) is not { } records)
        {
            return Malformed;
        }

        if (!admission.TryAdmit([.. records.Select(static record => record.Key)], needsMain: false, out var detour))
        {
            return detour;
        }

        if (!HasPresentStamp(request, word: 1))
        {
            return Reply.Of(stamp.Value);
        }

        if (records.Exists(record => IsLent(ElementKeys.TryGetCollection(record.Key, out var collection) ? collection : record.Key)))
        {
            return null;
        }

        if (
            behind.MayRefuse
            && records
                .Select(record => behind.RefusalIn(Slot.Of(record.Key), needsRoom: false))
                .FirstOrDefault(static each => each is not null)
                is { } refusal
        )
        {
            return refusal;
        }

        records.ForEach(record => Merge(record.Key, record.Container));
        return Reply.Ok;

        bool IsLent(Key key) => keys.Find(key)?.State == HotKeyState.Lent;
    }

    private bool HasPresentStamp(WordList request, int word) => request.TryInteger(word, out var named) && named == stamp.Value;

    private void Merge(Key record, Container container)
    {
        keys.Merge(record, container);
        announcer.NoteChanged(ElementKeys.TryGetCollection(record, out var collection) ? collection : record);
    }
}
