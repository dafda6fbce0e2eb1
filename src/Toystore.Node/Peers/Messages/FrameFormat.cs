using Toystore.Core.Placement;

namespace Toystore.Node.Peers.Messages;

/// <summary>
/// The numbers of the frame format (<c>docs/protocols/wire.md</c>). A frame is, little-endian:
/// <code>
/// u32 length of all that follows | u8 type | u8 flags | u64 request id | u64 lineage, u64 number of the epoch | u32 µs left | payload |
/// u32 CRC-32C of all before it
/// </code>
/// </summary>
internal static class FrameFormat
{
    /// <summary>The number of bytes before the payload, the length included.</summary>
    public const int HeaderBytes = 4 + 1 + 1 + 8 + 8 + 8 + 4;

    /// <summary>The number of bytes after the payload.</summary>
    public const int ChecksumBytes = 4;

    /// <summary>The number of bytes that a frame adds to its payload.</summary>
    public const int OverheadBytes = HeaderBytes + ChecksumBytes;

    /// <summary>The number of bytes of the length field, which does not count itself.</summary>
    public const int LengthBytes = 4;

    /// <summary>The first bytes of every hello: "TOYS".</summary>
    public const uint Magic = 0x53594F54;

    /// <summary>The oldest version that this release speaks.</summary>
    public const ushort VersionMin = 14;

    /// <summary>
    /// The oldest version that the first hello of a connection names. A peer of any release then greets, and can be told to upgrade.
    /// </summary>
    public const ushort VersionToGreet = 1;

    /// <summary>The newest version that this release speaks.</summary>
    public const ushort VersionMax = 14;

    /// <summary>The longest frame accepted before the handshake is over, in bytes.</summary>
    public const int HelloBytesMax = 8 * 1024;

    /// <summary>The size in bytes above which a frame travels on the bulk lane.</summary>
    public const int BulkBytesMin = 64 * 1024;

    /// <summary>The id of a request that gets no answer.</summary>
    public const ulong Unanswered = ulong.MaxValue;

    /// <summary>
    /// The flag bits that a receiver ignores if it does not know them. Any other unknown bit closes the connection.
    /// </summary>
    public const byte FlagsIgnorable = 0xF0;

    /// <summary>The flag of an answer that <see cref="PeerReply.IsUnverified"/>.</summary>
    public const byte FlagUnverified = 0x10;

    /// <summary>The flag with which <see cref="FrameType.Overloaded"/> stands for <see cref="PeerReply.Unreachable.LostDisk"/>.</summary>
    public const byte FlagLostDisk = 0x20;

    /// <summary>The flag of a request whose payload begins with the name of its span, which takes <see cref="TraceBytes"/>.</summary>
    public const byte FlagTraced = 0x01;

    /// <summary>
    /// The flag of a request whose payload begins, before all else, with the time when it was sent: <see cref="MomentBytes"/> of its
    /// sender's monotonic clock in µs.
    /// </summary>
    public const byte FlagDated = 0x02;

    /// <summary>The number of bytes of the time when a request was sent.</summary>
    public const int MomentBytes = 8;

    /// <summary>
    /// The number of bytes of a span's name: 16 for the trace's id, 8 for the span's, 1 for the flags of W3C's <c>traceparent</c>.
    /// </summary>
    public const int TraceBytes = 16 + 8 + 1;

    /// <summary>The longest text that only explains something, in characters; longer text is cut off.</summary>
    public const int DetailCharsMax = 1000;
}

/// <summary>The types of frames. 1..63 are requests, 64..127 are replies, 128 and above belong to the connection.</summary>
internal enum FrameType : byte
{
    /// <summary><see cref="PeerRequest.ReadContainer"/>.</summary>
    ReadContainer = 1,

    /// <summary><see cref="PeerRequest.ReadDigest"/>.</summary>
    ReadDigest = 2,

    /// <summary><see cref="PeerRequest.Store"/>.</summary>
    Store = 3,

    /// <summary><see cref="PeerRequest.CoordinateRead"/>.</summary>
    CoordinateRead = 4,

