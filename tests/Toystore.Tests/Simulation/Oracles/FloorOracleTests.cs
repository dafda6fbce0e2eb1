using Toystore.Core.Versions;
using Toystore.Simulation.Oracles;
using Toystore.Simulation.Worlds;

namespace Toystore.Tests.Simulation.Oracles;

/// <summary>The floor oracle reports violations, and accepts valid histories.</summary>
public sealed class FloorOracleTests
{
    private readonly Script _script = new();

    [Fact]
    public void A_floor_above_a_write_that_one_owner_lacks_is_a_violation()
    {
        var write = _script.Put();
        _script.Write(write, 0, 1);
        _script.Floor(0, write.Dots[0].Time);
        _script.AssertFound(FailureKind.Floor, nameof(Floors));
    }

    [Fact]
    public void A_floor_may_pass_what_all_owners_hold()
    {
        var write = _script.Put();
        _script.Write(write, 0, 1, 2);
        _script.Floor(0, write.Dots[0].Time);
        _script.AssertFine();
    }

    [Fact]
    public void A_floor_may_pass_what_an_owner_has_lost_with_its_disk()
    {
        var write = _script.Put();
        _script.Write(write, 0, 1, 2);
        _script.Wipe(2);
        _script.Floor(0, write.Dots[0].Time);
        _script.AssertFine();
    }

    [Fact]
    public void Adopting_a_floor_above_a_missed_write_is_a_violation()
    {
        var write = _script.Put();
        _script.Write(write, 0, 1);
        _script.Floor(2, write.Dots[0].Time);
        _script.AssertFound(FailureKind.Floor, nameof(Floors));
    }

    [Fact]
    public void Adopting_a_floor_on_a_wiped_disk_before_its_refill_is_a_violation()
    {
        var write = _script.Put();
        _script.Write(write, 0, 1, 2);
        _script.Wipe(2);
        _script.Floor(2, write.Dots[0].Time);
        _script.AssertFound(FailureKind.Floor, nameof(Floors));
    }

    [Fact]
    public void A_wiped_owner_may_adopt_a_floor_above_a_replaced_write()
    {
        var write = _script.Put();
        _script.Write(write, 0, 1, 2);
        _script.Wipe(2);
        _script.Hold(0, Script.K, Container.Absent(write.Dots[0].Time));
        _script.Floor(2, write.Dots[0].Time);
        _script.AssertFine();
    }

    [Fact]
    public void A_falling_floor_is_a_violation()
    {
        _script.Floor(0, new HybridTime(2));
        _script.Floor(0, new HybridTime(1));
        _script.AssertFound(FailureKind.Floor, nameof(Floors));
    }

    [Fact]
    public void A_new_write_below_a_floor_is_a_violation()
    {
        _script.Floor(1, new HybridTime(500UL << 16));
        _script.Mint(_script.Put(), 0, reading: 500);
        _script.AssertFound(FailureKind.Floor, nameof(Floors));
    }

    [Fact]
    public void A_write_purged_below_a_floor_does_not_count_as_missing()
    {
        var write = _script.Put();
        _script.Write(write, 0, 1, 2);
        _script.Floor(0, write.Dots[0].Time);
        _script.Hold(0, Script.K, Container.Empty);
        _script.Floor(1, write.Dots[0].Time);
        _script.AssertFine();
    }
}
