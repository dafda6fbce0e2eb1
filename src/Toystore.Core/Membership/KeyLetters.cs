using System.Collections.Immutable;
using System.Text;
using Toystore.Core.Bytes;

namespace Toystore.Core.Membership;

/// <summary>
/// A request about keys from one member to another: a letter over TCP. The letter is sealed with a key that both have, or open where there
/// is none yet. So nobody without a key can change one, and no key crosses the wire in the clear except the first of a cluster. The answer
/// repeats <see cref="Question"/>. A change names the <see cref="Expected"/> revision; a replayed request fails, because that revision has
/// passed.
/// </summary>
/// <param name="Step">The requested step.</param>
/// <param name="By">The member that asks.</param>
/// <param name="To">The member that is asked.</param>
/// <param name="Question">The random id of this request.</param>
internal sealed record KeyOrder(KeyStep Step, NodeId By, NodeId To, Guid Question)
{
    /// <summary>
    /// The revision that the member had when it was last asked. If it has another one by now, somebody else is changing keys. For
    /// <see cref="KeyStep.Give"/>: the asker's own revision.
    /// </summary>
    public ulong Expected { get; init; }

    /// <summary>The lowest revision that the ring may have after the change.</summary>
    public ulong Revision { get; init; }

    /// <summary>The key to add.</summary>
    public ClusterKey? Key { get; init; }

    /// <summary>The fingerprint of the key to use or remove.</summary>
    public string Fingerprint { get; init; } = "";

    /// <summary>Encodes the request as a letter.</summary>
    /// <param name="seal">The asker's seal.</param>
    /// <param name="key">The index of the key that seals the letter; -1 for an open letter.</param>
    public byte[] Seal(PacketSeal seal, int key)
    {
        Invariant.Require(Key is null || key >= 0 || seal.Keys.TakesOpen, "a key goes into an open letter only where everything is open");
        var body = new byte[KeyLetters.BytesMax];
        var writer = new WireWriter(body);
        writer.U8(KeyLetters.OrderKind);
        writer.U8((byte)Step);
        writer.U64(By.Value);
        writer.U64(To.Value);
        writer.Bytes(Question.ToByteArray());
        writer.U64(Expected);
        writer.U64(Revision);
        writer.U8((byte)(Key?.Secret.Length ?? 0));
        writer.Bytes(Key is null ? [] : Key.Secret);
        writer.Text(Fingerprint);
        return seal.SealLetter(body.AsSpan(0, writer.Length), key);
    }

    /// <summary>Opens and decodes a request; null if it cannot be opened or understood.</summary>
    /// <param name="seal">The reader's seal.</param>
    /// <param name="letter">The bytes that arrived, which may be anything.</param>
    /// <param name="key">The index of the reader's key that opened the letter; -1 if the letter is open.</param>
    public static KeyOrder? Open(PacketSeal seal, ReadOnlySpan<byte> letter, out int key)
    {
        key = -1;
        if (
            letter.Length > KeyLetters.BytesMax + seal.Overhead + 64
            || seal.OpenLetter(letter, out var body, out key) != SealVerdict.Opened
        )
        {
            return null;
        }

        var reader = new ByteReader(body);
        var isOrder = reader.U8() == KeyLetters.OrderKind;
        var step = (KeyStep)reader.U8();
        var order = new KeyOrder(step, new NodeId(reader.U64()), new NodeId(reader.U64()), KeyLetters.Guid(ref reader))
        {
            Expected = reader.U64(),
            Revision = reader.U64(),
        };
        var secret = reader.Take(reader.U8());
        var hasKey = ClusterKey.TryCreate(secret, out var added);
        order = order with { Key = added, Fingerprint = reader.Ascii() };
        return isOrder && !reader.HasFailed && (hasKey || secret.IsEmpty) ? order : null;
    }
}

/// <summary>The result of a <see cref="KeyOrder"/>.</summary>
internal enum KeyEnd : byte
{
    /// <summary>
    /// No key of the reader opens the letter, or the letter is open and the reader accepts only sealed ones. This is the only answer that
    /// is believed although anybody could forge it: it makes the asker try its next key.
    /// </summary>
    NotOpened = 0,

    /// <summary>Done, now or by an earlier request.</summary>
    Done = 1,

    /// <summary>Not done, for the reason that the answer gives.</summary>
    Refused = 2,
}

/// <summary>The answer to a <see cref="KeyOrder"/>, sealed with the key that the order was sealed with.</summary>
/// <param name="End">The result.</param>
/// <param name="By">The member that answers.</param>
/// <param name="Question">The id of the request; empty if the request could not be opened.</param>
internal sealed record KeyAnswer(KeyEnd End, NodeId By, Guid Question)
{
    /// <summary>The fingerprints of the member's keys, the one in use first.</summary>
    public ImmutableArray<string> Keys { get; init; } = [];

