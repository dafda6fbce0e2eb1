using System.Runtime.InteropServices;
using Toystore.Core.Placement;

namespace Toystore.Core.Membership;

/// <summary>The kinds of actions that <see cref="Swim"/> asks for.</summary>
internal enum SwimEffectKind
{
    /// <summary>Send the packet to <see cref="SwimEffect.To"/> over UDP. It may get lost.</summary>
    SendPacket,

    /// <summary>
    /// Ask <see cref="SwimEffect.Node"/> at <see cref="SwimEffect.To"/> over TCP whether it is alive. If it answers, call
    /// <see cref="Swim.TcpPinged"/> with the number; otherwise call nothing.
    /// </summary>
    TcpPing,

    /// <summary>
    /// Exchange tables with <see cref="SwimEffect.To"/> over TCP: send <see cref="Swim.Table"/>, and pass the reply to
    /// <see cref="Swim.MergeTable"/>. <see cref="SwimEffect.Node"/> is 0 if it is not known which member is there.
    /// </summary>
    PushPull,

    /// <summary>
    /// Exchange tables as with <see cref="PushPull"/>, but send <see cref="Swim.TableDigest"/> in place of the table. If the other side
    /// holds the same, it replies with a digest only.
    /// </summary>
    Compare,
}

/// <summary>An action that the driver of <see cref="Swim"/> must carry out.</summary>
/// <param name="Kind">The kind of the action.</param>
/// <param name="To">The address to contact.</param>
/// <param name="Node">The member that is expected there; 0 in a reply.</param>
/// <param name="Number">The number to pass back with the result.</param>
internal readonly record struct SwimEffect(SwimEffectKind Kind, Endpoint To, NodeId Node, uint Number)
{
    internal int Start { get; init; }

    internal int Length { get; init; }
}

/// <summary>
/// The actions that a call to <see cref="Swim"/> asks for, in order, and its events. The driver owns this object: it carries out all
/// actions and then clears them. The packets lie in one buffer that is reused.
/// </summary>
internal sealed class SwimEffects
{
    private readonly List<SwimEffect> _effects = [];
    private readonly List<SwimEvent> _events = [];
    private byte[] _bytes = new byte[16 << 10];
    private int _length;

    /// <summary>The actions to carry out.</summary>
    public ReadOnlySpan<SwimEffect> All => CollectionsMarshal.AsSpan(_effects);

    /// <summary>The events that have happened.</summary>
    public IReadOnlyList<SwimEvent> Events => _events;

    /// <summary>Returns the packet to send; valid until <see cref="Clear"/>.</summary>
    public ReadOnlyMemory<byte> Packet(in SwimEffect effect) => _bytes.AsMemory(effect.Start, effect.Length);

    /// <summary>Removes all actions, events and packets.</summary>
    public void Clear()
    {
        _effects.Clear();
        _events.Clear();
        _length = 0;
    }

    internal Span<byte> Reserve(int bytes)
    {
        if (_bytes.Length - _length < bytes)
        {
            Array.Resize(ref _bytes, Math.Max(_bytes.Length * 2, _length + bytes));
        }

        return _bytes.AsSpan(_length, bytes);
    }

    internal void Send(Endpoint to, NodeId node, int length)
    {
        _effects.Add(new SwimEffect(SwimEffectKind.SendPacket, to, node, 0) { Start = _length, Length = length });
        _length += length;
    }

    internal void Do(SwimEffectKind kind, Endpoint to, NodeId node, uint number) => _effects.Add(new SwimEffect(kind, to, node, number));

    internal void Happened(SwimEvent what) => _events.Add(what);
}
