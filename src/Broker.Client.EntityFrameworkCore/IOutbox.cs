using Microsoft.EntityFrameworkCore;

namespace Broker.Client.EntityFrameworkCore;

/// <summary>Saves records in the application's own transaction, for the relay to publish. Thread-safe.</summary>
public interface IOutbox
{
    /// <summary>
    /// Serializes a record and adds it to the context. It is published if and only if the context's changes are saved
    /// and committed: at least once, and in order with the other records of its topic and key.
    /// </summary>
    /// <exception cref="ArgumentException">The topic or partition is invalid, or the record is too large.</exception>
    /// <exception cref="InvalidOperationException">
    /// The context has no outbox, a serde is missing or asynchronous, or <see cref="OutboxOptions.MaxPendingRecords"/>
    /// is reached.
    /// </exception>
    void Add<TKey, TValue>(DbContext context, ProducerRecord<TKey, TValue> record);

    /// <inheritdoc cref="Add{TKey, TValue}(DbContext, ProducerRecord{TKey, TValue})"/>
    void Add<TKey, TValue>(DbContext context, string topic, TKey? key, TValue? value) =>
        Add(context, new ProducerRecord<TKey, TValue>(topic, key, value));

    /// <summary>
    /// As <see cref="Add{TKey, TValue}(DbContext, ProducerRecord{TKey, TValue})"/>, but also for an
    /// <see cref="IAsyncSerde{T}"/>. Await it before the next use of the context.
    /// </summary>
    /// <exception cref="SerdeUnavailableException">Nothing was added.</exception>
    ValueTask AddAsync<TKey, TValue>(
        DbContext context, ProducerRecord<TKey, TValue> record, CancellationToken token = default)
    {
        Add(context, record);
        return default;
    }

    /// <inheritdoc cref="AddAsync{TKey, TValue}(DbContext, ProducerRecord{TKey, TValue}, CancellationToken)"/>
    ValueTask AddAsync<TKey, TValue>(
        DbContext context, string topic, TKey? key, TValue? value, CancellationToken token = default) =>
        AddAsync(context, new ProducerRecord<TKey, TValue>(topic, key, value), token);
}
