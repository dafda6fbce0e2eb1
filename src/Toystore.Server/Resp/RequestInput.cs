using System.Buffers;
using System.IO.Pipelines;

namespace Toystore.Server.Resp;

/// <summary>
/// The bytes of a connection's requests. Usually they are parsed where the connection has put them, and the client has to wait once its
/// buffer is full. But a client that sends a whole pipeline before it reads would wait for ever, so bytes can also be read ahead and kept
/// here. Not thread-safe.
/// </summary>
internal sealed class RequestInput(PipeReader source)
{
    private const int BytesOfArray = 64; // beside its content

    private readonly Queue<byte[]> _kept = [];
    private ReadOnlySequence<byte> _unparsed;
    private Task<ReadResult>? _begun; // a read ahead whose result has not been taken
    private bool _isInSource; // true while _unparsed lies in the buffer of the source
    private bool _hasEnded;

    /// <summary>The bytes to parse next. Valid until <see cref="Release"/>; <see cref="ReadAhead"/> may move them.</summary>
    public ref ReadOnlySequence<byte> Unparsed => ref _unparsed;

    /// <summary>The memory of the bytes that were read ahead.</summary>
    public long KeptBytes { get; private set; }

    /// <summary>True if no bytes come after <see cref="Unparsed"/>.</summary>
    public bool IsOver => _hasEnded && _kept.Count == 0;

    /// <summary>True unless the source has ended or failed.</summary>
    public bool CanReadAhead => !_hasEnded && _begun is not { IsCompleted: true, IsCompletedSuccessfully: false };

    /// <summary>Goes on with bytes that were read ahead. Returns false if there are none: <see cref="ReadAsync"/> is next.</summary>
    public bool TryTakeKept()
    {
        if (!_kept.TryDequeue(out var bytes))
        {
            return false;
        }

        KeptBytes -= bytes.Length + BytesOfArray;
        Append(bytes);
        return true;
    }

    /// <summary>Waits for more bytes. The result is for <see cref="Take"/>.</summary>
    public ValueTask<ReadResult> ReadAsync() => _begun is { } begun ? new(begun) : source.ReadAsync(CancellationToken.None);

    /// <summary>Goes on with the bytes of a read.</summary>
    public void Take(in ReadResult read)
    {
        if (_unparsed.IsEmpty)
        {
            _unparsed = read.Buffer;
            _isInSource = true;
            _begun = null;
            _hasEnded = read.IsCompleted || read.IsCanceled;
        }
        else
        {
            Append(Copy(read));
        }
    }

    /// <summary>Gives the parsed bytes back to the source. The others come again, at the beginning of the next ones.</summary>
    public void Release()
    {
        if (_isInSource)
        {
            source.AdvanceTo(_unparsed.Start, _unparsed.End);
            _unparsed = default;
            _isInSource = false;
        }
        else if (_unparsed.IsEmpty)
        {
            _unparsed = default; // it refers to its array
        }
    }

    /// <summary>
    /// Keeps the bytes that have arrived since the last call, and returns a task that completes when it is worth calling again. The task
    /// may fail: <see cref="ReadAsync"/> throws its exception.
    /// </summary>
    public Task ReadAhead()
    {
        if (_isInSource)
        {
            var rest = _unparsed.ToArray();
            var end = _unparsed.End;
            source.AdvanceTo(end);
            _unparsed = new ReadOnlySequence<byte>(rest);
            _isInSource = false;
        }

        if (_begun is not { IsCompletedSuccessfully: true, Result: var read })
        {
            return _begun ??= BeginAsync();
        }

        var bytes = Copy(read);
        _kept.Enqueue(bytes);
        KeptBytes += bytes.Length + BytesOfArray;
        return Task.CompletedTask;

        async Task<ReadResult> BeginAsync() => await source.ReadAsync(CancellationToken.None);
    }

    /// <summary>Ends a read ahead, which must not outlive the buffers of the connection.</summary>
    public async ValueTask EndAsync()
    {
        if (_begun is { IsCompleted: false } begun)
        {
            source.CancelPendingRead();
            await Task.WhenAny(begun);
        }
    }

    private byte[] Copy(in ReadResult read)
    {
        var bytes = read.Buffer.ToArray();
        source.AdvanceTo(read.Buffer.End);
        _begun = null;
        _hasEnded = read.IsCompleted || read.IsCanceled;
        return bytes;
    }

    private void Append(byte[] bytes) => _unparsed = new(_unparsed.IsEmpty ? bytes : [.. _unparsed.ToArray(), .. bytes]);
}
