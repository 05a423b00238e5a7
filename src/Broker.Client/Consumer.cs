using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Client.Typed;
using Broker.Model;

namespace Broker.Client;

/// <summary>
/// Reads raw records from manually assigned partitions, in order within each, and follows leader changes. Not
/// thread-safe.
/// </summary>
/// <remarks>
/// It prefetches up to <see cref="ConsumerOptions.ReadAhead"/> responses on connections of its own. A broker responds
/// to each connection's requests in order, so a waiting fetch would delay other requests on a shared one.
/// </remarks>
public sealed class Consumer : IAsyncDisposable, IDisposable
{
    private readonly TypedConsumer<byte[], byte[]> _consumer;

    internal Consumer(ClientOptions options, ConsumerOptions settings, ConnectionPool pool, MetadataCache metadata)
    {
        if (settings.GroupId is not null)
        {
            throw new ArgumentException("GroupId needs a typed consumer; use CreateConsumer<byte[], byte[]>(options)");
        }

        settings = settings.WithDefaults(OffsetResetPolicy.Error);
        _consumer = new(options, settings, pool, metadata, Serdes.Bytes, Serdes.Bytes);
    }

    /// <summary>Returns the number of partitions of a topic.</summary>
    /// <exception cref="RequestException">The topic does not exist.</exception>
    public Task<int> PartitionCountAsync(string topic, CancellationToken token = default) =>
        _consumer.PartitionCountAsync(topic, token);

    /// <summary>Returns the current offset of a position, at the consumer's isolation level.</summary>
    /// <exception cref="RequestException">The partition does not exist, or had no leader in time.</exception>
    public Task<Offset> ResolveAsync(
        TopicPartition partition,
        StartPosition position,
        CancellationToken token = default
    ) => _consumer.ResolveAsync(partition, position, token);

    /// <summary>Replaces the assignment, and starts each partition at the given position.</summary>
    /// <exception cref="RequestException">A partition does not exist, or had no leader in time.</exception>
    public Task AssignAsync(
        IReadOnlyDictionary<TopicPartition, StartPosition> partitions,
        CancellationToken token = default
    ) => _consumer.AssignAsync(partitions, token);

    /// <summary>
    /// Returns records until the token is cancelled. After a loop ends by an exception or a <c>break</c>, the next one
    /// starts with the interrupted record.
    /// </summary>
    /// <exception cref="RequestException">A partition can't be read, for example because it was deleted.</exception>
    /// <exception cref="InvalidOperationException">No partition is assigned.</exception>
    public IAsyncEnumerable<ConsumedRecord> ReadAsync(CancellationToken token = default) =>
        _consumer.ReadAsync(token).Select(Untyped);

    /// <inheritdoc cref="IBrokerConsumer{TKey, TValue}.ReadUntilAsync"/>
    public IAsyncEnumerable<ConsumedRecord> ReadUntilAsync(
        IReadOnlyDictionary<TopicPartition, Offset> ends, CancellationToken token = default) =>
        _consumer.ReadUntilAsync(ends, token).Select(Untyped);

    /// <summary>Stops fetching and closes the consumer's connections.</summary>
    public ValueTask DisposeAsync() => _consumer.DisposeAsync();

    /// <summary>Like <c>DisposeAsync</c>, but blocks the calling thread.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private static ConsumedRecord Untyped(ConsumedRecord<byte[], byte[]> record) =>
        new(record.Partition, record.Offset, record.Timestamp, record.Key, record.Value, record.Headers);
}
