using System.Buffers.Binary;
using Toystore.Core.Bytes;

namespace Toystore.Storage.Rocks;

/// <summary>
/// Changes for the log, in the format of a native batch (db/write_batch.cc). Made here, they cost no call into RocksDB each. Not
/// thread-safe.
/// </summary>
internal sealed class LogBatch
{
    private const byte DeleteTag = 0;
    private const byte PutTag = 1;
    private const int LengthsBytesMax = 10;
    private const int KeepBytes = 1 << 20;

    private byte[] _bytes = new byte[LogFormat.NumbersBytes];
    private int _length = LogFormat.NumbersBytes;
    private uint _count;

    /// <summary>True if there is no change.</summary>
    public bool IsEmpty => _count == 0;

    /// <summary>The batch, until the next change.</summary>
    public ReadOnlySpan<byte> Bytes
    {
        get
        {
            BinaryPrimitives.WriteUInt32LittleEndian(_bytes.AsSpan(sizeof(ulong)), _count);
            return _bytes.AsSpan(0, _length);
        }
    }

    /// <summary>Adds a record.</summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> record)
    {
        Reserve(1 + LengthsBytesMax + key.Length + record.Length);
        _bytes[_length++] = PutTag;
        Append(key);
        Append(record);
        _count++;
    }

    /// <summary>Adds the removal of a record.</summary>
    public void Delete(ReadOnlySpan<byte> key)
    {
        Reserve(1 + LengthsBytesMax + key.Length);
        _bytes[_length++] = DeleteTag;
        Append(key);
        _count++;
    }

    /// <summary>Adds a record, or its removal.</summary>
    public void Put(ReadOnlySpan<byte> key, ReadOnlySpan<byte> record, bool delete)
    {
        if (delete)
        {
            Delete(key);
        }
        else
        {
            Put(key, record);
        }
    }

    /// <summary>Adds the name that belongs to a record's key, or the removal of that name. Overwrites a byte of the key.</summary>
    public void PutName(Span<byte> record, bool delete)
    {
        var name = record[(StoreKeyBytes.HeaderLength(StoreArea.Data) - 1)..];
        name[0] = StoreKeyBytes.Names;
        Put(name, [], delete);
    }

    /// <summary>Adds the changes of a native batch.</summary>
    public void Add(ReadOnlySpan<byte> batch)
    {
        var changes = batch[LogFormat.NumbersBytes..];
        Reserve(changes.Length);
        changes.CopyTo(_bytes.AsSpan(_length));
        _length += changes.Length;
        _count += BinaryPrimitives.ReadUInt32LittleEndian(batch[sizeof(ulong)..]);
    }

    /// <summary>Removes all records.</summary>
    public void Clear()
    {
        _length = LogFormat.NumbersBytes;
        _count = 0;
        if (_bytes.Length > KeepBytes)
        {
            _bytes = new byte[_length];
        }
    }

    private void Reserve(int bytes)
    {
        if (_length + bytes > _bytes.Length)
        {
            Array.Resize(ref _bytes, 2 * (_length + bytes));
        }
    }

    private void Append(ReadOnlySpan<byte> bytes)
    {
        _length += Varint.Write(_bytes.AsSpan(_length), (ulong)bytes.Length);
        bytes.CopyTo(_bytes.AsSpan(_length));
        _length += bytes.Length;
    }
}