    /// <summary>True if the member seals what it sends (<see cref="KeyRing.Seals"/>).</summary>
    public bool Seals { get; init; }

    /// <summary>True if the member accepts unsealed packets (<see cref="KeyRing.TakesOpen"/>).</summary>
    public bool TakesOpen { get; init; }

    /// <summary>The revision of the member's keys (<see cref="KeyRing.Revision"/>).</summary>
    public ulong Revision { get; init; }

    /// <summary>The member's keys, in answer to <see cref="KeyStep.Give"/>; null if the asker's are as new.</summary>
    public KeyRing? Given { get; init; }

    /// <summary>The reason for a refusal, in a sentence.</summary>
    public string Problem { get; init; } = "";

    /// <summary>Returns an answer that describes the keys of the answering member.</summary>
    public static KeyAnswer Of(KeyEnd end, NodeId by, Guid question, KeyRing ring) =>
        new(end, by, question)
        {
            Keys = [.. ring.Keys.Select(key => key.Fingerprint)],
            Seals = ring.Seals,
            TakesOpen = ring.TakesOpen,
            Revision = ring.Revision,
        };

    /// <summary>Encodes the answer as a letter.</summary>
    /// <param name="seal">The seal of the answering member.</param>
    /// <param name="key">The index of its key that opened the request; -1 if the request was open.</param>
    public byte[] Seal(PacketSeal seal, int key)
    {
        Invariant.Require(Given is null || key >= 0, "keys are given in sealed letters only");
        var body = new byte[KeyLetters.BytesMax];
        var writer = new WireWriter(body);
        writer.U8(KeyLetters.AnswerKind);
        writer.U8((byte)End);
        writer.U64(By.Value);
        writer.Bytes(Question.ToByteArray());
        writer.U8((byte)((Seals ? 1 : 0) | (TakesOpen ? 2 : 0)));
        writer.U64(Revision);
        writer.U8((byte)Keys.Length);
        foreach (var fingerprint in Keys)
        {
            writer.Text(fingerprint);
        }

        var given = Given?.Save() ?? [];
        writer.U16(given.Length);
        writer.Bytes(given);
        var problem = Encoding.UTF8.GetBytes(Problem.Length > KeyLetters.ProblemCharsMax ? Problem[..KeyLetters.ProblemCharsMax] : Problem);
        writer.U16(problem.Length);
        writer.Bytes(problem);
        return seal.SealLetter(body.AsSpan(0, writer.Length), key);
    }

    /// <summary>
    /// Opens and decodes an answer. Returns null if the letter cannot be opened or understood, answers another question, or is not sealed
    /// with the key of the request. Only an answer that the request could not be opened may have another question and key.
    /// </summary>
    /// <param name="seal">The reader's seal, which sealed the request.</param>
    /// <param name="letter">The bytes that arrived, which may be anything.</param>
    /// <param name="question">The id of the request.</param>
    /// <param name="key">The index of the key that sealed the request; -1 if the request was open.</param>
    public static KeyAnswer? Open(PacketSeal seal, ReadOnlySpan<byte> letter, Guid question, int key)
    {
        if (letter.Length > KeyLetters.BytesMax + 64 || seal.OpenLetter(letter, out var body, out var with) != SealVerdict.Opened)
        {
            return null;
        }

        var reader = new ByteReader(body);
        var isAnswer = reader.U8() == KeyLetters.AnswerKind;
        var answer = new KeyAnswer((KeyEnd)reader.U8(), new NodeId(reader.U64()), KeyLetters.Guid(ref reader));
        var flags = reader.U8();
        answer = answer with { Seals = (flags & 1) != 0, TakesOpen = (flags & 2) != 0, Revision = reader.U64() };
        var keys = new List<string>();
        for (var count = reader.U8(); keys.Count < count && !reader.HasFailed; )
        {
            keys.Add(reader.Ascii());
        }

        var given = reader.Take(reader.U16());
        var problem = reader.Take(reader.U16());
        answer = answer with
        {
            Keys = [.. keys],
            Given = with < 0 || given.IsEmpty ? null : KeyRing.Restore(given),
            Problem = Encoding.UTF8.GetString(problem),
        };
        var isBelieved = answer.End == KeyEnd.NotOpened || (answer.Question == question && with == key);
        return isAnswer && !reader.HasFailed && isBelieved ? answer : null;
    }
}

/// <summary>The parts of the format that requests and answers about keys share.</summary>
internal static class KeyLetters
{
    public const byte OrderKind = 1;
    public const byte AnswerKind = 2;
    public const int BytesMax = 8192;
    public const int ProblemCharsMax = 1000;

    public static Guid Guid(ref ByteReader reader) => reader.Take(16) is { Length: 16 } bytes ? new Guid(bytes) : default;
}
