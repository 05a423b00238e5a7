using Broker.Model;

namespace Broker.Storage;

/// <summary>
/// The read that a lagging consumer is expected to request next. It loads the batches into the
/// <see cref="ReadAheadCache"/> while the previous response is in flight. Thread-safe.
/// </summary>
internal sealed class ReadAhead
{
    private readonly ConsumerReads _log;

    internal ReadAhead(ConsumerReads log, Offset from, Offset limit, long maxBytes, long timestamp) =>
        (_log, From, Limit, MaxBytes, Timestamp) = (log, from, limit, maxBytes, timestamp);

    internal Offset From { get; }

    internal Offset Limit { get; }

    internal long MaxBytes { get; }

    internal long Timestamp { get; }

    /// <summary>Reads from the disk, unless the consumer has moved on. Returns whether batches were read.</summary>
    public bool Run() => _log.Run(this);
}
