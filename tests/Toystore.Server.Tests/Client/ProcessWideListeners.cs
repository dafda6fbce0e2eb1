namespace Toystore.Tests.Client;

/// <summary>Tests that listen to the spans or counters of all clients in the process, so no other test runs beside them.</summary>
[CollectionDefinition(nameof(ProcessWideListeners), DisableParallelization = true)]
public sealed class ProcessWideListeners;
