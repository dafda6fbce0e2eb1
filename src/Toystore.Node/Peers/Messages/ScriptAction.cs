namespace Toystore.Node.Peers.Messages;

/// <summary>The things that a member asks another to do with the sources of scripts.</summary>
internal enum ScriptAction : byte
{
    /// <summary>Keep one script.</summary>
    Load,

    /// <summary>Forget all scripts.</summary>
    Flush,

    /// <summary>Return the most recently used scripts.</summary>
    List,
}
