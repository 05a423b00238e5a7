using Broker.Cli.Commands.Dev;
using Microsoft.Extensions.Logging;
using Xunit;

namespace Broker.Cli.Tests.Commands.Dev;

public sealed class DevLogTests
{
    [Theory]
    [InlineData("ProcessGone", "Broker 2 is down", 1)]
    [InlineData("RefusedAtStart", "No connection with broker 3 yet", 1)]
    [InlineData("RefusedBy", "Rejected by broker 3: it belongs to another cluster", 3)]
    public void An_expected_warning_is_shown_only_between_the_start_and_the_stop(string name, string text, int shown)
    {
        using CancellationTokenSource stop = new();
        Counter counter = new();
        using DevLog log = new(counter, stop.Token);
        void Warn() => log.CreateLogger("test").Log(LogLevel.Warning, new(1, name), text, null, (state, _) => state);

        Warn();
        log.MarkStarted();
        Warn();
        stop.Cancel();
        Warn();

        Assert.Equal(shown, counter.Lines);
    }

    private sealed class Counter : ILoggerFactory, ILogger
    {
        public int Lines { get; private set; }

        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception,
            Func<TState, Exception?, string> formatter) => Lines++;

        public void Dispose()
        {
        }
    }
}
