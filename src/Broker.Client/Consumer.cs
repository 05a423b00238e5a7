using Broker.Client.Connections;
using Broker.Client.Metadata;
using Broker.Client.Typed;
using Broker.Model;

namespace Broker.Client;

/// <summary>
/// Reads partitions that were assigned to it, in order within each, following leaders when they move. It reads ahead
/// of its owner by a bounded amount, over connections of its own: brokers answer in order, so whatever came behind a
/// fetch that waits for records would wait with it. One owner at a time.
/// </summary>
public sealed class Consumer : IAsyncDisposable, IDisposable
{
    private readonly TypedConsumer<byte[], byte[]> _consumer;

    internal Consumer(ClientOptions options, ConsumerOptions settings, ConnectionPool pool, MetadataCache metadata)
    {
        if (settings.GroupId is not null)
        {
            throw new ArgumentException("GroupId needs a typed consumer; use CreateConsumer<byte[], byte[]>(options)");
        }

        settings = settings.WithDefaults(Isolation.ReadUncommitted, OffsetResetPolicy.Error);
        _consumer = new(options, settings, pool, metadata, Serdes.Bytes, Serdes.Bytes);
    }

    /// <summary>How many partitions a topic has.</summary>
    /// <exception cref="RequestException">There is no such topic.</exception>
    public Task<int> PartitionCountAsync(string topic, CancellationToken token = default) =>
        _consumer.PartitionCountAsync(topic, token);

    /// <summary>The offset at which a position stands now.</summary>
    /// <exception cref="RequestException">The partition does not exist, or had no leader in time.</exception>
    public Task<Offset> ResolveAsync(
        TopicPartition partition,
        StartPosition position,
        CancellationToken token = default
    ) => _consumer.ResolveAsync(partition, position, token);

    /// <summary>Starts reading these partitions, in place of any earlier assignment.</summary>
    public Task AssignAsync(
        IReadOnlyDictionary<TopicPartition, StartPosition> partitions,
        CancellationToken token = default
    ) => _consumer.AssignAsync(partitions, token);

    /// <summary>
    /// Returns records until the token is cancelled. A later call continues after the last record that was returned.
    /// </summary>
    /// <exception cref="RequestException">A partition can't be read, for example because it was deleted.</exception>
    /// <exception cref="InvalidOperationException">No partition is assigned.</exception>
    public IAsyncEnumerable<ConsumedRecord> ReadAsync(CancellationToken token = default) =>
        _consumer.ReadAsync(token).Select(Untyped);

    /// <inheritdoc cref="IBrokerConsumer{TKey, TValue}.ReadUntilAsync"/>
    public IAsyncEnumerable<ConsumedRecord> ReadUntilAsync(
        IReadOnlyDictionary<TopicPartition, Offset> ends, CancellationToken token = default) =>
        _consumer.ReadUntilAsync(ends, token).Select(Untyped);

    public ValueTask DisposeAsync() => _consumer.DisposeAsync();

    /// <summary>As asynchronous disposal, but blocks the calling thread.</summary>
    public void Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();

    private static ConsumedRecord Untyped(ConsumedRecord<byte[], byte[]> record) =>
        new(record.Partition, record.Offset, record.Timestamp, record.Key, record.Value, record.Headers);
}
