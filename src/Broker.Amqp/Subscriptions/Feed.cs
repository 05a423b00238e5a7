using Broker.Amqp.Connections;
using Broker.Amqp.Links;
using Broker.Protocol;
using Broker.Server.Routing;

namespace Broker.Amqp.Subscriptions;

/// <param name="IsExhausted">Whether the feed has nothing more to deliver now.</param>
internal readonly record struct Page(IReadOnlyList<IncomingRecord> Records, bool IsExhausted);

/// <summary>The records of an outgoing link, and what becomes of them.</summary>
internal abstract class Feed
{
    /// <summary>How many records it remembers for a later delivery.</summary>
    public virtual int Postponed => 0;

    /// <param name="stop">Ends the wait; the call then returns normally.</param>
    /// <exception cref="AmqpFault">The destination was deleted, or may no longer be read.</exception>
    public abstract Task<Page> FetchAsync(FetchOptions options, CancellationToken stop);

    /// <returns>Per delivery, null or why the settlement did not apply.</returns>
    public virtual Task<RouteError?[]> SettleAsync(List<Delivery> deliveries, Settlement settlement) =>
        Task.FromResult(new RouteError?[deliveries.Count]);

    public virtual Receipt ReceiptOf(IncomingRecord record) => new(default, record.Partition, record.Offset, default);

    public virtual int FailuresOf(IncomingRecord record) => record.DeliveryCount;

    /// <summary>A link outlasts a cluster without leaders, full memory and an outage of remote storage.</summary>
    protected static async Task<FetchResult> CallAsync(Func<Task<FetchResult>> call)
    {
        FetchResult result = await Serial.Outside(call);
        return result.Error?.Code is null or ErrorCode.LeaderNotAvailable or ErrorCode.ThrottlingQuotaExceeded
            or ErrorCode.KafkaStorageError
            ? result
            : throw AmqpFault.Of(result.Error);
    }

    /// <summary>Lets another partition fill the next page first, and adds new partitions.</summary>
    protected static ReadPosition[] Rotate(ReadPosition[] positions, int partitions) =>
    [
        .. positions.Skip(1),
        .. positions.Take(1),
        .. Enumerable.Range(positions.Length, Math.Max(0, partitions - positions.Length))
            .Select(partition => new ReadPosition(partition, 0)),
    ];
}
