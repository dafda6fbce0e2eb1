using System.Buffers.Binary;
using System.Security.Cryptography;
using Microsoft.Extensions.Logging;
using Toystore.Core;
using Toystore.Core.Membership;
using Toystore.Core.Placement;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Membership;

/// <summary>
/// Keeps the keys of this node: stores them on its disk, exchanges them with other members, and passes them to its gossip. To seal is to
/// encrypt and authenticate with one of these keys. A letter is an encoded order or answer about keys; the key index -1 stands for a letter
/// that is not sealed.
/// <para>
/// The keys come from the configuration until they are changed at run time, and from the disk after that. A configured list counts again if
/// it has changed since then and is not empty. So a list can still be changed node by node with restarts, and removing the list does not
/// turn sealing off. A node that was away takes the keys of a member that has changed them more often (<see cref="KeyRing.Revision"/>), as
/// long as the two still have a key in common.
/// </para>
/// </summary>
internal sealed class KeyDistribution
{
    private static readonly TimeSpan BetweenComplaints = TimeSpan.FromMinutes(1);

    private readonly NodeId _self;
    private readonly Epoch _epoch;
    private readonly ClusterId _cluster;
    private readonly KeyRing _configured;
    private readonly MembershipRecords _records;
    private readonly IPeers _links;
    private readonly Action<Span<byte>> _fill;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    private readonly Lock _gate = new(); // guards all fields below, and every use of the seal
    private PacketSeal _seal;
    private Task _lastTurn = Task.CompletedTask; // ends with the latest change; there is one at a time
    private long _complainedAt;
    private bool _hasComplained;
    private bool _isReady;

    public KeyDistribution(MembershipSetup setup, MembershipRecords records, IPeers links, TimeProvider time, ILogger logger)
    {
        _self = setup.Self;
        _epoch = setup.Topology.Epoch;
        _cluster = setup.Topology.ClusterId;
        _configured = setup.Keys;
        _records = records;
        _links = links;
        _fill = setup.FillNonce;
        _time = time;
        _logger = logger;
        _seal = new PacketSeal(_cluster, _configured, _fill);
    }

    /// <summary>The current keys.</summary>
    public KeyRing Ring
    {
        get
        {
            lock (_gate)
            {
                return _seal.Keys;
            }
        }
    }

    /// <summary>The callback for changed keys. Receives a new seal, which is for the gossip alone.</summary>
    public Action<PacketSeal> Changed { get; set; } = static _ => { };

    /// <summary>Creates a seal with the current keys, for the caller alone.</summary>
    public PacketSeal NewSeal() => new(_cluster, Ring, _fill);

    /// <summary>Returns the keys with which a node starts: those on its disk, unless the configured ones take precedence.</summary>
    public static async ValueTask<KeyRing> ReadInForceAsync(
        KeyRing configured,
        MembershipRecords records,
        CancellationToken cancellationToken
    )
    {
        var (kept, configuredThen) = await records.ReadKeysAsync(cancellationToken);
        return kept is null || IsConfiguredAnew(configured, kept, configuredThen) ? configured : kept;
    }

    /// <summary>Stores the keys that a node without configured ones has got from its cluster. False if the disk refused.</summary>
    public static ValueTask<bool> StoreGivenAsync(KeyRing given, MembershipRecords records, CancellationToken cancellationToken) =>
        records.WriteKeysAsync(given, FingerprintOf(KeyRing.Empty), cancellationToken);

    /// <summary>Reads the keys from the disk. Until then, this node refuses requests about keys.</summary>
    public async ValueTask BeginAsync(CancellationToken cancellationToken)
    {
        var (kept, configured) = await _records.ReadKeysAsync(cancellationToken);
        if (kept is not null && IsConfiguredAnew(_configured, kept, configured))
        {
            _logger.KeysConfiguredAnew(_configured.ToString(), kept.ToString());
            kept = _configured with { Revision = kept.Revision };
        }

        lock (_gate)
        {
            if (kept is not null)
            {
                _seal = new PacketSeal(_cluster, kept, _fill);
            }

            _isReady = true;
        }
    }

