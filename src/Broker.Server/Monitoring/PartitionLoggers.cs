using Broker.Model;
using Microsoft.Extensions.Logging;
using Field = System.Collections.Generic.KeyValuePair<string, object?>;

namespace Broker.Server.Monitoring;

/// <summary>
/// Replaces the <see cref="PartitionId"/> of a message with its name, in the text and in the structured fields, because
/// storage and replication know only ids. The caller disposes the inner factory.
/// </summary>
/// <param name="bursts">Null logs every event at its own level.</param>
internal sealed class PartitionLoggers(ILoggerFactory inner, PartitionNames names, LogBursts? bursts) : ILoggerFactory
{
    public ILoggerFactory Inner => inner;

    public PartitionNames Names => names;

    public ILogger CreateLogger(string categoryName) => new Logger(inner.CreateLogger(categoryName), names, bursts);

    public void AddProvider(ILoggerProvider provider) => inner.AddProvider(provider);

    public void Flush() => bursts?.Flush();

    void IDisposable.Dispose() => Flush();

    private sealed class Logger(ILogger inner, PartitionNames names, LogBursts? bursts) : ILogger
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => inner.BeginScope(state);

        public bool IsEnabled(LogLevel logLevel) => inner.IsEnabled(logLevel);

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            if (state is not IReadOnlyList<Field> fields
                || fields.FirstOrDefault(each => each.Value is PartitionId).Value is not PartitionId id)
            {
                inner.Log(logLevel, eventId, state, exception, formatter);
                return;
            }

            if (bursts?.Absorbs(inner, eventId, logLevel) == true)
                logLevel = LogLevel.Debug;
            if (!inner.IsEnabled(logLevel))
                return;

            // Only the first occurrence: a file path later in the message keeps the id.
            string name = names.Of(id);
            var message = new Message(string.Join(name, formatter(state, exception).Split(id.ToString(), 2)));
            message.AddRange(fields.Select(each => id.Equals(each.Value) ? new Field(each.Key, name) : each));
            inner.Log(logLevel, eventId, message, exception, static (named, _) => named.ToString());
        }
    }

    private sealed class Message(string text) : List<Field>
    {
        public override string ToString() => text;
    }
}
