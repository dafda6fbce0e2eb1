using Toystore.Core.Versions;

namespace Toystore.Node.Copies;

/// <summary>The copy of a key that this node holds.</summary>
/// <param name="Container">Everything that the node knows of the key.</param>
/// <param name="Unknowing">
/// True if the node may have lost writes that it acknowledged, so that a value which is missing here may still exist.
/// </param>
/// <param name="Trouble">The problem with the record on the disk.</param>
internal readonly record struct HeldContainer(Container Container, bool Unknowing, RecordTrouble Trouble = RecordTrouble.None) : IHeldCopy
{
    /// <summary>The reason that other nodes get when the disk did not return a record.</summary>
    public const string CannotBeRead = "its disk could not read the record this time";
}

/// <summary>Problems that a record on the disk can have.</summary>
internal enum RecordTrouble : byte
{
    /// <summary>No problem.</summary>
    None,

    /// <summary>The disk did not return the record this time. The record may be intact, so nothing must be written over it.</summary>
    Unreadable,

    /// <summary>The record is lost. It may have held dots of this node's actor.</summary>
    Garbled,
}
