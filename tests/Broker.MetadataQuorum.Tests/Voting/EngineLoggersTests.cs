using Microsoft.Extensions.Logging;
using Xunit;

namespace Broker.MetadataQuorum.Tests;

public sealed class EngineLoggersTests
{
    [Fact]
    public void What_is_said_at_every_heartbeat_is_dropped_and_all_else_is_kept()
    {
        using var kept = new Kept();
        ILogger logger = new EngineLoggers(kept, TestContext.Current.CancellationToken).CreateLogger("engine");
        logger.LogWarning(EngineLoggers.MemberUnavailable, "member 2 is unavailable");
        logger.LogWarning(EngineLoggers.MemberBehind, "member 2 is too far behind");
        logger.LogWarning(EngineLoggers.MemberUnavailable + 1, "something else");
        logger.LogError("an error without a number");
        Assert.Equal(new List<string> { "engine: something else", "engine: an error without a number" }, kept.Lines);
    }

    [Fact]
    public void A_disposed_object_is_an_error_only_while_the_voter_runs_and_outside_a_closed_connection()
    {
        using var kept = new Kept();
        using var stopping = new CancellationTokenSource();
        ILogger logger = new EngineLoggers(kept, stopping.Token).CreateLogger("engine");
        var disposed = new ObjectDisposedException("log");
        logger.LogError(EngineLoggers.RequestFailed, disposed, "aborted connection");
        logger.LogError(disposed, "running");
        stopping.Cancel();
        logger.LogError(disposed, "stopping");
        logger.LogError(new IOException(), "disk error");
        Assert.Equal(new List<string> { "engine: running", "engine: disk error" }, kept.Lines);
    }

    private sealed class Kept : ILoggerFactory, ILogger
    {
        private string _category = "";

        public List<string> Lines { get; } = [];

        public ILogger CreateLogger(string categoryName)
        {
            _category = categoryName;
            return this;
        }

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull =>
            null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter) => Lines.Add($"{_category}: {formatter(state, exception)}");

        public void Dispose()
        {
        }
    }
}
