using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Broker.MetadataQuorum;

/// <summary>
/// What DotNext logs, less what it says at every heartbeat or entry: a voter that can't be reached is told, once when
/// it goes and once when it comes back, by the connections with it, and how far each has come is shown when somebody
/// asks. The factory stays its maker's.
/// </summary>
internal sealed class EngineLoggers(ILoggerFactory loggers) : ILoggerFactory
{
    /// <summary>"Cluster member … is unavailable", with a whole exception.</summary>
    public const int MemberUnavailable = 74010;

    /// <summary>"Cluster member … is too far behind the leader", at each entry until it has caught up.</summary>
    public const int MemberBehind = 74044;

    /// <summary>"Replication … is failed": Raft's normal search for the end of a follower's log.</summary>
    public const int LogMismatch = 74015;

    /// <summary>"Failed to process request", which is also logged when a peer just closes its connection.</summary>
    public const int RequestFailed = 74028;

    public ILogger CreateLogger(string categoryName) => new EngineLogger(loggers.CreateLogger(categoryName));

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    public void Dispose()
    {
    }

    private sealed class EngineLogger(ILogger logger) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull =>
            logger.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logger.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (eventId.Id == RequestFailed && exception?.GetBaseException() is SocketException or EndOfStreamException)
                return;
            if (eventId.Id is not (MemberUnavailable or MemberBehind or LogMismatch))
                logger.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}
