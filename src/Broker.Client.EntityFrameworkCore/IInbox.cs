using Microsoft.EntityFrameworkCore;

namespace Broker.Client.EntityFrameworkCore;

/// <summary>Applies each record to a database once, however often it is delivered. Thread-safe.</summary>
public interface IInbox
{
    /// <summary>
    /// Unless the consumer has already applied the id, runs <paramref name="apply"/> and commits the context's changes
    /// and the id in one transaction. An exception rolls both back.
    /// </summary>
    /// <param name="context">Must have no transaction and track no entities. It tracks none afterwards.</param>
    /// <param name="consumer">Usually the group id. Each consumer applies a record once.</param>
    /// <param name="id">Equal for all deliveries of a record, and for no other record.</param>
    /// <param name="apply">Loads and changes entities. A retrying execution strategy may run it again.</param>
    /// <param name="token">Cancels the transaction.</param>
    /// <returns>False if the id was already applied.</returns>
    Task<bool> ApplyOnceAsync(
        DbContext context, string consumer, string id, Func<Task> apply, CancellationToken token = default);

    /// <summary>Identifies a record by its <c>outbox-id</c> header, or otherwise by its position.</summary>
    /// <inheritdoc cref="ApplyOnceAsync(DbContext, string, string, Func{Task}, CancellationToken)"/>
    Task<bool> ApplyOnceAsync<TKey, TValue>(
        DbContext context,
        string consumer,
        ConsumedRecord<TKey, TValue> record,
        Func<Task> apply,
        CancellationToken token = default) => ApplyOnceAsync(context, consumer, RecordIds.Of(record), apply, token);
}
