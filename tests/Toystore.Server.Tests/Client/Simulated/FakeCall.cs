namespace Toystore.Tests.Client.Simulated;

internal enum FakeCallKind
{
    Read,
    Write,
    LargeWrite,
    Increment,

    /// <summary>A write without a key, and so without owners.</summary>
    Publish,

    /// <summary>A write that every node refuses, like one with W = 3 while an owner is down.</summary>
    Impossible,

    /// <summary>A write that names several keys, like a script of a work queue.</summary>
    Script,

    /// <summary>A write that does not go through the log, like one to a key with siblings. Only the nodes know that.</summary>
    QuorumWrite,

    /// <summary>The wait of an idle queue, which takes seconds.</summary>
    Wait,
}

internal enum FakeOutcome
{
    Done,
    NotDone,
    Unknown,

    /// <summary>A read was answered without a quorum.</summary>
    Stale,
}

/// <summary>A call with a name of its own, and all that has happened to it.</summary>
internal sealed record FakeCall(string Name, FakeCallKind Kind, TimeSpan Began, TimeSpan UsualTime)
{
    /// <summary>True for a write whose tries the leader tells apart.</summary>
    public bool IsNumbered => Kind is FakeCallKind.Write or FakeCallKind.LargeWrite or FakeCallKind.Increment or FakeCallKind.Script;

    /// <summary>True once a node has asked for it without its number.</summary>
    public bool WasToldToMerge { get; set; }

    public TimeSpan Ended { get; set; }

    public FakeOutcome Outcome { get; set; }

    public string? Detail { get; set; }

    /// <summary>The number of times that a node has run the call.</summary>
    public int Runs { get; set; }

    /// <summary>The longest time that a node took for it.</summary>
    public TimeSpan ClusterTime { get; set; }

    /// <summary>The time that nodes had spent on it when they hung or died, which is the cluster's own too.</summary>
    public TimeSpan LostTime { get; set; }

    /// <summary>The number of times that a node has refused it at once, for lack of a quorum.</summary>
    public int QuorumRefusals { get; set; }

    public bool WasRefusedByCluster { get; set; }

    /// <summary>The connection on which it was last sent.</summary>
    public FakeConnection? Connection { get; set; }

    /// <summary>True if it was last sent to an address that the client should have found silent by then.</summary>
    public bool WasSentIntoSilence { get; set; }
}