    /// <summary>Answers a request of another member about keys.</summary>
    public async ValueTask<PeerReply> AnswerAsync(NodeId from, ReadOnlyMemory<byte> letter, CancellationToken cancellationToken)
    {
        PacketSeal seal;
        KeyOrder? order;
        int key;
        lock (_gate)
        {
            if (!_isReady)
            {
                return new PeerReply.Failed($"{_self} is about to start.");
            }

            seal = _seal;
            order = KeyOrder.Open(seal, letter.Span, out key);
            if (order is null || (key < 0 && !seal.Keys.TakesOpen))
            {
                return new PeerReply.KeyLetter(KeyAnswer.Of(KeyEnd.NotOpened, _self, default, seal.Keys).Seal(seal, -1));
            }
        }

        if (order.By != from || order.To != _self)
        {
            return new PeerReply.Failed($"{_self} got a key message that was meant for {order.To}, from {order.By}.");
        }

        var answer =
            order.Step == KeyStep.Give && key < 0
                ? KeyAnswer.Of(KeyEnd.Refused, _self, order.Question, seal.Keys) with
                {
                    Problem = "keys are only sent in encrypted messages.",
                }
                : await DoAsync(order, cancellationToken);
        lock (_gate)
        {
            return new PeerReply.KeyLetter(answer.Seal(seal, key));
        }
    }

    /// <summary>Carries out an order on the keys of this node.</summary>
    public async ValueTask<KeyAnswer> DoAsync(KeyOrder order, CancellationToken cancellationToken)
    {
        if (order.Step is KeyStep.Tell or KeyStep.Give)
        {
            var known = Ring;
            return KeyAnswer.Of(KeyEnd.Done, _self, order.Question, known) with
            {
                Given = order.Step == KeyStep.Give && known.Revision > order.Expected ? known : null,
            };
        }

        var turn = await TakeTurnAsync();
        try
        {
            var ring = Ring;
            var problem = ring.Step(order.Step, order.Key, order.Fingerprint, out var next);
            if (problem is null && !next.Equals(ring))
            {
                problem =
                    ring.Revision != order.Expected
                        ? "its keys have changed meanwhile: somebody else is changing them. Run the same command again."
                        : await StoreAndUseAsync(next with { Revision = Math.Max(ring.Revision + 1, order.Revision) }, cancellationToken);
            }

            return KeyAnswer.Of(problem is null ? KeyEnd.Done : KeyEnd.Refused, _self, order.Question, Ring) with
            {
                Problem = problem ?? "",
            };
        }
        finally
        {
            turn.SetResult();
        }
    }

    /// <summary>Sends an order to another member, sealed with each key of this node in turn until the member can open it.</summary>
    /// <returns>The answer, null if there is none; and the problem, if there is one, in words that come after "n1: ".</returns>
    public async ValueTask<(KeyAnswer? Answer, string Problem)> AskAsync(
        KeyOrder order,
        TimeSpan timeout,
        CancellationToken cancellationToken
    )
    {
        PacketSeal seal;
        lock (_gate)
        {
            seal = _seal;
        }

        var ring = seal.Keys;
        var deadline = Deadline.After(timeout, _time);
        KeyAnswer? notOpened = null;
        for (var i = 0; i < ring.Keys.Length + (ring.TakesOpen ? 1 : 0); i++)
        {
            var key = i < ring.Keys.Length ? i : -1;
            byte[] letter;
            lock (_gate)
            {
                letter = order.Seal(seal, key);
            }

            var request = new PeerRequest.KeyLetter(letter);
            var reply = await _links.CallAsync(order.To, _epoch, request, deadline, cancellationToken);
            if (reply is PeerReply.Lost && !deadline.HasPassed(_time))
            {
                // The connection may be from before the member's restart. An order that arrives twice is carried out once.
                reply = await _links.CallAsync(order.To, _epoch, request, deadline, cancellationToken);
            }

            if (reply is not PeerReply.KeyLetter(var answered))
            {
                return (null, ProblemOf(reply));
            }

            KeyAnswer? answer;
            lock (_gate)
            {
                answer = KeyAnswer.Open(seal, answered.Span, order.Question, key);
            }

            if (answer is null)
            {
                return (null, "its answer cannot be read: it runs another release, or something else answers at its address.");
            }

            if (answer.End != KeyEnd.NotOpened)
            {
                return answer.End == KeyEnd.Done ? (answer, "") : (answer, answer.Problem);
            }

            notOpened = answer;
        }

        return (notOpened, DescribeMismatch(ring, notOpened!));
    }

