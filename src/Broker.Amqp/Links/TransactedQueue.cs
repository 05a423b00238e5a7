using Broker.Metadata;
using Broker.Protocol;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;

namespace Broker.Amqp.Links;

/// <summary>A queue of the link's virtual host as the destination of a transaction's message.</summary>
internal sealed class TransactedQueue(IncomingLink link, string name) : IPublishSink
{
    public CancellationToken Stopping => link.Stopping;

    public async Task<Routed<Destination>> ResolveAsync(DestinationName? address)
    {
        try
        {
            Destination queue = await link.Connection.VirtualHost.FindForWritingAsync(name);
            return !queue.Kind.IsInMemory
                ? new Routed<Destination>(queue, null)
                : new RouteError(ErrorCode.InvalidRequest, $"It cannot send to the transient queue '{name}'.");
        }
        catch (ReplyException refusal)
        {
            return new RouteError(refusal.KafkaCode, refusal.Message);
        }
    }

    public void Confirm(List<Publication> batch, ProduceResult[]? results) =>
        throw new InvalidOperationException("Only the commit reports the messages of a transaction.");

    public void Hold() => link.Hold();

    public void Release() => link.Release();
}
