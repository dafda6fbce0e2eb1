using Toystore.Node.Jobs;
using Toystore.Node.Rounds;
using Toystore.Tests.Node.Collections;

namespace Toystore.Tests.Node.Rounds;

public sealed class RoundHoldsTests
{
    [Theory]
    [InlineData("get a;get b", false)]
    [InlineData("hget a f;hlen a", false)]
    [InlineData("hget a f;get b", true)]
    [InlineData("mget a b", true)]
    [InlineData("get a;set a 1", true)]
    public void A_batch_holds_its_keys_if_it_writes_or_has_to_read_several_in_order(string commands, bool holds)
    {
        var jobs = Array.ConvertAll(commands.Split(';'), static command => new Job([Asking.WordsOf(command)]));
        Assert.Equal(holds, RoundHolds.AreNeededBy(new JobRequest(default, new JobBatch(jobs, IsToFallback: false), since: 0, default)));
    }
}
