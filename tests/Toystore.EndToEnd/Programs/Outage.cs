namespace Toystore.EndToEnd.Programs;

/// <summary>The time from just before a node is killed until all nodes say that the cluster is healthy again.</summary>
internal sealed class Outage
{
    private volatile Stage _stage;

    internal enum Stage
    {
        Before,
        During,
        After,
    }

    /// <summary>The present moment, for <see cref="WasOnSince"/>.</summary>
    public Stage Mark => _stage;

    public void Begin() => _stage = Stage.During;

    public void End() => _stage = Stage.After;

    /// <summary>True if any of the time since the mark belongs to the outage.</summary>
    public bool WasOnSince(Stage mark) => mark != Stage.After && _stage != Stage.Before;
}
