namespace Broker.Client.Hosting;

/// <summary>Runs around each send of the host's producers. It is a singleton, and is called concurrently.</summary>
public interface ISendMiddleware
{
    /// <param name="record">Not yet serialized.</param>
    /// <param name="next">
    /// Sends the record or a changed copy; call it, or throw. It waits for the acknowledgement in SendAsync, and
    /// otherwise until the record is buffered. Records are stored in the order of these calls. With
    /// <see cref="ClientOptions.Defaults"/> 1.4, the producer's next send enters the middleware only after this call.
    /// </param>
    /// <param name="token">The sender's token.</param>
    Task InvokeAsync<TKey, TValue>(
        ProducerRecord<TKey, TValue> record, Func<ProducerRecord<TKey, TValue>, Task> next, CancellationToken token);
}
