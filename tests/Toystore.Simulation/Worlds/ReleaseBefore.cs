using System.Buffers.Binary;
using Toystore.Core.Agreement;
using Toystore.Node.Cluster;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;

namespace Toystore.Simulation.Worlds;

/// <summary>
/// Emulates the release from before cluster levels: its peer protocol version, its handshake, and the formats that it cannot read. Such
/// nodes run today's code, and refuse what that release refuses. <see cref="Oracles.Levels"/> checks the bytes that reach them.
/// </summary>
internal static class ReleaseBefore
{
    /// <summary>The newest version of the peer protocol that it speaks.</summary>
    public const ushort VersionMax = 2;

    /// <summary>The content encoding of the clients' values: nothing else on a wire or a disk has these bytes in it.</summary>
    public const string ContentEncoding = "x-new-form";

    private const byte DocumentVersionMax = 2;
    private const byte RecordKindMax = 0xC1;
    private const byte RequestMax = 18;
    private const byte ReplyMin = 64;
    private const byte ReplyMax = 86;
    private const byte FlagsKnown = FrameFormat.FlagsIgnorable | FrameFormat.FlagTraced;

    /// <summary>Wraps a network, so that the node announces no level.</summary>
    public static IPeerNetwork On(IPeerNetwork network) => new Reticent(network);

    /// <summary>
    /// True if it understands what a decree says: the version of the document stands behind the notes (<see cref="Edition"/>).
    /// </summary>
    public static bool Understands(Decree decree)
    {
        var value = decree.Value.Span;
        var at = 10;
        for (var notes = value[9]; notes > 0; notes--)
        {
            at += 34 + (BinaryPrimitives.ReadUInt16LittleEndian(value[(at + 32)..]) & 0x7FFF);
        }

        return value[at] <= DocumentVersionMax;
    }

    /// <summary>True if it understands a record of a key, or of what is kept for an owner.</summary>
    public static bool Understands(ReadOnlySpan<byte> record) => record[0] <= RecordKindMax && !HasEncoding(record);

    /// <summary>What it does not understand of a frame; null if nothing.</summary>
    public static string? ObjectionTo(ReadOnlySpan<byte> frame) =>
        frame[4] is (> RequestMax and < ReplyMin) or (> ReplyMax and < (byte)FrameType.Hello) ? "it is a message that it does not know"
        : (frame[5] & ~FlagsKnown) != 0 ? "it has a flag that it does not know"
        : HasEncoding(frame) ? "it has a content encoding"
        : null;

    private static bool HasEncoding(ReadOnlySpan<byte> bytes) => bytes.IndexOf("x-new-form"u8) >= 0;

    private sealed class Reticent(IPeerNetwork network) : IPeerNetwork
    {
        public IPeers Peers => network.Peers;

        public void Follow(PeerDirectory directory) => network.Follow(directory);

        public ValueTask StartAsync(IPeerHandler handler, CancellationToken cancellationToken) =>
            network.StartAsync(new Handler(handler), cancellationToken);

        public ValueTask DisposeAsync() => network.DisposeAsync();
    }

    private sealed class Handler(IPeerHandler handler) : IPeerHandler
    {
        public async ValueTask<PeerReply> HandleAsync(PeerCall call, CancellationToken cancellationToken)
        {
            var reply = await handler.HandleAsync(call, cancellationToken);
            return reply is PeerReply.Status(var node) ? new PeerReply.Status(node with { Level = 0 }) : reply;
        }
    }
}
