using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Broker.Server.Timing;

namespace Broker.Server.Exchanges.Messaging;

/// <summary>
/// What a queue of a virtual host means to a <see cref="Consumer"/> of either protocol: its permissions, its end and
/// its automatic deletion. Use it in the connection's <see cref="Serial"/>.
/// </summary>
internal sealed class DeclaredSource(MessageConnection messages, QueueDeclaration queue)
{
    private readonly Wake _recheck = new();
    private bool _isClosed;

    public Destination Destination { get; } = messages.Flow.Queues.DestinationOf(queue);

    public bool Exists => Queues.Exists(Destination);

    private QueueDirectory Queues => messages.Flow.Queues;

    private QueueKind Kind => Destination.Kind;

    /// <summary>The owner of a queue in memory deletes that queue itself.</summary>
    private bool DeletesQueue => queue.IsAutoDelete && !Kind.IsInMemory;

    /// <exception cref="ReplyException">The queue cannot serve such a consumer.</exception>
    /// <inheritdoc cref="Consumer.OpenAsync"/>
    public Task<Consumer> OpenAsync(ConsumerSpec spec, IDeliverySink sink, CancellationToken stop)
    {
        if (Kind.IsInMemory && (spec.Browses || spec.Selector is not null))
        {
            throw new ReplyException(
                ReplyCode.NotImplemented, $"{queue} is transient; browsers and selectors need a durable queue");
        }

        // A queue in memory has no group, so its ACLs are those that the topology checks.
        ClientContext client = Kind.IsInMemory ? messages.Authorized : messages.Client;
        return Consumer.OpenAsync(client, spec with { StaysAttached = spec.TakesLocks }, sink, stop);
    }

    /// <summary>
    /// Call it once a consumer that takes locks is open. Until <see cref="Close"/>, it reports the queue's deletion and
    /// a revoked permission, because a consumer without credit makes no call that could fail.
    /// </summary>
    public async Task JoinAsync(Consumer consumer, Action<ReplyException> ended)
    {
        messages.Client.Guard(WatchAsync(ended));
        if (DeletesQueue && !consumer.Spec.IsPassive)
            await Serial.Outside(() => Queues.ExpireWhenAbandonedAsync(queue));
    }

    /// <summary>Covers the changes between the look-up of the queue and <see cref="JoinAsync"/>.</summary>
    public void Recheck() => _recheck.Set();

    /// <param name="mayDelete">False if the client is expected to return through another broker.</param>
    public async Task LeaveAsync(Consumer consumer, bool mayDelete)
    {
        await consumer.DetachAsync();
        if (DeletesQueue && mayDelete && Exists)
            await Serial.Outside(() => Queues.DeleteIfUnusedAsync(queue));
    }

    public void Close()
    {
        _isClosed = true;
        _recheck.Set();
    }

    private async Task WatchAsync(Action<ReplyException> ended)
    {
        messages.Flow.Watch.Add(_recheck.Set, Destination);
        try
        {
            await _recheck.WaitAsync();
            for (; !_isClosed; await _recheck.WaitAsync())
            {
                if (!Exists)
                    ended(messages.NotFound(queue.Name));
                else if (!Kind.IsReplyAddress)
                    messages.Topology.Authorize(queue, AclOperation.Read);
            }
        }
        catch (ReplyException denial)
        {
            ended(denial);
        }
        finally
        {
            messages.Flow.Watch.Remove(_recheck.Set, Destination);
        }
    }
}
