using System.Buffers.Binary;
using System.IO.Hashing;
using Toystore.Core;
using Toystore.Core.Placement;
using Toystore.Storage.Rocks;

namespace Toystore.Storage.Memory;

/// <summary>
/// The file <c>MEMORY</c>, a checkpoint of a store in memory.
/// <code>8 bytes "TOYMEM1\n", where 1 is the level (<see cref="IStore.Level"/>), then per record: u32 length of the rest | u64 XXH3-64 of
/// the rest | u8 area | u16 slot | u16 key length | u64 target, of hints | key | value; then u32 0xFFFFFFFF and u64 the number of
/// records</code> Numbers are little-endian.
/// </summary>
internal static class MemoryFile
{
    private const string FileName = "MEMORY";
    private const uint End = uint.MaxValue;
    private const int FrameLength = 12;
    private const int HeaderLength = 5;
    private const int TargetLength = 8;

    private static ReadOnlySpan<byte> Magic => "TOYMEM"u8;

    /// <summary>Writes records into a directory that must not exist yet.</summary>
    /// <exception cref="StoreException">The directory exists already, or the records cannot be written; nothing of them is
    /// left.</exception>
    public static void Write(string directory, int level, IEnumerable<MemoryRecord> records) =>
        DurableFile.WriteCheckpoint(directory, partial =>
        {
            PrivateDirectory.Create(partial);
            using (var file = PrivateFile.Overwrite(Path.Combine(partial, FileName)))
            {
                Write(file, level, records);
                DurableFile.Sync(file);
            }

            DirectorySync.Sync(partial);
        });

    /// <summary>Passes the records of a directory to <paramref name="put"/> one by one, and returns the level of the store.</summary>
    /// <exception cref="StoreException">The directory is damaged, is not a checkpoint, or has a level that this program does not
    /// know.</exception>
    public static int Read(string directory, Action<MemoryRecord> put)
    {
        FileStream file;
        try
        {
            file = File.OpenRead(Path.Combine(directory, FileName));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new StoreException($"{directory} is not a checkpoint of a store in memory: {e.Message}", e);
        }

        using (file)
        {
            var magic = new byte[Magic.Length + 2];
            ReadExactly(file, magic);
            var level = magic[^2] - '0';
            Require(magic.AsSpan().StartsWith(Magic) && magic[^1] == '\n' && level is >= 1 and <= 9, directory);
            if (level > ClusterLevel.Newest)
            {
                throw new StoreException(
                    $"{directory} was written by a newer Toystore (level {level}; this one knows {ClusterLevel.Newest}). Start that version again, or upgrade this one."
                );
            }

            var frame = new byte[FrameLength];
            for (var count = 0UL; ; count++)
            {
                ReadExactly(file, frame);
                var length = BinaryPrimitives.ReadUInt32LittleEndian(frame);
                var check = BinaryPrimitives.ReadUInt64LittleEndian(frame.AsSpan(4));
                if (length == End)
                {
                    Require(check == count, directory);
                    return level;
                }

                Require(length > HeaderLength && length <= file.Length - file.Position, directory);
                var body = new byte[length];
                ReadExactly(file, body);
                Require(XxHash3.HashToUInt64(body) == check, directory);
                put(Parse(body, directory));
            }
        }

        void ReadExactly(FileStream from, Span<byte> to) =>
            Require(from.ReadAtLeast(to, to.Length, throwOnEndOfStream: false) == to.Length, directory);
    }

    private static void Write(FileStream file, int level, IEnumerable<MemoryRecord> records)
    {
        file.Write([.. Magic, (byte)('0' + level), (byte)'\n']);
        var count = 0UL;
        foreach (var record in records)
        {
            var isHint = record.StoreKey.Area == StoreArea.Hints;
            var start = HeaderLength + (isHint ? TargetLength : 0);
            var body = new byte[start + record.Key.Length + record.Bytes.Length];
            body[0] = (byte)record.StoreKey.Area;
            BinaryPrimitives.WriteUInt16LittleEndian(body.AsSpan(1), record.StoreKey.Slot.Index);
            BinaryPrimitives.WriteUInt16LittleEndian(body.AsSpan(3), (ushort)record.Key.Length);
            if (isHint)
            {
                BinaryPrimitives.WriteUInt64LittleEndian(body.AsSpan(HeaderLength), record.Target.Value);
            }

            record.Key.Span.CopyTo(body.AsSpan(start));
            record.Bytes.Span.CopyTo(body.AsSpan(start + record.Key.Length));
            WriteFrame(file, (uint)body.Length, XxHash3.HashToUInt64(body));
            file.Write(body);
            count++;
        }

        WriteFrame(file, End, count);
    }

    private static void WriteFrame(FileStream file, uint length, ulong check)
    {
        Span<byte> frame = stackalloc byte[FrameLength];
        BinaryPrimitives.WriteUInt32LittleEndian(frame, length);
        BinaryPrimitives.WriteUInt64LittleEndian(frame[4..], check);
        file.Write(frame);
    }

    private static MemoryRecord Parse(byte[] body, string directory)
    {
        var slot = BinaryPrimitives.ReadUInt16LittleEndian(body.AsSpan(1));
        var length = BinaryPrimitives.ReadUInt16LittleEndian(body.AsSpan(3));
        var isHint = (StoreArea)body[0] == StoreArea.Hints;
        var start = HeaderLength + (isHint ? TargetLength : 0);
        Require(slot < Slot.Count && length is > 0 and <= Key.BytesMax && start + length <= body.Length, directory);
        var target = isHint ? new NodeId(BinaryPrimitives.ReadUInt64LittleEndian(body.AsSpan(HeaderLength))) : default;
        var key = new StoreKey((StoreArea)body[0], new Slot(slot), Key.From(body.AsMemory(start, length))) { Target = target };
        return MemoryRecord.Of(key, body.AsMemory(start + length));
    }

    private static void Require(bool condition, string directory)
    {
        if (!condition)
        {
            throw new StoreException($"The checkpoint {directory} is damaged.");
        }
    }
}
