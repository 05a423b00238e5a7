namespace Broker.Client.Hosting;

/// <summary>Processes records at least once. Each attempt resolves the handler from a new service scope.</summary>
public interface IRecordHandler<TKey, TValue>
{
    /// <summary>
    /// Returning marks the record as processed; an exception causes a retry. The token is cancelled when the partition
    /// is lost or <see cref="CommonHandlerOptions.DrainTimeout"/> expires, and the record then goes to the next owner.
    /// </summary>
    Task HandleAsync(ConsumedRecord<TKey, TValue> record, CancellationToken token);
}
