using Broker.Server.Security;
using Broker.Simulation.Time;
using Microsoft.Extensions.Logging;

namespace Broker.Simulation.Worlds;

/// <summary>What brokers log, as lines of the trace.</summary>
/// <param name="failed">Called for each warning or error that has an exception, also without a trace.</param>
internal sealed class TraceLoggers(EventQueue queue, string who, Action<EventId, Exception>? failed = null)
    : ILoggerFactory
{
    public ILogger CreateLogger(string categoryName) =>
        new TraceLogger(queue, who, failed, isAudit: categoryName == AuditLog.Category);

    public void AddProvider(ILoggerProvider provider)
    {
    }

    public void Dispose()
    {
    }

    private sealed class TraceLogger(EventQueue queue, string who, Action<EventId, Exception>? failed, bool isAudit)
        : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        // A broker does more work if it audits, and a trace must not change the run that it explains.
        public bool IsEnabled(LogLevel logLevel) => queue.Trace.IsOn || isAudit
            ? logLevel >= LogLevel.Debug
            : failed is not null && logLevel >= LogLevel.Warning;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (queue.Trace.IsOn && IsEnabled(logLevel))
                queue.Trace.Note(queue.Now, who, $"{logLevel}: {formatter(state, exception)} {exception?.Message}");
            if (exception is not null && logLevel >= LogLevel.Warning)
                failed?.Invoke(eventId, exception);
        }
    }
}
