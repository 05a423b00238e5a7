namespace Broker.Client;

/// <summary>
/// Sends requests to queues, and waits for their replies. Thread-safe. It creates one temporary queue for all of its
/// replies, so keep it for many requests. Disposal fails the waiting requests, and deletes that queue.
/// </summary>
public interface IBrokerRequester<TRequest, TReply> : IAsyncDisposable, IDisposable
{
    /// <summary>
    /// Sends a request, and returns its first reply. It keeps waiting through a failover, after which the handler may
    /// have run twice. A reply without a value is the type's default.
    /// </summary>
    /// <param name="timeout">For the whole call. From 1 ms to 24 days.</param>
    /// <exception cref="TimeoutException">No reply arrived. The request may have been handled.</exception>
    /// <exception cref="RemoteHandlerException">The handler has failed.</exception>
    /// <exception cref="RequestException">The cluster rejected the request or the reply queue.</exception>
    /// <exception cref="RecordDeserializationException">The reply is malformed.</exception>
    Task<TReply> RequestAsync(string queue, TRequest request, TimeSpan timeout, CancellationToken token = default) =>
        RequestAsync(new(queue, null, request), timeout, token);

    /// <summary>The same, for a request with a key or headers. Its timestamp is always the time of the call.</summary>
    Task<TReply> RequestAsync(
        ProducerRecord<string, TRequest> request, TimeSpan timeout, CancellationToken token = default);

    /// <summary>Like <c>DisposeAsync</c>, but blocks the calling thread.</summary>
    void IDisposable.Dispose() => DisposeAsync().AsTask().GetAwaiter().GetResult();
}
