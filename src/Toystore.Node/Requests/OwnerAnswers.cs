using Toystore.Core.Quorum;
using Toystore.Node.Peers.Messages;
using Toystore.Node.Runtime;

namespace Toystore.Node.Requests;

/// <summary>The answers of a slot's owners to one batch of records. Safe to call from any thread.</summary>
/// <param name="needed">The owners that have to store the batch.</param>
/// <param name="owners">The number of owners that are asked.</param>
internal sealed class OwnerAnswers(OwnersNeeded needed, int owners) : WheelEntry
{
    private readonly TaskCompletionSource<bool> _decided = new();
    private readonly PeerReply?[] _replies = new PeerReply?[owners]; // its lock guards it, and the two fields below
    private OwnerSet _holders;
    private int _awaited = owners;

    /// <summary>The decision: true once enough owners have stored the batch, false if they cannot any more, or their time is up.</summary>
    public Task<bool> AreEnough => _decided.Task;

    /// <summary>Adds the answer of the owner at a position.</summary>
    public void Add(int position, PeerReply reply)
    {
        int missing;
        int awaited;
        lock (_replies)
        {
            _replies[position] = reply;
            if (reply is PeerReply.Stored)
            {
                _holders.Add(position);
            }

            (missing, awaited) = (needed.Missing(_holders), --_awaited);
        }

        if (missing == 0 || missing > awaited)
        {
            _decided.TrySetResult(missing == 0);
        }
    }

    /// <summary>Returns the answers by position; null for each that is awaited.</summary>
    public PeerReply?[] SoFar()
    {
        lock (_replies)
        {
            return [.. _replies];
        }
    }

    protected internal override void OnDue() => _decided.TrySetResult(false);
}
