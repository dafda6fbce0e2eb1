using System.Diagnostics.CodeAnalysis;

namespace Toystore.Node.Rounds;

/// <summary>The result of opening a key: the key, or the reason why a later round has to try again.</summary>
internal readonly record struct OpenResult
{
    /// <summary>The key, if it <see cref="IsOpen"/>.</summary>
    public StoredKey? Key { get; private init; }

    /// <summary>The reason why the key is not open; null if it is.</summary>
    public RetryCause? Retry { get; private init; }

    /// <summary>True if the key was opened.</summary>
    [MemberNotNullWhen(true, nameof(Key))]
    public bool IsOpen => Retry is null;

    /// <summary>Returns the result for a key that was opened.</summary>
    public static implicit operator OpenResult(StoredKey key) => new() { Key = key };

    /// <summary>Returns the result for a key that has to be tried again.</summary>
    public static OpenResult TryAgain(RetryCause cause) => new() { Retry = cause };
}

/// <summary>The reasons why a round cannot open a key now.</summary>
internal enum RetryCause : byte
{
    /// <summary>The key's collection is still being loaded or sorted.</summary>
    StillLoading,

    /// <summary>The collection did not fit into memory, and other collections were evicted for it.</summary>
    MemoryWasFreed,

    /// <summary>The collection's head needs a repair, for which the round has to hold the key.</summary>
    NeedsHold,

    /// <summary>The key has expired since the round read the clock.</summary>
    JustExpired,

    /// <summary>The key's slot has other owners now.</summary>
    SlotChanged,

    /// <summary>No quorum has answered, and this node's disk has not either.</summary>
    SlowDisk,
}
