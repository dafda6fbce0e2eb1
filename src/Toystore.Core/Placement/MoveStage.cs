namespace Toystore.Core.Placement;

/// <summary>The stage that the move of a slot has reached (docs/protocols/moves.md).</summary>
internal enum MoveStage : byte
{
    /// <summary>The slot does not move.</summary>
    Settled = 0,

    /// <summary>
    /// Stage 1, write both, read old. A write needs W of the old owners and W of the new ones; a read needs R of the old ones. The gaining
    /// owners are being filled.
    /// </summary>
    ReadOld = 1,

    /// <summary>Stage 2, write both, read new. A read needs R of the new owners. The old owners are told of this stage.</summary>
    ReadNew = 2,
}
