using System.Collections.Concurrent;
using System.Diagnostics;
using Broker.Metadata;
using Microsoft.Extensions.Logging;

namespace Broker.MetadataQuorum.Tests;

/// <summary>Checks that all processes agree on each image and each term's leader, and keeps a trace.</summary>
internal sealed class History
{
    private readonly long _start = Stopwatch.GetTimestamp();
    private readonly ConcurrentQueue<string> _trace = new();
    private readonly ConcurrentDictionary<long, byte[]> _images = new();
    private readonly ConcurrentDictionary<long, int> _leaders = new();
    private volatile string? _violation;

    /// <summary>The first violation of safety.</summary>
    public string? Violation => _violation;

    public void Note(string text) => _trace.Enqueue($"{Stopwatch.GetElapsedTime(_start).TotalSeconds:F3} {text}");

    public void Require(bool holds, string violation)
    {
        if (!holds)
            Interlocked.CompareExchange(ref _violation, violation, null);
    }

    public IMetadataSubscriber SubscriberOf(int broker) => new Subscriber(this, broker);

    public ILoggerFactory LoggersOf(int broker, CancellationToken ended) => new Loggers(this, broker, ended);

    public override string ToString() => string.Join('\n', _trace.Take(400));

    private sealed class Subscriber(History history, int broker) : IMetadataSubscriber
    {
        public void Loaded(ClusterImage image)
        {
            byte[] bytes = ImageCodec.Encode(image);
            history.Require(
                history._images.GetOrAdd(image.Index, bytes).SequenceEqual(bytes),
                $"broker {broker} has a different image at index {image.Index}");
        }

        public void Applied(ClusterImage image, IReadOnlyList<MetadataRecord> records) => Loaded(image);

        public void LeadershipChanged(MetadataLeadership leadership)
        {
            (int leader, long term) = (leadership.Leader.Value, leadership.Term);
            history.Note($"{broker}: leader {leader} in term {term}");
            history.Require(
                leadership.Leader == Model.BrokerId.None || history._leaders.GetOrAdd(term, leader) == leader,
                $"broker {broker} names {leader} as a second leader of term {term}");
        }
    }

    private sealed class Loggers(History history, int broker, CancellationToken ended) : ILoggerFactory, ILogger
    {
        public ILogger CreateLogger(string categoryName) => this;

        public void AddProvider(ILoggerProvider provider) => throw new NotSupportedException();

        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => logLevel >= LogLevel.Information && !ended.IsCancellationRequested;

        public void Log<TState>(
            LogLevel logLevel,
            EventId eventId,
            TState state,
            Exception? exception,
            Func<TState, Exception?, string> formatter)
        {
            // DotNext's own information would fill the trace.
            if (IsEnabled(logLevel) && (eventId.Id < 74000 || logLevel > LogLevel.Warning))
                history.Note($"{broker}: {formatter(state, exception)} {exception?.Message}");
        }

        public void Dispose()
        {
        }
    }
}
