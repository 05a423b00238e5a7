using System.Net.Sockets;
using Microsoft.Extensions.Logging;

namespace Broker.MetadataQuorum;

/// <summary>
/// Filters out the messages that DotNext repeats at every heartbeat or entry. The peer connections already log once
/// when a voter becomes unreachable and once when it returns, and describing the quorum shows each voter's progress.
/// The caller still owns the wrapped factory.
/// </summary>
/// <param name="stopping">
/// Cancelled when the voter stops. DotNext does not wait for its request handlers, replication loops and pre-votes, so
/// these then run into disposed locks and files.
/// </param>
internal sealed class EngineLoggers(ILoggerFactory loggers, CancellationToken stopping) : ILoggerFactory
{
    /// <summary>"Cluster member … is unavailable", with a whole exception.</summary>
    public const int MemberUnavailable = 74010;

    /// <summary>"Cluster member … is too far behind the leader", at each entry until it has caught up.</summary>
    public const int MemberBehind = 74044;

    /// <summary>"Replication … is failed": Raft's normal search for the end of a follower's log.</summary>
    public const int LogMismatch = 74015;

    /// <summary>"Failed to process request", which is also logged when either side closes the connection.</summary>
    public const int RequestFailed = 74028;

    public ILogger CreateLogger(string categoryName) => new EngineLogger(loggers.CreateLogger(categoryName), stopping);

    public void AddProvider(ILoggerProvider provider) => loggers.AddProvider(provider);

    public void Dispose()
    {
    }

    private sealed class EngineLogger(ILogger logger, CancellationToken stopping) : ILogger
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
            Exception? cause = exception?.GetBaseException();
            bool isClosed = cause is SocketException or EndOfStreamException or ObjectDisposedException;
            if ((eventId.Id == RequestFailed && isClosed)
                || (stopping.IsCancellationRequested && cause is ObjectDisposedException or OperationCanceledException))
            {
                return;
            }

            if (eventId.Id is not (MemberUnavailable or MemberBehind or LogMismatch))
                logger.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}
