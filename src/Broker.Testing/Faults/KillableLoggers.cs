using Microsoft.Extensions.Logging;

namespace Broker.Testing.Faults;

/// <summary>Silences a killed broker, whose remaining threads would report the injected faults as errors.</summary>
internal sealed class KillableLoggers(ILoggerFactory inner, CancellationToken killed) : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) => new Logger(inner.CreateLogger(categoryName), killed);

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose()
    {
        // The inner factory belongs to the test.
    }

    private sealed class Logger(ILogger inner, CancellationToken killed) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => !killed.IsCancellationRequested && inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (!killed.IsCancellationRequested)
                inner.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}
