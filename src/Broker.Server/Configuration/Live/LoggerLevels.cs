using Microsoft.Extensions.Logging;

namespace Broker.Server.Configuration.Live;

/// <summary>
/// A logger factory whose levels can be changed at run time (KIP-412). A logger without a level of its own inherits
/// that of its nearest ancestor by dotted name, or of the root. Thread-safe.
/// </summary>
/// <param name="sink">Receives the messages and applies its own filters too. The caller disposes it.</param>
/// <param name="root">The initial root level; null leaves filtering to the sink until a level is set.</param>
internal sealed class LoggerLevels(ILoggerFactory sink, LogLevel? root) : ILoggerFactory
{
    internal const string Root = "root";

    private readonly Lock _gate = new();
    private readonly SortedDictionary<string, FilteredLogger> _loggers = new(StringComparer.Ordinal);
    private readonly Dictionary<string, LogLevel?> _levels = [];

    /// <inheritdoc/>
    public ILogger CreateLogger(string categoryName)
    {
        lock (_gate)
        {
            if (!_loggers.TryGetValue(categoryName, out FilteredLogger? logger))
                _loggers[categoryName] = logger = new FilteredLogger(sink.CreateLogger(categoryName));
            logger.Level = LevelOf(categoryName) ?? LogLevel.Trace;
            return logger;
        }
    }

    /// <inheritdoc/>
    public void AddProvider(ILoggerProvider provider) => sink.AddProvider(provider);

    void IDisposable.Dispose()
    {
    }

    /// <summary>Levels for one broker, independent of other brokers that share the factory.</summary>
    internal static LoggerLevels ForBroker(ILoggerFactory loggers) =>
        (loggers as LoggerLevels)?.Fork() ?? new LoggerLevels(loggers, null);

    /// <summary>The root, and the broker's loggers with their ancestors.</summary>
    internal IReadOnlyList<(string Name, LogLevel Level)> Describe()
    {
        lock (_gate)
        {
            return
            [
                .. _loggers.Keys.Where(name => name.StartsWith("Broker.", StringComparison.Ordinal))
                    .SelectMany(Ancestry).Append(Root).Distinct().Order(StringComparer.Ordinal)
                    .Select(name => (name, LevelOf(name) ?? SinkLevelOf(name))),
            ];
        }
    }

    /// <param name="level">Null to inherit again.</param>
    internal void Set(string name, LogLevel? level)
    {
        lock (_gate)
        {
            _levels[name] = level;
            foreach ((string category, FilteredLogger logger) in _loggers)
                logger.Level = LevelOf(category) ?? LogLevel.Trace;
        }
    }

    private static IEnumerable<string> Ancestry(string name)
    {
        for (int end = name.Length; end > 0; end = name.LastIndexOf('.', end - 1))
            yield return name[..end];
        yield return Root;
    }

    private LoggerLevels Fork() => new(sink, root);

    private LogLevel? LevelOf(string name) =>
        Ancestry(name).Select(_levels.GetValueOrDefault).FirstOrDefault(level => level is not null) ?? root;

    private LogLevel SinkLevelOf(string name) =>
        Enum.GetValues<LogLevel>().FirstOrDefault(sink.CreateLogger(name).IsEnabled, LogLevel.None);

    private sealed class FilteredLogger(ILogger inner) : ILogger
    {
        public volatile LogLevel Level;

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => logLevel >= Level && inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (logLevel >= Level)
                inner.Log(logLevel, eventId, state, exception, formatter);
        }
    }
}
