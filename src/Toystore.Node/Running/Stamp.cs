using Toystore.Core;

namespace Toystore.Node.Running;

/// <summary>
/// A random number that changes with each term and each barrier (<c>toy.barrier</c>). It keeps versions from reaching the log below a
/// floor.
/// </summary>
/// <remarks>
/// A copy with a version that the log lacks holds the floor down. But its disk may be lost while the version is on its way here, and the
/// floor may then pass it. No floor rises without a barrier, so a container is safe if it was read under the present stamp.
/// </remarks>
internal sealed class Stamp(NodeRandom random)
{
    /// <summary>The present stamp.</summary>
    public long Value { get; private set; } = (long)random.Next();

    /// <summary>Makes all containers that were read so far too old.</summary>
    public void Change() => Value = (long)random.Next();
}
