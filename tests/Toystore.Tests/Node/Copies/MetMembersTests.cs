using Toystore.Core;
using Toystore.Core.Healing;
using Toystore.Node.Copies;
using Toystore.Storage;

namespace Toystore.Tests.Node.Copies;

/// <summary>What a node tells a member's process about the processes before it.</summary>
public sealed class MetMembersTests
{
    [Theory]
    [InlineData(false, 0, 0xA_0000_0001UL)]
    [InlineData(false, 10, 0xA_0000_0001UL, 0xA_0000_0002UL)]
    [InlineData(true, 10, 0xA_0000_0001UL, 0xB_0000_0002UL)]
    [InlineData(true, 20, 0xA_0000_0001UL, 0xB_0000_0002UL, 0xB_0000_0003UL)]
    [InlineData(true, 20, 0xA_0000_0001UL, 0xB_0000_0002UL, 0xA_0000_0003UL)]
    public async Task A_restart_on_the_same_disk_is_distinguished_from_one_on_a_new_disk(
        bool hadOtherDisk,
        ulong tide,
        params ulong[] lives
    )
    {
        await using var store = new MemoryStore();
        var memory = default(DiskMemory);
        for (var index = 0; index < lives.Length; index++)
        {
            var met = new MetMembers(store, TimeProvider.System); // the node that remembers restarts, too
            await met.LoadAsync(CancellationToken.None);
            memory = await met.MeetAsync(new NodeId(2), new DiskWord(lives[index], 10 * ((ulong)index + 1), IsNew: true));
        }

        Assert.Equal(new DiskMemory(hadOtherDisk, tide), memory);
    }
}
