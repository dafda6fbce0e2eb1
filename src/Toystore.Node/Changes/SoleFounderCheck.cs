using System.Text;
using Microsoft.Extensions.Logging;
using Toystore.Core.Placement;
using Toystore.Node.Cluster;
using Toystore.Node.Copies;
using Toystore.Node.Peers;
using Toystore.Node.Peers.Messages;
using Toystore.Storage;

namespace Toystore.Node.Changes;

/// <summary>Stops a node that has founded a cluster by itself, when the members of an older cluster turn out to know it.</summary>
/// <remarks>
/// A node that was started alone, and that others joined, has no other member in its options. On an empty disk it cannot tell that it is
/// not new, and founds a second cluster. But the members keep calling its address, and their hellos name its id and a topology that it
/// does not have. Such a hello is a <em>claim</em>.
/// <para>
/// A proved claim comes from this node's own cluster, and always counts. Any other may be a stray call. It counts only if the node has no
/// data, or in the first seconds of a new disk, within which members that were already calling get through. A claim that has counted is
/// stored, and holds for as long as the node keeps its peer address. A stranger's claim is not stored, so a restart undoes it.
/// </para>
/// <para>The node does not rejoin by itself: a new node at a reused address would put its users' data into somebody else's cluster.</para>
/// </remarks>
internal sealed class SoleFounderCheck(NodeSetup setup, KnownTopology known, IStore store, TimeProvider time, ILogger logger)
{
    // The record has the node's peer address, a line end, and the problem.
    private static readonly StoreKey Place = StoreKey.System("agreement/claim");

    // Several times the longest pause between a member's attempts to connect.
    private static readonly TimeSpan NewDiskTime = TimeSpan.FromSeconds(5);

    private readonly long _started = time.GetTimestamp();
    private readonly TaskCompletionSource _disowned = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private Claim? _claim; // waits for the loop
    private bool _isDiskNew;
    private bool _hasData;
    private string? _problem;

    /// <summary>Completes when a claim has counted.</summary>
    public Task Disowned => _disowned.Task;

    private bool Applies =>
        setup is { Joins: false, Topology.Members.Length: 1 } && known.TopologyOrOptions is { Members.Length: 1, Former.Length: 0 };

    private string HowToRejoin =>
        $"empty its directory, and start it with `--id {setup.Self} --peer {setup.Member.PeerEndpoint} --join HOST:PORT`, naming the HTTP address of a member. In an application, set Joins and ClusterId, and add a member to Members.";

    private string RecordHead => $"{setup.Member.PeerEndpoint}\n";

    /// <summary>Reads the claim of an earlier start. To be called once the topology on the disk is known.</summary>
    public async ValueTask LoadAsync(CancellationToken cancellationToken)
    {
        _isDiskNew = known.Newest is null;
        if (!Applies)
        {
            return;
        }

        var read = await SystemReads.ReadAsync(store, Place, time, cancellationToken);
        var text = SystemRecord.TryDecode(Place, read.Bytes, out var payload) ? Encoding.UTF8.GetString(payload.Span) : "";
        if (text.StartsWith(RecordHead, StringComparison.Ordinal))
        {
            Disown(text[RecordHead.Length..]);
        }
    }

    /// <summary>Notes a greeting, from any thread. Returns true for a claim, which <see cref="FindProblemAsync"/> judges.</summary>
    public bool Note(PeerGreeting greeting)
    {
        if (!Applies || !IsClaim(greeting.Hello))
        {
            return false;
        }

        var claim = new Claim(greeting, IsEarly: time.GetElapsedTime(_started) < NewDiskTime);
        if (greeting.Trust == CallerTrust.Proved)
        {
            Volatile.Write(ref _claim, claim);
        }
        else
        {
            Interlocked.CompareExchange(ref _claim, claim, null);
        }

        return true;
    }

    /// <summary>Returns the reason why this node must not serve, and what to do; null if it may serve.</summary>
    public async ValueTask<string?> FindProblemAsync(CancellationToken cancellationToken)
    {
        if (!Applies)
        {
            return null;
        }

        if (_problem is null && Interlocked.Exchange(ref _claim, null) is { } claim && await CountsAsync(claim, cancellationToken))
        {
            var problem = Describe(claim.Greeting);
            if (claim.Greeting.Trust != CallerTrust.Stranger)
            {
                // If the disk refuses the record, the node still stops, and the members claim it again at its next start.
                var record = SystemRecord.Encode(Place, Encoding.UTF8.GetBytes(RecordHead + problem));
                await store.WriteAsync(new StoreBatch().Put(Place, record), Durability.Fsync, cancellationToken);
            }

            Disown(problem);
        }

        return _problem;
    }

    // A node that joins has no topology, or one that it got from this node. That may be one ahead, if this node crashed while deciding it.
    private bool IsClaim(Hello hello) =>
        hello.Expected == setup.Self
        && hello.Node != setup.Self
        && hello.Epoch.Number > (hello.Cluster == setup.Topology.ClusterId ? Math.Max(1, known.Epoch.Number) + 1 : 0);

    private async ValueTask<bool> CountsAsync(Claim claim, CancellationToken cancellationToken)
    {
        var greeting = claim.Greeting;
        if (!IsClaim(greeting.Hello))
        {
            return false; // it arrived before the topology was read from the disk
        }

        if (greeting.Trust == CallerTrust.Proved || (claim.IsEarly && _isDiskNew))
        {
            return true;
        }

        if (!_hasData && (known.Epoch.Number > 1 || await HasRecordsAsync(cancellationToken)))
        {
            _hasData = true;
            logger.ClaimIgnored(greeting.Hello.Node, greeting.Remote, greeting.Hello.Cluster, HowToRejoin);
        }

        return !_hasData;
    }

    private async ValueTask<bool> HasRecordsAsync(CancellationToken cancellationToken)
    {
        try
        {
            var first = new StorePlace(StoreArea.Data, new Slot(0));
            var last = new StorePlace(StoreArea.Data, new Slot(Slot.Count - 1));
            var page = await store.ScanAsync(first, default, last, recordsMax: 1, bytesMax: 1, cancellationToken);
            return page.Records.Count > 0;
        }
        catch (StoreException)
        {
            return true; // a disk that cannot be read may have some
        }
    }

    private string Describe(PeerGreeting greeting)
    {
        var self = setup.Self;
        var hello = greeting.Hello;
        var otherwise =
            greeting.Trust == CallerTrust.Stranger ? "stop the caller, and restart this node" : "start it with another peer address";
        return $"{hello.Node} (from {greeting.Remote}) knows this node as {self} of cluster {hello.Cluster}, but this disk does not know {hello.Node}. So {self} has probably lost its disk, and serves nothing. "
            + $"To bring it back, {HowToRejoin} If this node is meant to be a cluster of its own, {otherwise}.";
    }

    private void Disown(string problem)
    {
        _problem = problem;
        logger.Disowned(problem);
        _disowned.TrySetResult();
    }

    private sealed record Claim(PeerGreeting Greeting, bool IsEarly);
}
