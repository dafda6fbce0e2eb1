using System.Buffers;
using System.IO.Pipelines;
using Toystore.Node.Peers.Messages;

namespace Toystore.Node.Peers;

/// <summary>A frame that has arrived during a handshake.</summary>
/// <param name="Header">The header; the default if the bytes were no frame.</param>
/// <param name="Payload">A copy of the payload.</param>
/// <param name="Malformed">The reason why the bytes were no frame; null if they were one.</param>
internal sealed record HandshakeFrame(FrameHeader Header, ReadOnlySequence<byte> Payload, string? Malformed)
{
    /// <summary>The reason in the frame, if it is a farewell.</summary>
    public ConnectionRefusal? Farewell => FrameDecoder.Farewell(Header, Payload);

    /// <summary>Reads the next frame, and leaves the bytes after it.</summary>
    /// <exception cref="IOException">The connection ended first.</exception>
    public static async Task<HandshakeFrame> ReadAsync(PipeReader input, CancellationToken cancellationToken)
    {
        while (true)
        {
            var read = await input.ReadAsync(cancellationToken);
            var buffer = read.Buffer;
            if (FrameDecoder.TryTake(ref buffer, FrameFormat.HelloBytesMax, out var header, out var payload, out var malformed))
            {
                var frame = new HandshakeFrame(header, new ReadOnlySequence<byte>(payload.ToArray()), null);
                input.AdvanceTo(buffer.Start);
                return frame;
            }

            input.AdvanceTo(buffer.Start, buffer.End);
            if (malformed is not null)
            {
                return new HandshakeFrame(default, ReadOnlySequence<byte>.Empty, malformed);
            }

            if (read.IsCompleted)
            {
                throw new IOException("closed during the handshake");
            }
        }
    }

    /// <summary>Returns the proof in the frame; null if the frame is none.</summary>
    public KeyProof? ProofBy(ConnectionSide prover, HelloPair hellos) =>
        FrameDecoder.Proof(Header, Payload) is { } tags ? new KeyProof(prover, hellos, tags) : null;
}
