using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;

namespace Broker.Client.Tests;

/// <summary>Collects warnings and errors.</summary>
internal sealed class LogLines : ILoggerFactory, ILogger
{
    private readonly ConcurrentQueue<string> _lines = [];

    /// <summary>Called after each line, as an application's log sink is.</summary>
    public Action? Sink { get; set; }

    public string[] Containing(string text) => [.. _lines.Where(line => line.Contains(text, StringComparison.Ordinal))];

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId id, TState state, Exception? error, Func<TState, Exception?, string> format)
    {
        _lines.Enqueue(format(state, error));
        Sink?.Invoke();
    }

    public void Dispose()
    {
    }
}
