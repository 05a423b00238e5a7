namespace Broker.Client.Hosting;

/// <summary>Processes a share group's records at least once. Each delivery gets a new service scope.</summary>
public interface IQueueHandler<TKey, TValue>
{
    /// <summary>
    /// Returning accepts the record and an exception releases it, unless the handler has acknowledged it itself. The
    /// token is cancelled when the lock is lost or <see cref="CommonHandlerOptions.DrainTimeout"/> expires. The record
    /// is then delivered again, even if the handler returns.
    /// </summary>
    Task HandleAsync(QueueRecord<TKey, TValue> record, CancellationToken token);
}
