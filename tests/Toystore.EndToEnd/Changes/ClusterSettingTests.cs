using Toystore.EndToEnd.Dev;

namespace Toystore.EndToEnd.Changes;

public sealed class ClusterSettingTests : LocalClusterTests
{
    [Fact]
    public async Task A_local_cluster_orders_all_slots_and_keeps_a_changed_setting_after_a_restart()
    {
        var dev = await StartAsync();
        Assert.Equal("order all\nwithout-majority merge", await SettingsAsync());
        (await ToystoreAsync("cluster", "set", "order", "none", "--node", Members()[0].Http)).Expect(1);
        (await ToystoreAsync("cluster", "set", "order", "slot", "--node", Members()[0].Http)).Expect(0);
        dev.Interrupt();
        (await dev.EndAsync(Cancel)).Expect(0);

        dev = await StartAsync();
        Assert.Equal("order slot\nwithout-majority merge", await SettingsAsync());
        dev.Interrupt();
        (await dev.EndAsync(Cancel)).Expect(0);
    }

    private async Task<string> SettingsAsync() => (await ToystoreAsync("cluster", "settings", "--node", Members()[1].Http)).Output.Trim();
}
