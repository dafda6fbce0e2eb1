using Toystore.Core.Placement;
using Toystore.Node.Jobs;

namespace Toystore.Node.Rounds;

/// <summary>The jobs of a shared batch that have not run. Later jobs must not overtake them.</summary>
/// <param name="ordersClients">True if a client's jobs keep their order across slots too.</param>
internal sealed class SkippedJobs(bool ordersClients)
{
    private readonly HashSet<Slot> _slots = [];
    private readonly HashSet<ClientState> _clients = [];

    /// <summary>Adds a job.</summary>
    public void Add(Job job)
    {
        foreach (var key in job.Keys)
        {
            _slots.Add(Slot.Of(key));
        }

        if (ordersClients && job.Client is { } client)
        {
            _clients.Add(client);
        }
    }

    /// <summary>True if a later job has to be skipped too.</summary>
    public bool HoldBack(Job job) => (job.Client is { } client && _clients.Contains(client)) || NamesKeyIn(job, _slots);

    /// <summary>True if a job names a key in one of some slots.</summary>
    public static bool NamesKeyIn(Job job, HashSet<Slot> slots)
    {
        foreach (var key in job.Keys)
        {
            if (slots.Contains(Slot.Of(key)))
            {
                return true;
            }
        }

        return false;
    }
}
