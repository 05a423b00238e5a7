using Broker.Protocol;
using Broker.Server.Routing;
using Broker.Server.Services;

namespace Broker.Server.Queues.Messaging.Sources;

/// <param name="IsExhausted">Whether the source has nothing more to deliver now.</param>
/// <param name="Obstacle">Why the source could not be read. The fetch may be repeated.</param>
internal readonly record struct Page(
    IReadOnlyList<IncomingRecord> Records, bool IsExhausted, RouteError? Obstacle = null);

/// <summary>The records of a consumer, and what becomes of them. Use it in the consumer's serial.</summary>
internal abstract class MessageSource
{
    /// <summary>How many records it remembers for a later delivery.</summary>
    public virtual int Postponed => 0;

    /// <summary>Whether it redelivers records itself, so that a waiting fetch does not notice a release.</summary>
    public virtual bool RedeliversLocally => false;

    /// <param name="stop">Ends the wait; the call then returns normally.</param>
    /// <exception cref="AdminException">The destination was deleted, or may no longer be read.</exception>
    public abstract Task<Page> FetchAsync(FetchOptions options, CancellationToken stop);

    /// <returns>Per delivery, null or why the settlement did not apply.</returns>
    public virtual Task<RouteError?[]> SettleAsync(List<Delivery> deliveries, Settlement settlement) =>
        Task.FromResult(new RouteError?[deliveries.Count]);

    /// <summary>Keeps a consumer known to its queue while it does not fetch. Returns why it is not, or null.</summary>
    public virtual Task<RouteError?> AttachAsync(CancellationToken stop) => Task.FromResult<RouteError?>(null);

    /// <summary>The consumer fetches no more, but may still settle.</summary>
    public virtual Task DetachAsync() => Task.CompletedTask;

    public virtual int FailuresOf(IncomingRecord record) => record.DeliveryCount;

    /// <summary>A consumer outlasts a cluster without leaders, full memory and an outage of remote storage.</summary>
    protected static async Task<FetchResult> CallAsync(Func<Task<FetchResult>> call)
    {
        FetchResult result = await Serial.Outside(call);
        return result.Error?.Code is null or ErrorCode.LeaderNotAvailable or ErrorCode.ThrottlingQuotaExceeded
            or ErrorCode.KafkaStorageError
            ? result
            : throw new AdminException(result.Error);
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
