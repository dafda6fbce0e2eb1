using System.Security.Cryptography;
using Toystore.Core;
using Toystore.Core.Membership;

namespace Toystore.Node.Peers;

/// <summary>The cluster keys that this node proves to its peers and demands of them (<see cref="KeyProof"/>).</summary>
/// <param name="ring">The keys at the node's start.</param>
internal sealed class PeerKeys(KeyRing ring)
{
    private volatile Snapshot _now = new(ring);

    /// <summary>True if other machines may reach this node. It then admits no peer until it has a key in use.</summary>
    public bool IsExposed { get; init; }

    /// <summary>Fills bytes with random values that nobody can guess.</summary>
    public Action<Span<byte>> FillNonce { get; init; } = RandomNumberGenerator.Fill;

    /// <summary>The current keys.</summary>
    public KeyRing Ring => _now.Ring;

    /// <summary>Completes at the next change of <see cref="Ring"/>. Read it before the ring, so that no change is missed.</summary>
    public Task Changed => _now.Outdated.Task;

    /// <summary>Uses other keys from now on. One call at a time, and under no lock.</summary>
    public void Use(KeyRing next)
    {
        var before = _now;
        if (!next.Equals(before.Ring))
        {
            _now = new Snapshot(next);
            before.Outdated.SetResult();
        }
    }

    /// <summary>Returns the nonce for a hello; empty for a ring without keys.</summary>
    public Guid NonceFor(KeyRing proved)
    {
        if (proved.Keys.IsEmpty)
        {
            return Guid.Empty;
        }

        Span<byte> bytes = stackalloc byte[16];
        FillNonce(bytes);
        return new Guid(bytes);
    }

    /// <summary>Returns the reason why the current keys do not admit a peer, and what to do; null if they admit it.</summary>
    /// <param name="self">The id of this node.</param>
    /// <param name="peer">The id of the peer.</param>
    /// <param name="proof">The peer's proof; null if it gave none.</param>
    public string? Problem(NodeId self, NodeId peer, KeyProof? proof)
    {
        var keys = Ring;
        if (keys.TakesOpen)
        {
            return IsExposed
                ? $"{self} has no cluster key in use, and other machines can reach it, so it admits no other node. Restart it with a key in TOYSTORE_CLUSTER_KEYS (ClusterKeys); `openssl rand -base64 32` makes one."
                : null;
        }

        if (proof is null)
        {
            return $"{self} demands the cluster key, and {peer} has none. Start {peer} with the key in TOYSTORE_CLUSTER_KEYS (ClusterKeys).";
        }

        return proof.ProvesKeyOf(keys)
            ? null
            : $"{self} and {peer} have no cluster key in common. Restart the node that lacks the key in use with it in TOYSTORE_CLUSTER_KEYS (ClusterKeys), or run `toystore keys add` on its machine.";
    }

    private sealed record Snapshot(KeyRing Ring)
    {
        public TaskCompletionSource Outdated { get; } = new();
    }
}
