using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Timing;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>
/// What a queue's declaration means to a <see cref="Consumer"/> that has no channel: its permissions, its timeout and
/// the queue's automatic deletion. Use it in the connection's <see cref="Serial"/>.
/// </summary>
internal sealed class DeclaredSource(MessageConnection messages, QueueDeclaration queue)
{
    private readonly Wake _recheck = new();
    private bool _hasLeft;

    public Destination Destination { get; } = messages.Flow.Queues.DestinationOf(queue);

    /// <summary>A transient queue has no group, so its ACLs are those that the topology checks.</summary>
    public ClientContext Client => queue.IsTransient ? messages.Authorized : messages.Client;

    private QueueDirectory Queues => messages.Flow.Queues;

    private bool DeletesQueue => queue is { IsAutoDelete: true, IsTransient: false };

    /// <exception cref="ReplyException">The queue cannot serve such a consumer.</exception>
    public ConsumerSpec Adapt(ConsumerSpec spec) =>
        queue.IsTransient && (spec.Browses || spec.Selector is not null)
            ? throw new ReplyException(
                ReplyCode.NotImplemented, $"{queue} is transient; browsers and selectors need a durable queue")
            : spec with
            {
                StaysAttached = spec.TakesLocks,
                Timeout = queue.IsTransient ? messages.Flow.RulesOf(queue).ConsumerTimeout : null,
            };

    /// <summary>Call it once a consumer that takes locks is open, and <see cref="LeaveAsync"/> at its end.</summary>
    /// <param name="ended">Called if the queue is deleted or the permission revoked.</param>
    public async Task JoinAsync(Action<ReplyException> ended)
    {
        messages.Client.Guard(WatchAsync(ended));
        if (DeletesQueue)
            await Serial.Outside(() => Queues.ExpireWhenAbandonedAsync(queue));
    }

    /// <param name="mayDelete">False if the client is expected to return through another broker.</param>
    public async Task LeaveAsync(Consumer consumer, bool mayDelete)
    {
        _hasLeft = true;
        _recheck.Set();
        await consumer.DetachAsync();
        if (DeletesQueue && mayDelete && Queues.Exists(Destination))
            await Serial.Outside(() => Queues.DeleteIfUnusedAsync(queue));
    }

    /// <summary>A consumer without credit makes no call that could fail.</summary>
    private async Task WatchAsync(Action<ReplyException> ended)
    {
        messages.Flow.Watch.Add(_recheck.Set, Destination);
        try
        {
            for (; !_hasLeft; await _recheck.WaitAsync())
            {
                if (!Queues.Exists(Destination))
                    throw messages.NotFound(queue.Name);
                messages.Topology.Authorize(queue, AclOperation.Read);
            }
        }
        catch (ReplyException end)
        {
            ended(end);
        }
        finally
        {
            messages.Flow.Watch.Remove(_recheck.Set, Destination);
        }
    }
}
