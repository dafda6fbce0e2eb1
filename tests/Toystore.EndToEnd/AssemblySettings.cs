// Every test has processes, ports and a directory of its own, so one class runs for each core. No test depends on how fast that makes it.
// More classes at a time take longer in all: nodes that starve time out, and retry.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.Collections)]
