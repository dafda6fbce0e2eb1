namespace Toystore.Tests;

internal static class FakeLoggerExtensions
{
    extension(FakeLogger log)
    {
        /// <summary>The records that have been logged so far, oldest first.</summary>
        public IReadOnlyList<FakeLogRecord> Records => log.Collector.GetSnapshot();
    }
}
