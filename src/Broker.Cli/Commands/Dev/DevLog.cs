using Microsoft.Extensions.Logging;

namespace Broker.Cli.Commands.Dev;

/// <summary>The log of <c>broker dev</c>, without the warnings that an ordinary start or stop would cause.</summary>
/// <remarks>The brokers start and stop together, so each reports the others as down.</remarks>
internal sealed class DevLog(ILoggerFactory inner, CancellationToken stop) : ILoggerFactory
{
    /// <summary>The names of events, which are those of their logging methods.</summary>
    private static readonly string[] Expected = ["ProcessGone", "Relaying", "Fenced", "RefusedAtStart"];

    private volatile bool _hasStarted;

    public void MarkStarted() => _hasStarted = true;

    public ILogger CreateLogger(string categoryName) => new Logger(this, inner.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Dispose() => inner.Dispose();

    private bool Hides(EventId id) => (!_hasStarted || stop.IsCancellationRequested) && Expected.Contains(id.Name);

    private sealed class Logger(DevLog log, ILogger inner) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            // As text: a generic call for each type of state would enlarge the native executable.
            if (!log.Hides(eventId))
                inner.Log(logLevel, eventId, formatter(state, exception), exception, static (text, _) => text);
        }
    }
}
