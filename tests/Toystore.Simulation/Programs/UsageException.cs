namespace Toystore.Simulation.Programs;

/// <summary>An invalid command line. The message says how to correct it.</summary>
internal sealed class UsageException(string message) : Exception(message);
