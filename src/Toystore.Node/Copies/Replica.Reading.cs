using Toystore.Core;
using Toystore.Core.Versions;
using Toystore.Storage;

namespace Toystore.Node.Copies;

/// <content>The reads, which <see cref="RecordReader"/> does.</content>
internal sealed partial class Replica
{
    /// <inheritdoc cref="RecordReader.FoundGarbled"/>
    public event Action<Key>? FoundGarbled
    {
        add => _reader.FoundGarbled += value;
        remove => _reader.FoundGarbled -= value;
    }

    /// <inheritdoc cref="RecordReader.Large"/>
    public LargeRecords Large => _reader.Large;

    /// <inheritdoc cref="RecordReader.ReadAsync"/>
    public ValueTask<HeldContainer> ReadAsync(Key key, CancellationToken cancellationToken) => _reader.ReadAsync(key, cancellationToken);

    /// <inheritdoc cref="RecordReader.TryReadDigest"/>
    public bool TryReadDigest(in StoreKey place, out ulong digest, out Dot last, out bool unknowing) =>
        _reader.TryReadDigest(place, out digest, out last, out unknowing);

    /// <inheritdoc cref="RecordReader.TryReadLastValue"/>
    public bool TryReadLastValue(in StoreKey place, UnixTime now, Span<byte> into, out Range? value, out ulong digest) =>
        _reader.TryReadLastValue(place, now, into, out value, out digest);

    /// <inheritdoc cref="RecordReader.PeekKnown"/>
    public Container? PeekKnown(in StoreKey place) => _reader.PeekKnown(place);

    /// <inheritdoc cref="RecordReader.PeekLarge"/>
    public Container? PeekLarge(in StoreKey place, out int bodyBytes) => _reader.PeekLarge(place, out bodyBytes);

    /// <inheritdoc cref="RecordReader.ReadWithoutValuesAsync"/>
    public ValueTask<HeldContainer> ReadWithoutValuesAsync(Key key, CancellationToken cancellationToken) =>
        _reader.ReadWithoutValuesAsync(key, cancellationToken);

    /// <inheritdoc cref="RecordReader.ReadRecordAsync(Key, CancellationToken)"/>
    public ValueTask<HeldContainer> ReadRecordAsync(Key key, CancellationToken cancellationToken) =>
        _reader.ReadRecordAsync(key, cancellationToken);

    /// <inheritdoc cref="RecordReader.Decode(StoreRecord)"/>
    public HeldContainer Decode(StoreRecord record) => _reader.Decode(record);

    /// <inheritdoc/>
    protected override bool TryReadToReplace(StoreKey place, out HeldContainer held) => _reader.TryReadToReplace(place, out held);

    /// <inheritdoc/>
    protected override async ValueTask<HeldContainer> ReadToChangeAsync(StoreKey place)
    {
        var held = await _reader.ReadRecordAsync(place, CancellationToken.None);
        if (held.Trouble == RecordTrouble.Garbled)
        {
            Mint.Abandon(Mint.Actor, "a record that may have held this node's writes is lost");
        }

        return held;
    }
}
