namespace Toystore.EndToEnd;

/// <summary>The tests that hold a time limit of the manual. They run alone, so that other clusters do not slow theirs down.</summary>
[CollectionDefinition(nameof(TimedTests), DisableParallelization = true)]
public sealed class TimedTests;
