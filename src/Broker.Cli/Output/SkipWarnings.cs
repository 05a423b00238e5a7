using Microsoft.Extensions.Logging;

namespace Broker.Cli.Output;

/// <summary>Prints the SDK's warning that a consumer's position is no longer in the log. Thread-safe.</summary>
internal sealed class SkipWarnings : ILoggerFactory, ILogger
{
    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (eventId.Name == "PositionReset")
            Console.Error.WriteLine($"broker: {formatter(state, exception)}. Unread records may have been lost.");
    }

    public void Dispose()
    {
        // It holds no resources.
    }
}
