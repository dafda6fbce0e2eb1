namespace Toystore.Node.Running;

/// <summary>The times that leaders have spent on an operation, over all its tries. The rest was spent waiting for a leader.</summary>
/// <param name="Load">The time spent loading keys.</param>
/// <param name="Run">The time spent running commands.</param>
/// <param name="Disk">The time spent waiting for the commit.</param>
internal sealed record OperationTimes(TimeSpan Load, TimeSpan Run, TimeSpan Disk);
