using System.Diagnostics;
using Toystore.Tests.Node.Collections;
using Toystore.Tests.Node.Runtime;
using Toystore.Tests.Node.Worlds;

namespace Toystore.Tests.Node.Clients;

/// <summary>The traces in which batches go to the leader.</summary>
public sealed class PipelineSpanTests
{
    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public void A_batch_is_traced_only_if_one_of_its_operations_is(bool isFirstTraced, bool isSecondTraced) =>
        LogWorld.Run(async cluster =>
        {
            using var recorder = new Recorder();
            var areTraced = new List<bool>();
            cluster.Link(1, 0).Rule = request =>
            {
                if (request.Operations() > 0)
                {
                    areTraced.Add(Activity.Current?.TraceId == recorder.Root.TraceId);
                }

                return Passage.Deliver;
            };
            var session = cluster.SessionAt(1);

            await Task.WhenAll(IncrementAsync(isFirstTraced), IncrementAsync(isSecondTraced));

            Assert.Equal([isFirstTraced, isSecondTraced], areTraced);

            async Task IncrementAsync(bool isTraced)
            {
                Activity.Current = isTraced ? recorder.Root : null;
                await session.CallAsync("incr n");
            }
        });
}
