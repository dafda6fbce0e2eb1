namespace Toystore.Storage.Rocks;

// Refuses writes while the disk is nearly full, starts merges after removals, and reopens a shard whose disk takes writes again.
internal sealed partial class ShardWriter
{
    private void RefuseWithoutRoom()
    {
        var free = _room.Free;
        if ((free - (_share.Shards * _shard.Records.UnsavedBytes)) / 2 < _reserve && free >= _reserve / 4)
        {
            _shard.TrimLog();
        }

        if (free >= _reserve)
        {
            _shard.NoteRoom();
            return;
        }

        var kept = 0;
        for (var i = 0; i < _group.Count; i++)
        {
            var request = _group[i];
            if (request.MayUseReserve && free >= _reserve / 4)
            {
                _group[kept++] = request;
            }
            else
            {
                request.Settle(StoreWrite.Full);
            }
        }

        _group.RemoveRange(kept, _group.Count - kept);
        if (_group.Exists(static request => !request.HasOnlySystem))
        {
            _shard.Reclaim(isUrgent: true, _reclaiming);
        }
    }

    private void NoteRemoved(int records)
    {
        if (records > 0)
        {
            _reclaiming.Policy.NoteRemoved(records);
            _shard.Reclaim(isUrgent: false, _reclaiming);
        }
    }

    private bool HasRoomForNames()
    {
        var hasRoom = _room.Free >= _reserve;
        _namesPause = hasRoom ? NamesPause : NamesPauseWithoutRoom;
        return hasRoom;
    }

    private void TryRecover()
    {
        var mayWrite = _shard.Trouble!.Outcome switch
        {
            StoreWrite.Full => _room.Free >= _reserve / 2 && _room.TryProbe(), // for removals, at least
            StoreWrite.ReadOnly => _room.TryProbe(),
            _ => false, // a disk that failed in another way is not trusted again before a person has looked
        };
        if (mayWrite)
        {
            _shard.Reopen(forWriting: true);
            DoubtAll();
        }
        else if (_shard.NeedsReplay)
        {
            _shard.Reopen(forWriting: false);
        }
    }
}
