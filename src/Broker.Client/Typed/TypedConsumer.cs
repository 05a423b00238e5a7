using Broker.Client.Connections;
using Broker.Client.Consuming;
using Broker.Client.Metadata;
using Broker.Client.Telemetry;
using Broker.Model;

namespace Broker.Client.Typed;

internal sealed class TypedConsumer<TKey, TValue> : ConsumerControl, IBrokerConsumer<TKey, TValue>
{
    private readonly RecordReader<TKey, TValue> _reader;

    public TypedConsumer(
        ClientOptions options,
        ConsumerOptions settings,
        ConnectionPool pool,
        MetadataCache metadata,
        ISerde<TKey> keys,
        ISerde<TValue> values)
        : base(options, settings, pool, metadata) => _reader = new(options, settings, State, keys, values);

    public IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadAsync(CancellationToken token = default) =>
        Traced(_reader.ReadAsync(null, token));

    public IAsyncEnumerable<ConsumedBatch<TKey, TValue>> ReadBatchesAsync(CancellationToken token = default) =>
        _reader.ReadBatchesAsync(token);

    public IAsyncEnumerable<ConsumedRecord<TKey, TValue>> ReadUntilAsync(
        IReadOnlyDictionary<TopicPartition, Offset> ends, CancellationToken token = default) =>
        Traced(_reader.ReadAsync(ends.ToDictionary(), token));

    // Without automatic offset storing, the loop body is not where a record is processed.
    private IAsyncEnumerable<ConsumedRecord<TKey, TValue>> Traced(
        IAsyncEnumerable<ConsumedRecord<TKey, TValue>> records) =>
        Settings.AutoStoreOffsets && ClientTelemetry.Source.HasListeners()
            ? new TracedRecords<ConsumedRecord<TKey, TValue>>(
                records, record => ClientTelemetry.StartProcess(record, Settings.GroupId))
            : records;
}
