using Microsoft.Extensions.Logging;

namespace Toystore.Node.Operators;

/// <summary>The application's loggers, which also remember Toystore's own messages, whatever log level the application has set.</summary>
internal sealed class RememberingLoggers(ILoggerFactory inner, RecentEvents events) : ILoggerFactory
{
    private const string Own = "Toystore.";

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName)
    {
        var logger = inner.CreateLogger(categoryName);
        return categoryName.StartsWith(Own, StringComparison.Ordinal) ? new RememberingLogger(logger, events) : logger;
    }

    /// <inheritdoc/>
    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    /// <summary>Does nothing: the loggers belong to the application.</summary>
    public void Dispose() { }

    private sealed class RememberingLogger(ILogger inner, RecentEvents events) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => RecentEvents.Takes(logLevel) || inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter
        )
        {
            if (RecentEvents.Takes(logLevel))
            {
                var text = formatter(state, exception);
                events.Add(logLevel, eventId.Id, exception is null ? text : $"{text}: {exception.Message}");
            }

            if (inner.IsEnabled(logLevel))
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
            }
        }
    }
}
