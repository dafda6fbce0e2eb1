using Toystore.Simulation.Redis;

namespace Toystore.Tests.Simulation.Redis;

public sealed class ClientCallsTests
{
    private readonly ClientCalls _calls = new();

    [Fact]
    public void A_call_that_begins_after_all_others_have_ended_is_alone()
    {
        _calls.Begin();
        _calls.End();
        Assert.True(_calls.WasAlone(_calls.Begin()));
    }

    [Fact]
    public void Neither_of_two_calls_that_overlap_is_alone()
    {
        var first = _calls.Begin();
        var second = _calls.Begin();
        _calls.End();
        Assert.False(_calls.WasAlone(first));
        Assert.False(_calls.WasAlone(second));
    }
}
