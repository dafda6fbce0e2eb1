// Every test has processes, ports and a directory of its own, and mostly waits for them. So ./check runs two classes for each core.
// No test depends on how fast that makes it.
[assembly: Xunit.v3.Parallelization(Mode = Xunit.Sdk.ParallelMode.Collections)]
