using Toystore.Core;
using Toystore.Core.Agreement;

namespace Toystore.Node.Changes;

/// <remarks>
/// A new decree spreads by rumour mongering, with feedback and a counter (Demers et al. 1987). A node that learns a decree asks some others
/// at a time for theirs, in a random order, and stops when enough of them have it, too. The question names the asker's decree, and a node
/// that is behind asks for it. So each member receives the decree about once, from a node that has it already, and no node sends it to all.
/// The few members that are left out learn of it by the regular gossip, which never stops.
/// </remarks>
internal sealed partial class TopologyAgreement
{
    private const int ToldAtOnce = 3;
    private const int HaveItToo = 4;
    private static readonly TimeSpan BetweenTellings = TimeSpan.FromMilliseconds(50);

    private async Task SpreadAsync(Decree decree)
    {
        await Task.Yield();
        try
        {
            var others = OthersIn(_current!.Edition.Topology);
            Shuffle(others);
            var told = 0;
            var knew = 0;
            while (told < others.Length && knew < HaveItToo && Epoch == decree.Epoch)
            {
                var words = await _calls.WordsAsync(others.Skip(told).Take(ToldAtOnce), tells: true, Stopping);
                told += ToldAtOnce;
                knew += words.Count(word => word.Value.Newest != default && !IsEarlier(word.Value.Newest, decree.Epoch));
                await Task.Delay(BetweenTellings, _time, Stopping);
            }
        }
        catch (OperationCanceledException)
        {
            // the node stops
        }
    }

    private void Shuffle(NodeId[] nodes)
    {
        for (var left = nodes.Length; left > 1; left--)
        {
            var other = _random.Below(left);
            (nodes[left - 1], nodes[other]) = (nodes[other], nodes[left - 1]);
        }
    }
}
