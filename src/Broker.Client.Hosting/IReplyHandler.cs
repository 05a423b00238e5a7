namespace Broker.Client.Hosting;

/// <summary>Replies to the requests in a queue, at least once. Each delivery gets a new service scope.</summary>
public interface IReplyHandler<TRequest, TReply>
{
    /// <summary>
    /// Returns the reply, which is sent once all middleware has returned. An exception is sent to the requester
    /// instead, unless <see cref="CommonHandlerOptions.ShouldRetry"/> returns true for it.
    /// </summary>
    Task<TReply> HandleAsync(ConsumedRecord<string, TRequest> request, CancellationToken token);
}
