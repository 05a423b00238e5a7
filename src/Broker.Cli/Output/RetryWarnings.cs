using System.Diagnostics;
using Microsoft.Extensions.Logging;

namespace Broker.Cli.Output;

/// <summary>
/// Prints why a group member keeps retrying. A single failure, as in a change of leader, is not printed. Thread-safe.
/// </summary>
internal sealed class RetryWarnings : ILoggerFactory, ILogger
{
    /// <summary>The SDK repeats the warning about a lasting failure every 10 s.</summary>
    private static readonly TimeSpan RepeatWindow = TimeSpan.FromSeconds(30);

    private long _failedAt;

    public ILogger CreateLogger(string categoryName) => this;

    public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

    public IDisposable? BeginScope<TState>(TState state)
        where TState : notnull => null;

    public bool IsEnabled(LogLevel logLevel) => logLevel == LogLevel.Warning;

    public void Log<TState>(
        LogLevel logLevel, EventId eventId, TState state, Exception? exception,
        Func<TState, Exception?, string> formatter)
    {
        if (eventId.Name != "GroupStepFailed")
            return;
        long previous = Interlocked.Exchange(ref _failedAt, Stopwatch.GetTimestamp());
        if (previous != 0 && Stopwatch.GetElapsedTime(previous) < RepeatWindow)
            Console.Error.WriteLine($"broker: {formatter(state, exception)}");
    }

    public void Dispose()
    {
        // It holds no resources.
    }
}
