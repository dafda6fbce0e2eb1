using Toystore.Simulation.Oracles;
using Toystore.Simulation.Worlds;

namespace Toystore.Tests.Simulation.Oracles;

/// <summary>The refill oracle reports an owner that claims to be refilled while it lacks acknowledged writes.</summary>
public sealed class RefillOracleTests
{
    private readonly Script _script = new();

    [Fact]
    public void A_refilled_owner_that_lacks_an_acknowledged_write_is_a_violation()
    {
        _script.Write(_script.Put(), 0, 1);
        _script.Wipe(0);
        _script.Know(0);
        _script.AssertFound(FailureKind.LostWrite, nameof(Refilled));
    }

    [Fact]
    public void A_refill_must_include_writes_that_the_owner_never_had()
    {
        _script.Write(_script.Put(), 0, 1);
        _script.Wipe(2);
        _script.Know(2);
        _script.AssertFound(FailureKind.LostWrite, nameof(Refilled));
    }

    [Fact]
    public void A_complete_refill_is_accepted()
    {
        _script.Write(_script.Put(), 0, 1);
        _script.Wipe(0);
        _script.Copy(1, 0);
        _script.Know(0);
        _script.AssertFine();
    }

    [Fact]
    public void A_refill_need_not_include_writes_acknowledged_after_the_loss()
    {
        _script.Wipe(0);
        _script.Write(_script.Put(), 1, 2);
        _script.Know(0);
        _script.AssertFine();
    }

    [Fact]
    public void A_refill_need_not_include_writes_that_another_disk_lost_too()
    {
        _script.Write(_script.Put(), 0, 1);
        _script.Wipe(1);
        _script.Wipe(0);
        _script.Know(0);
        _script.AssertFine();
    }
}
