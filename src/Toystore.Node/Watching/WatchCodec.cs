using System.Buffers;
using Toystore.Core;
using Toystore.Core.Bytes;
using Toystore.Core.Healing;
using Toystore.Core.Versions;

namespace Toystore.Node.Watching;

/// <summary>The bytes of the messages about watches (docs/protocols/watch.md).</summary>
internal static class WatchCodec
{
    /// <summary>Returns the bytes of a request.</summary>
    public static ReadOnlyMemory<byte> Encode(WatchRequest request)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new ByteWriter(bytes);
        switch (request)
        {
            case WatchRequest.Poll(var stream, var number, var interests):
                to.U8(interests is null ? (byte)0 : (byte)1);
                to.U64(stream);
                to.Number(number);
                if (interests is not null)
                {
                    to.Count(interests.Prefixes.Count);
                    foreach (var prefix in interests.Prefixes)
                    {
                        Write(to, prefix);
                    }

                    to.Bool(interests.WantsEvents);
                }

                break;
            case WatchRequest.Wake(var stream, var closes):
                to.U8(2);
                to.U64(stream);
                to.Bool(closes);
                break;
            case WatchRequest.Scan(var slots, var prefix, var since, var listsAll, var after):
                to.U8(3);
                to.Slots(slots);
                Write(to, prefix);
                to.Bool(since is not null);
                if (since is not null)
                {
                    RoundsCodec.Write(to, slots, since);
                }

                to.Bool(listsAll);
                Write(to, after?.Memory ?? default);
                break;
            default:
                throw new InvalidOperationException($"an unknown request: {request}");
        }

        return bytes.WrittenMemory;
    }

    /// <summary>Returns the bytes of a reply.</summary>
    public static ReadOnlyMemory<byte> Encode(WatchReply reply)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var to = new ByteWriter(bytes);
        switch (reply)
        {
            case WatchReply.Broken or WatchReply.Purged:
                to.U8(reply is WatchReply.Broken ? (byte)0 : (byte)1);
                break;
            case WatchReply.Polled(var observations, var events, var report):
                to.U8(2);
                Write(to, observations);
                to.Count(events.Count);
                foreach (var happened in events)
                {
                    Write(to, happened);
                }

                to.Bool(report is not null);
                if (report is not null)
                {
                    to.Slots(report.Known);
                    RoundsCodec.Write(to, report.Known, report.Floors);
                }

                break;
            case WatchReply.Page(var observations, var next):
                to.U8(3);
                Write(to, observations);
                Write(to, next?.Memory ?? default);
                break;
            default:
                throw new InvalidOperationException($"an unknown reply: {reply}");
        }

        return bytes.WrittenMemory;
    }

    /// <summary>Reads a request; null if the bytes are none.</summary>
    public static WatchRequest? ReadRequest(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes);
        WatchRequest request = from.U8(max: 3) switch
        {
            0 => new WatchRequest.Poll(from.U64(), from.Number(), null),
            1 => new WatchRequest.Poll(from.U64(), from.Number(), new Interests(Prefixes(ref from), from.Bool())),
            2 => new WatchRequest.Wake(from.U64(), from.Bool()),
            _ => Scan(ref from),
        };
        return from.IsWhole ? request : null;
    }

    /// <summary>Reads a reply; null if the bytes are none.</summary>
    public static WatchReply? ReadReply(ReadOnlyMemory<byte> bytes)
    {
        var from = new ByteReader(bytes);
        WatchReply reply = from.U8(max: 3) switch
        {
            0 => new WatchReply.Broken(),
            1 => new WatchReply.Purged(),
            2 => new WatchReply.Polled(Observations(ref from), Events(ref from), from.Bool() ? Report(ref from) : null),
            _ => new WatchReply.Page(Observations(ref from), KeyOrNone(ref from)),
        };
        return from.IsWhole ? reply : null;
    }

    private static void Write(ByteWriter to, ReadOnlyMemory<byte> name)
    {
        to.Count(name.Length);
        to.Bytes(name.Span);
    }

    private static void Write(ByteWriter to, IReadOnlyList<Observation> observations)
    {
        to.Count(observations.Count);
        foreach (var (key, container, kind) in observations)
        {
            Write(to, key.Memory);
            to.Container(container);
            to.U8((byte)kind);
        }
    }

    private static void Write(ByteWriter to, KeyEvent happened)
    {
        to.Key(happened.Key);
        to.Ascii(happened.Name);
        to.Actor(happened.Dot.Actor);
        to.U64(happened.Dot.Time.Value);
        to.Bool(happened.Expiry is not null);
        if (happened.Expiry is var (at, isOfLastField))
        {
            to.U64((ulong)at.Milliseconds);
            to.Bool(isOfLastField);
        }
    }

    // Copied, since a key that waits for a slow watcher would keep its whole message in memory.
    private static byte[] Name(ref ByteReader from) => from.Take(from.Count(bytesEach: 1, Key.BytesMax)).ToArray();

    private static Key? KeyOrNone(ref ByteReader from) => Key.TryCreate(Name(ref from), out var key) ? key : default(Key?);

    private static ReadOnlyMemory<byte>[] Prefixes(ref ByteReader from)
    {
        var prefixes = new ReadOnlyMemory<byte>[from.Count(bytesEach: 1)];
        for (var index = 0; index < prefixes.Length && !from.HasFailed; index++)
        {
            prefixes[index] = Name(ref from);
        }

        return prefixes;
    }

    private static WatchRequest.Scan Scan(ref ByteReader from)
    {
        var slots = from.Slots();
        return new(slots, Name(ref from), from.Bool() ? RoundsCodec.Readings(ref from, slots) : null, from.Bool(), KeyOrNone(ref from));
    }

    private static Observation[] Observations(ref ByteReader from)
    {
        var observations = new Observation[from.Count(bytesEach: 4)];
        for (var index = 0; index < observations.Length && !from.HasFailed; index++)
        {
            from.Require(Key.TryCreate(Name(ref from), out var key));
            observations[index] = new Observation(key, from.Container(), (ObservationKind)from.U8((int)ObservationKind.Unreadable));
        }

        return observations;
    }

    private static KeyEvent[] Events(ref ByteReader from)
    {
        var events = new KeyEvent[from.Count(bytesEach: 24)];
        for (var index = 0; index < events.Length && !from.HasFailed; index++)
        {
            events[index] = new KeyEvent(from.Key(), from.Ascii(usual: "set"), from.Dot())
            {
                Expiry = from.Bool() ? new KeyExpiry(new UnixTime((long)from.U64()), from.Bool()) : null,
            };
        }

        return events;
    }

    private static OwnerReport Report(ref ByteReader from)
    {
        var known = from.Slots();
        return new OwnerReport(known, RoundsCodec.Readings(ref from, known));
    }
}
