using Broker.Client.Telemetry;

namespace Broker.Client.Serialization;

/// <summary>Deserializes records that own their bytes, with serdes of either kind. Thread-safe.</summary>
internal sealed class RecordDeserializer<TKey, TValue>(ISerde<TKey> keys, ISerde<TValue> values)
{
    private static readonly TimeSpan WarningInterval = TimeSpan.FromSeconds(10);

    private volatile string? _outage;

    /// <summary>Why a record is being retried; null if the last attempt did not meet an outage.</summary>
    public string? Outage => _outage;

    /// <summary>Null if both serdes are synchronous, so that records need not be copied.</summary>
    public static RecordDeserializer<TKey, TValue>? IfAsync(ISerde<TKey> keys, ISerde<TValue> values) =>
        keys is IAsyncSerde<TKey> || values is IAsyncSerde<TValue> ? new(keys, values) : null;

    /// <summary>One attempt.</summary>
    public async ValueTask<ConsumedRecord<TKey, TValue>> DeserializeAsync(
        ConsumedRecord<byte[], byte[]> raw, CancellationToken token)
    {
        SerdeContext context = new(raw.Partition.Topic, IsKey: true) { Headers = raw.Headers };
        TKey key = raw.HasKey ? await FieldAsync(keys, raw.Key, context, token).ConfigureAwait(false) : default!;
        TValue value = raw.IsTombstone
            ? default!
            : await FieldAsync(values, raw.Value, context with { IsKey = false }, token).ConfigureAwait(false);
        return new()
        {
            Partition = raw.Partition,
            Offset = raw.Offset,
            Timestamp = raw.Timestamp,
            Key = key,
            Value = value,
            HasKey = raw.HasKey,
            IsTombstone = raw.IsTombstone,
            Headers = raw.Headers,
        };
    }

    /// <summary>Retries for as long as a serde is unavailable.</summary>
    public async ValueTask<ConsumedRecord<TKey, TValue>> DeserializeWithRetriesAsync(
        ConsumedRecord raw, ClientOptions options, CancellationToken token)
    {
        Backoff backoff = new(options);
        long? warnedAt = null;
        try
        {
            while (true)
            {
                try
                {
                    return await DeserializeAsync(Typed(raw), token).ConfigureAwait(false);
                }
                catch (Exception e) when (SerdeUnavailableException.IsCauseOf(e))
                {
                    options.ReportWait($"the serde of topic '{raw.Partition.Topic}'", e.Message);
                    _outage = $"{raw.Partition} offset {raw.Offset} waits for its serde: {e.Message}";
                    if (warnedAt is not { } last || options.Clock.GetElapsedTime(last) >= WarningInterval)
                    {
                        warnedAt = options.Clock.GetTimestamp();
                        options.CreateLogger().SerdeUnavailable(raw.Partition, raw.Offset, e.Message);
                    }
                }

                await Task.Delay(backoff.Next(), options.Clock, token).ConfigureAwait(false);
            }
        }
        finally
        {
            if (warnedAt is not null)
                _outage = null;
        }
    }

    private static ConsumedRecord<byte[], byte[]> Typed(ConsumedRecord raw) => new()
    {
        Partition = raw.Partition,
        Offset = raw.Offset,
        Timestamp = raw.Timestamp,
        Key = raw.Key!,
        Value = raw.Value!,
        HasKey = raw.Key is not null,
        IsTombstone = raw.Value is null,
        Headers = raw.Headers,
    };

    private static ValueTask<T> FieldAsync<T>(
        ISerde<T> serde, byte[] data, SerdeContext context, CancellationToken token) =>
        serde is IAsyncSerde<T> waiting ? waiting.DeserializeAsync(data, context, token) : new(serde.Deserialize(data));
}
