using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Broker.HttpApi.Tests.Support;

/// <summary>Collects the brokers' log.</summary>
public sealed class LogLines : ILoggerFactory, ILogger
{
    public ConcurrentQueue<string> Lines { get; } = [];

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        Lines.Enqueue(formatter(state, exception));
        if (logLevel >= LogLevel.Error)
            Console.Error.WriteLine($"{formatter(state, exception)} {exception}");
    }

    public void Dispose() => Lines.Clear();
}