    /// <summary><see cref="PeerRequest.CoordinateWrite"/>.</summary>
    CoordinateWrite = 5,

    /// <summary><see cref="PeerRequest.ScanKeys"/>.</summary>
    ScanKeys = 6,

    /// <summary><see cref="PeerRequest.HowAreYou"/>.</summary>
    HowAreYou = 7,

    /// <summary><see cref="PeerRequest.Probe"/>.</summary>
    Probe = 8,

    /// <summary><see cref="PeerRequest.ExchangeMembers"/>.</summary>
    ExchangeMembers = 9,

    /// <summary><see cref="PeerRequest.KeyLetter"/>.</summary>
    AskKeys = 10,

    /// <summary><see cref="PeerRequest.ReadKept"/>.</summary>
    ReadKept = 11,

    /// <summary><see cref="PeerRequest.AskRoom"/>.</summary>
    AskRoom = 12,

    /// <summary><see cref="PeerRequest.Rounds"/>.</summary>
    AskRounds = 13,

    /// <summary><see cref="PeerRequest.Repair"/>.</summary>
    AskRepair = 14,

    /// <summary><see cref="PeerRequest.Register"/>.</summary>
    AskRegister = 15,

    /// <summary><see cref="PeerRequest.AskTopology"/>.</summary>
    AskTopology = 16,

    /// <summary><see cref="PeerRequest.Enter"/>.</summary>
    AskEntry = 17,

    /// <summary><see cref="PeerRequest.AskHistory"/>.</summary>
    AskHistory = 18,

    /// <summary><see cref="PeerRequest.Many"/>.</summary>
    AskMany = 20,

    /// <summary><see cref="PeerRequest.ScanNames"/>.</summary>
    ScanNames = 21,

    /// <summary><see cref="PeerRequest.Publish"/>.</summary>
    Publish = 23,

    /// <summary><see cref="PeerRequest.AskChannels"/>.</summary>
    AskChannels = 24,

    /// <summary><see cref="PeerRequest.StoreTogether"/>.</summary>
    StoreTogether = 26,

    /// <summary><see cref="PeerRequest.Merge"/>.</summary>
    Merge = 28,

    /// <summary><see cref="PeerRequest.AskAccess"/>.</summary>
    AskAccess = 29,

    /// <summary><see cref="PeerRequest.ScanSlots"/>.</summary>
    ScanSlots = 30,

    /// <summary><see cref="PeerRequest.Scripts"/>.</summary>
    AskScripts = 33,

    /// <summary><see cref="PeerRequest.Watch"/>.</summary>
    AskWatch = 34,

    /// <summary><see cref="PeerRequest.SentinelClient"/>.</summary>
    SentinelClient = 35,

    /// <summary><see cref="PeerRequest.Caches"/>.</summary>
    AskCaches = 48,

    /// <summary><see cref="PeerRequest.Insight"/>.</summary>
    AskInsight = 50,

    /// <summary><see cref="PeerRequest.ToVoter"/>.</summary>
    ToVoter = 51,

    /// <summary><see cref="PeerRequest.RunBatch"/>.</summary>
    RunBatch = 52,

    /// <summary><see cref="PeerRequest.ToOwner"/>.</summary>
    ToOwner = 53,

    /// <summary><see cref="PeerRequest.OfCut"/>.</summary>
    OfCut = 54,

    /// <summary><see cref="PeerReply.Held"/>.</summary>
    Held = 64,

    /// <summary><see cref="PeerReply.HeldDigest"/>.</summary>
    HeldDigest = 65,

    /// <summary><see cref="PeerReply.Stored"/>.</summary>
    Stored = 66,

    /// <summary><see cref="PeerReply.Refused"/>.</summary>
    Refused = 67,

    /// <summary><see cref="PeerReply.Read"/>.</summary>
    Read = 68,

    /// <summary><see cref="PeerReply.Written"/>.</summary>
    Written = 69,

