using Toystore.Core;
using Toystore.Queues;

namespace Toystore.Server.Console;

/// <summary>A work queue of the cluster, and its pages.</summary>
internal sealed record QueueAddress(int Database, string Name)
{
    /// <summary>The URL of the queue's page.</summary>
    public string Page => $"queues/queue?{Query}";

    /// <summary>The URL of its dead letters.</summary>
    public string DeadLettersPage => $"queues/dead?{Query}";

    /// <summary>One of its keys, by which a visitor's rights are judged.</summary>
    public Key StoredKey => Key.From(Databases.Join(Database, new QueueKeys(Name).Dead.Memory));

    private string Query => $"name={Uri.EscapeDataString(Name)}&db={Database}";

    /// <summary>Returns the URL of the list of its jobs in a state.</summary>
    public string PageOf(JobState state) => state == JobState.Dead ? DeadLettersPage : $"{Page}&state={state}";

    /// <summary>Returns the URL of one of its jobs.</summary>
    public string PageOf(string id) => $"queues/job?{Query}&id={Uri.EscapeDataString(id)}";

    /// <summary>Returns the queue in a store.</summary>
    public QueueCommands In(IToystore store) => new(store.InDatabase(Database), new QueueKeys(Name), new());
}
