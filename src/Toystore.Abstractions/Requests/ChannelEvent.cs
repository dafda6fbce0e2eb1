using System.Text;
using System.Threading.Channels;

namespace Toystore;

/// <summary>An event of <see cref="IToystore.ListenAsync"/>.</summary>
public abstract record ChannelEvent
{
    private ChannelEvent() { }

    /// <summary>The subscription has begun. A second one means that it was interrupted, and may have missed messages.</summary>
    public sealed record Subscribed : ChannelEvent;

    /// <summary>A message was published.</summary>
    public sealed record Message(ReadOnlyMemory<byte> Bytes) : ChannelEvent;
}

/// <summary>The events that wait for one listener of a channel. Any thread may add messages.</summary>
internal sealed class ChannelInbox
{
    private const int BytesMax = 32 << 20;
    private const int MessageBytes = 100;
    private const int NameBytesMax = 4096;

    private readonly Channel<ChannelEvent.Message> _messages = Channel.CreateUnbounded<ChannelEvent.Message>();
    private long _bytes;

    /// <summary>Returns the bytes of a channel's name.</summary>
    /// <exception cref="ToystoreException">The name is empty or too long.</exception>
    public static byte[] NameOf(string channel) =>
        Encoding.UTF8.GetBytes(channel) is { Length: > 0 and <= NameBytesMax } name
            ? name
            : throw new ToystoreException($"The name of a channel must have 1 to {NameBytesMax} bytes.");

    /// <summary>Returns the bytes of the name of a channel to subscribe to.</summary>
    /// <exception cref="ToystoreException">The name is invalid, or is that of keyspace notifications.</exception>
    public static byte[] NameToSubscribe(string channel) =>
        channel.StartsWith("__keyspace@", StringComparison.Ordinal) || channel.StartsWith("__keyevent@", StringComparison.Ordinal)
            ? throw new ToystoreException("Keyspace notifications are for Redis clients. Watch the keys instead.")
            : NameOf(channel);

    /// <summary>Returns a copy of a message to publish.</summary>
    /// <exception cref="ToystoreException">The message is too large.</exception>
    public static byte[] CopyOf(ReadOnlyMemory<byte> message, long bytesMax) =>
        message.Length > bytesMax
            ? throw new ToystoreException($"A message may have {bytesMax} bytes; this one has {message.Length}.")
            {
                Reason = ToystoreError.TooLarge,
            }
            : message.ToArray();

    /// <summary>Adds a message, unless too many wait: that ends the subscription.</summary>
    public void Add(ReadOnlyMemory<byte> message)
    {
        if (Interlocked.Add(ref _bytes, MessageBytes + message.Length) > BytesMax + message.Length)
        {
            End(
                new ToystoreException($"The subscriber has left {BytesMax >> 20} MiB of messages unread. Read faster, and subscribe again.")
                {
                    Reason = ToystoreError.Overloaded,
                }
            );
        }

        _messages.Writer.TryWrite(new(message));
    }

    /// <summary>Ends the subscription with an error, after the messages that wait.</summary>
    public void End(ToystoreException problem) => _messages.Writer.TryComplete(problem);

    /// <summary>Returns the next message.</summary>
    /// <exception cref="ToystoreException">The subscription has ended.</exception>
    public async ValueTask<ChannelEvent.Message> TakeAsync(CancellationToken cancellationToken)
    {
        ChannelEvent.Message? message;
        while (!_messages.Reader.TryRead(out message))
        {
            await _messages.Reader.WaitToReadAsync(cancellationToken);
        }

        Interlocked.Add(ref _bytes, -(MessageBytes + message.Bytes.Length));
        return message;
    }
}