    /// <summary><see cref="PeerReply.Keys"/>.</summary>
    Keys = 70,

    /// <summary><see cref="PeerReply.Status"/>.</summary>
    Status = 71,

    /// <summary><see cref="PeerReply.StaleEpoch"/>.</summary>
    StaleEpoch = 72,

    /// <summary><see cref="PeerReply.Overloaded"/>.</summary>
    Overloaded = 73,

    /// <summary><see cref="PeerReply.Failed"/>.</summary>
    Failed = 74,

    /// <summary><see cref="PeerReply.Here"/>.</summary>
    Here = 75,

    /// <summary><see cref="PeerReply.Members"/>.</summary>
    Members = 76,

    /// <summary><see cref="PeerReply.KeyLetter"/>.</summary>
    TellKeys = 77,

    /// <summary><see cref="PeerReply.Room"/>.</summary>
    Room = 78,

    /// <summary><see cref="PeerReply.Rounds"/>.</summary>
    TellRounds = 79,

    /// <summary><see cref="PeerReply.TooLow"/>.</summary>
    TooLow = 80,

    /// <summary><see cref="PeerReply.Stale"/>.</summary>
    Stale = 81,

    /// <summary><see cref="PeerReply.Repair"/>.</summary>
    TellRepair = 82,

    /// <summary><see cref="PeerReply.Register"/>.</summary>
    TellRegister = 83,

    /// <summary><see cref="PeerReply.Topology"/>.</summary>
    TellTopology = 84,

    /// <summary><see cref="PeerReply.Entered"/>.</summary>
    TellEntry = 85,

    /// <summary><see cref="PeerReply.History"/>.</summary>
    TellHistory = 86,

    /// <summary><see cref="PeerReply.Many"/>.</summary>
    TellMany = 88,

    /// <summary><see cref="PeerReply.Published"/>.</summary>
    Published = 90,

    /// <summary><see cref="PeerReply.Channels"/>.</summary>
    Channels = 91,

    /// <summary><see cref="PeerReply.Merged"/>.</summary>
    Merged = 92,

    /// <summary><see cref="PeerReply.Access"/>.</summary>
    TellAccess = 93,

    /// <summary><see cref="PeerReply.Slots"/>.</summary>
    Slots = 94,

    /// <summary><see cref="PeerReply.Scripts"/>.</summary>
    TellScripts = 97,

    /// <summary><see cref="PeerReply.Watch"/>.</summary>
    TellWatch = 98,

    /// <summary><see cref="PeerReply.Caches"/>.</summary>
    TellCaches = 112,

    /// <summary><see cref="PeerReply.Insight"/>.</summary>
    TellInsight = 114,

    /// <summary><see cref="PeerReply.OfLog"/>.</summary>
    OfLog = 115,

    /// <summary>The first frame of each side: <see cref="Messages.Hello"/>.</summary>
    Hello = 128,

    /// <summary>The last frame of a side that closes the connection, with a <see cref="ConnectionRefusal"/>.</summary>
    Farewell = 129,

    /// <summary>The second frame of each side, if both have a cluster key: <see cref="KeyProof"/>.</summary>
    Proof = 130,
}

/// <summary>The header of a frame that has arrived whole and with the right checksum.</summary>
/// <param name="Type">The type of the frame.</param>
/// <param name="RequestId">The id that the sender of the request chose. The reply repeats it.</param>
/// <param name="Epoch">The topology of the frame's sender.</param>
/// <param name="MicrosecondsLeft">The time for which the sender of a request still waits, in µs; 0 in other frames.</param>
internal readonly record struct FrameHeader(FrameType Type, ulong RequestId, Epoch Epoch, uint MicrosecondsLeft)
{
    /// <summary>True if the payload begins with the name of the request's span.</summary>
    public bool IsTraced { get; init; }

    /// <summary>The flags that older releases ignore.</summary>
    public byte IgnorableFlags { get; init; }

    /// <summary>The sender's monotonic clock in µs when it sent the request; null if the frame does not say.</summary>
    public ulong? Sent { get; init; }
}
