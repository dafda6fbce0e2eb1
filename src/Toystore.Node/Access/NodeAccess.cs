using System.Collections.Immutable;
using Toystore.Commands;
using Toystore.Core;
using Toystore.Core.Access;
using Toystore.Core.Placement;

namespace Toystore.Node.Access;

/// <summary>
/// The users against which a node's endpoints check clients. This object exists before the node starts, and has no users until the node has
/// a topology. No data can be reached until then. Safe to call from any thread.
/// </summary>
/// <param name="audit">The audit log.</param>
/// <param name="time">The clock.</param>
internal sealed class NodeAccess(AuditLog audit, TimeProvider time)
{
    private readonly Lock _lock = new(); // guards changes of the state
    private readonly TaskCompletionSource _known = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile AccessState _now = AccessState.Unknown;

    /// <summary>Raised after <see cref="Now"/> has changed.</summary>
    public event Action? Changed;

    /// <summary>Raised for a refusal inside a script that this node runs, with its entry and its <see cref="Denial.Reason"/>.</summary>
    public event Action<AuditEntry, string>? RefusedInScript;

    /// <summary>The state. It stays the same object while the users stay the same, also over the many topologies of a move.</summary>
    public AccessState Now => _now;

    /// <summary>Completes when the node has its first topology; never if it stops before.</summary>
    public Task Known => _known.Task;

    /// <summary>The audit log.</summary>
    public AuditLog Audit => audit;

    /// <summary>The check of secrets, which all endpoints share.</summary>
    public SecretCheck Secrets { get; } = new(time);

    /// <summary>True if an endpoint of this node lets in whoever has a token.</summary>
    public bool TakesToken { get; set; }

    /// <summary>True if an endpoint of this node has an authority for the certificates of clients.</summary>
    public bool TakesCertificates { get; set; }

    /// <summary>Uses the users of a topology from now on. To be called with the topologies in order.</summary>
    public void Follow(Topology topology)
    {
        Change(now =>
            now.Cluster == topology.ClusterId && now.Section.Encode().AsSpan().SequenceEqual(topology.Access.Encode())
                ? now
                : now with
                {
                    Section = topology.Access,
                    Cluster = topology.ClusterId,
                }
        );
        _known.TrySetResult();
    }

    /// <summary>Notes whether the users may be out of date (<see cref="AccessState.IsStale"/>). Returns true if that has changed.</summary>
    public bool NoteStale(bool isStale) => Change(now => now.IsStale == isStale ? now : now with { IsStale = isStale });

    /// <summary>
    /// Ends a session on this node, until <see cref="NoteAgreed"/>. With more of them than a key can list, the node honours no session
    /// until the key is replaced.
    /// </summary>
    public void NoteLoggedOut(SessionId session) =>
        _ = Change(now => now.HasTooManyLogOuts ? now : now with { PendingLogOuts = now.PendingLogOuts.Add(session) });

    /// <summary>Forgets pending log-outs, once this node's topology has them.</summary>
    public void NoteAgreed(IEnumerable<SessionId> sessions) =>
        _ = Change(now => now with { PendingLogOuts = now.PendingLogOuts.Except(sessions) });

    /// <summary>Logs the commands that were denied to a user's scripts. The address of the client is not known here.</summary>
    public void NoteRefusals(string user, List<ScriptRefusal> refusals)
    {
        foreach (var (right, reason, name) in refusals)
        {
            var entry = new AuditEntry(user, "?", "script", right.Name, "refused") { Key = name is null ? null : audit.Shown(name) };
            audit.Add(entry);
            RefusedInScript?.Invoke(entry, reason);
        }
    }

    private bool Change(Func<AccessState, AccessState> change)
    {
        lock (_lock)
        {
            var before = _now;
            _now = change(before);
            if (ReferenceEquals(_now, before))
            {
                return false;
            }
        }

        Changed?.Invoke();
        return true;
    }
}

/// <summary>A snapshot of the users against which a node checks clients.</summary>
/// <param name="Section">The users.</param>
/// <param name="Cluster">The id of the cluster; <c>default</c> while the node has no topology.</param>
/// <param name="IsStale">True if most members have not answered for longer than the node's options allow.</param>
internal sealed record AccessState(AccessSection Section, ClusterId Cluster, bool IsStale)
{
    /// <summary>The state of a node without a topology.</summary>
    public static readonly AccessState Unknown = new(AccessSection.Empty, default, IsStale: false);

    /// <summary>True if the node has a topology.</summary>
    public bool IsKnown => Cluster != default;

    /// <summary>The sessions that have logged out at this node, and on whose end the cluster has yet to agree.</summary>
    public ImmutableHashSet<SessionId> PendingLogOuts { get; init; } = [];

    /// <summary>True if <see cref="PendingLogOuts"/> is full, so that it may lack sessions.</summary>
    public bool HasTooManyLogOuts => PendingLogOuts.Count > SessionKey.LoggedOutMax;

    /// <summary>True if a session that a key has signed has not been ended. Its expiry is not checked.</summary>
    public bool Honours(SessionKey signer, SessionId session) =>
        Section.Key is { } key
        && key.Bytes.Span.SequenceEqual(signer.Bytes.Span)
        && !key.LoggedOut.Contains(session)
        && !PendingLogOuts.Contains(session)
        && !HasTooManyLogOuts;
}
