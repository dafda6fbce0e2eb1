using Toystore.Core;
using Toystore.Core.Agreement;

namespace Toystore.Node.Changes;

/// <summary>Tells other members of a decree that this node has just learned.</summary>
/// <remarks>
/// A new decree spreads by rumour mongering, with feedback and a counter (Demers et al. 1987). A node that learns a decree asks some others
/// at a time for theirs, in a random order, and stops when enough of them have it, too. The question names the asker's decree, and a node
/// that is behind asks for it. So each member receives the decree about once, from a node that has it already, and no node sends it to all.
/// The few members that are left out learn of it by the regular gossip, which never stops.
/// </remarks>
internal sealed class DecreeSpreader(
    NodeId self,
    KnownTopology known,
    RegisterCalls calls,
    NodeRandom random,
    TimeProvider time,
    CancellationToken stopping
)
{
    private const int ToldAtOnce = 3;
    private const int InformedRepliesToStop = 4;
    private static readonly TimeSpan BetweenTellings = TimeSpan.FromMilliseconds(50);

    /// <summary>Spreads a decree until enough members have it, a later one arrives, or the node stops.</summary>
    public async Task SpreadAsync(Decree decree)
    {
        await Task.Yield();
        try
        {
            var others = known.Newest!.Edition.Topology.MemberIdsExcept(self);
            random.Shuffle(others);
            var told = 0;
            var knew = 0;
            while (told < others.Length && knew < InformedRepliesToStop && known.Epoch == decree.Epoch)
            {
                var words = await calls.WordsAsync(others.Skip(told).Take(ToldAtOnce), tells: true, stopping);
                told += ToldAtOnce;
                knew += words.Count(word => word.Value.Newest != default && !KnownTopology.IsEarlier(word.Value.Newest, decree.Epoch));
                await Task.Delay(BetweenTellings, time, stopping);
            }
        }
        catch (OperationCanceledException)
        {
            // the node stops
        }
    }
}
