namespace Toystore.Server.Console;

/// <summary>
/// The local cluster that <c>toystore dev</c> runs on this machine, with methods to break and heal it. Only its nodes have this service,
/// and with it the page Play. A method that fails throws an exception with a sentence for people. The command line implements the
/// interface, because it starts the processes and this library does not know it.
/// </summary>
internal interface ILocalCluster
{
    /// <summary>The id of the node that serves this page.</summary>
    string Self { get; }

    /// <summary>The token with which the nodes use each other's HTTP API; null if there is none.</summary>
    string? Token { get; }

    /// <summary>The ids of all nodes, grouped by the sides that <see cref="Cut"/> has made: a single group if there are none.</summary>
    IReadOnlyList<IReadOnlyList<string>> Sides { get; }

    /// <summary>The ids of the nodes by region; empty if the cluster has no regions.</summary>
    ILookup<string, string> Regions { get; }

    /// <summary>True if the link between two regions is cut.</summary>
    bool IsLinkCut(string one, string other);

    /// <summary>Cuts or restores the link between two regions.</summary>
    void SetLink(string one, string other, bool isCut);

    /// <summary>Returns a client that sends requests to one node only, whichever others that node reaches.</summary>
    IToystore StoreOf(string node);

    /// <summary>Returns the cluster as one node sees it.</summary>
    IClusterView ViewOf(string node);

    /// <summary>Cuts the network between these nodes and all others.</summary>
    void Cut(IEnumerable<string> nodes);

    /// <summary>Heals the network, and resumes paused nodes.</summary>
    void Heal();

    /// <summary>True if the process of a node exists, also if it is paused.</summary>
    bool IsRunning(string node);

    /// <summary>Starts a node that is not running, and waits until it takes requests.</summary>
    Task StartAsync(string node, CancellationToken cancellationToken);

    /// <summary>Starts one more node, waits until it has joined, and returns its id.</summary>
    Task<string> AddAsync(CancellationToken cancellationToken);

    /// <summary>Stops a node and starts it again on an empty disk.</summary>
    Task WipeAsync(string node, CancellationToken cancellationToken);
}