    /// <summary>Takes over the keys of another member if that member has changed them more often.</summary>
    /// <returns>A task that ends when the keys are taken over, or cannot be.</returns>
    public async ValueTask CatchUpAsync(NodeId with, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var ring = Ring;
        var order = new KeyOrder(ring.Keys.IsEmpty ? KeyStep.Tell : KeyStep.Give, _self, with, NewQuestion()) { Expected = ring.Revision };
        var (answer, problem) = await AskAsync(order, timeout, cancellationToken);
        if (answer is { End: KeyEnd.NotOpened } && !answer.Keys.IsEmpty)
        {
            Complain(with, problem);
        }

        if (answer is not { End: KeyEnd.Done, Given: { } given })
        {
            return;
        }

        var turn = await TakeTurnAsync();
        try
        {
            if (given.Revision > Ring.Revision && await StoreAndUseAsync(given, cancellationToken) is null)
            {
                _logger.KeysCaughtUp(with);
            }
        }
        finally
        {
            turn.SetResult();
        }
    }

    /// <summary>Returns a random id for a question, by which its answer is recognised.</summary>
    public Guid NewQuestion()
    {
        Span<byte> bytes = stackalloc byte[16];
        _fill(bytes);
        return new Guid(bytes);
    }

    // True if the configured keys take precedence over those on the disk, which were written when the configured ones had this fingerprint.
    private static bool IsConfiguredAnew(KeyRing configured, KeyRing kept, ulong configuredThen) =>
        !configured.Keys.IsEmpty && configuredThen != FingerprintOf(configured) && !configured.Equals(kept);

    // Waits for the change before this one. The caller sets the result when its own change has ended.
    private async ValueTask<TaskCompletionSource> TakeTurnAsync()
    {
        var turn = new TaskCompletionSource();
        Task before;
        lock (_gate)
        {
            before = _lastTurn;
            _lastTurn = turn.Task;
        }

        await before;
        return turn;
    }

    // Writes to the disk first: a key that a member has confirmed must survive its restart. Returns the problem; null if there is none.
    private async ValueTask<string?> StoreAndUseAsync(KeyRing ring, CancellationToken cancellationToken)
    {
        if (!await _records.WriteKeysAsync(ring, FingerprintOf(_configured), cancellationToken))
        {
            return "its disk did not take the keys. Fix the disk, then run the same command again.";
        }

        lock (_gate)
        {
            _seal = new PacketSeal(_cluster, ring, _fill);
        }

        Changed(new PacketSeal(_cluster, ring, _fill));
        _logger.KeysChanged(
            ring.ToString(),
            ring.Seals ? "the first one encrypts" : "none encrypts yet",
            ring.TakesOpen ? "unencrypted packets are accepted" : "unencrypted packets are refused"
        );
        return null;
    }

    private void Complain(NodeId with, string problem)
    {
        lock (_gate)
        {
            if (_hasComplained && _time.GetElapsedTime(_complainedAt) < BetweenComplaints)
            {
                return;
            }

            _hasComplained = true;
            _complainedAt = _time.GetTimestamp();
        }

        _logger.KeysMissed(with, problem);
    }

    private static string DescribeMismatch(KeyRing mine, KeyAnswer theirs) =>
        theirs.Keys.IsEmpty
            ? $"it has no key, and this node has {mine}: add the first one there as well."
            : $"it has {string.Join(", ", theirs.Keys)} and here is {mine}: none is the same. On the machine of the node that missed the change, add the key in use with 'toystore keys add'.";

    private static string ProblemOf(PeerReply reply) =>
        reply switch
        {
            PeerReply.Unreachable(var detail) => detail,
            PeerReply.Lost(var detail) => detail,
            PeerReply.Failed(var detail) => detail,
            PeerReply.Overloaded => "it is overloaded.",
            _ => $"it answered {reply.GetType().Name}.",
        };

    // Returns the fingerprint of the configured list, which is no more secret than the fingerprints of its keys.
    private static ulong FingerprintOf(KeyRing configured) =>
        BinaryPrimitives.ReadUInt64LittleEndian(
            SHA256.HashData([.. configured.Keys.SelectMany(key => System.Text.Encoding.ASCII.GetBytes(key.Fingerprint))])
        );
}
