using System.Buffers.Text;
using System.Security.Cryptography;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Metadata.Fields;
using Broker.Model;
using Broker.Model.Acls;
using Broker.Replication;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;

namespace Broker.Server.Exchanges.Messaging;

/// <param name="Remaining">The ready messages that are left in the queue.</param>
internal sealed record GetResult(ulong DeliveryTag, bool IsRedelivered, BasicMessage Message, long Remaining);

/// <summary>
/// The publishes, consumers and transaction of one AMQP 0-9-1 channel. Call one method at a time, in the connection's
/// <see cref="Serial"/>. After a <see cref="ReplyException"/>, close it.
/// </summary>
internal sealed class MessageChannel(MessageConnection connection, IChannelSink sink)
{
    private readonly ChannelPublisher _publisher = new(connection, sink);
    private readonly ChannelDeliveries _deliveries = new();
    private ChannelTransaction? _transaction;
    private ChannelConsumer? _replies;
    private Task _current = Task.CompletedTask;
    private Task<bool>? _closing;

    private ChannelTransaction Transaction =>
        _transaction ?? throw new ReplyException(ReplyCode.PreconditionFailed, "channel is not transactional");

    private Router Router => connection.Flow.Router;

    /// <summary>Returns once the message is routed, which waits only if the bindings may be outdated.</summary>
    public async ValueTask PublishAsync(BasicMessage message, bool mandatory)
    {
        if (NeedsKey(message) || !connection.Topology.IsCurrent)
            await (_current = RefreshAndPublishAsync(message, mandatory));
        else
            Publish(message, mandatory);
    }

    public void SelectConfirms()
    {
        ReplyException.ThrowIfInvalid(_transaction is null ? null : "cannot switch from tx to confirm mode");
        _publisher.Confirms = true;
    }

    /// <inheritdoc cref="ChannelPublisher.RefuseUnconfirmed"/>
    public void RefuseUnconfirmed(ulong received) => _publisher.RefuseUnconfirmed(received);

    public void SelectTransactions()
    {
        ReplyException.ThrowIfInvalid(_publisher.Confirms ? "cannot switch from confirm to tx mode" : null);
        _transaction ??= new(connection, _publisher);
    }

    public async Task CommitAsync() => await (_current = Transaction.CommitAsync());

    public void RollBack() => Transaction.RollBack().ForEach(_deliveries.Add);

    /// <inheritdoc cref="ChannelDeliveries.SetPrefetch"/>
    public void SetPrefetch(int count, bool isShared) => _deliveries.SetPrefetch(count, isShared);

    /// <param name="tag">Empty for a generated one.</param>
    /// <param name="started">Receives the tag before the first delivery.</param>
    public Task ConsumeAsync(
        string queue, string tag, bool noAck, bool isExclusive, FieldTable arguments, Action<string> started)
    {
        return _current = RunAsync();

        async Task RunAsync()
        {
            if (Find(tag) is not null)
                throw new ReplyException(ReplyCode.NotAllowed, $"attempt to reuse consumer tag '{tag}'");
            QueueDeclaration found =
                queue == TopologyNames.DirectReplyTo ? NewReplyQueue(noAck) : await PrepareAsync(queue, arguments);
            if (isExclusive && found.Kind.IsDeclared && connection.Flow.RulesOf(found).HasSingleActiveConsumer)
                throw new ReplyException(ReplyCode.AccessRefused, $"{found} in exclusive use");
            ChannelConsumer consumer = new(connection, _deliveries, sink, found, tag == "" ? NewTag() : tag, noAck);
            await consumer.OpenAsync(
                isExclusive, (int)Math.Clamp(arguments["x-priority"].AsInteger ?? 0, int.MinValue, int.MaxValue));
            _replies = consumer.IsForReplies ? consumer : _replies;
            if (_closing is not null)
                return;
            started(consumer.Tag!);
            consumer.Start();
        }
    }

    /// <summary>An unknown tag is no error. The consumer's deliveries stay unacknowledged.</summary>
    public Task CancelAsync(string tag) => Find(tag)?.CancelAsync() ?? Task.CompletedTask;

    /// <summary>Null if the queue has no ready message.</summary>
    public Task<GetResult?> GetAsync(string queue, bool noAck)
    {
        Task<GetResult?> getting = RunAsync();
        _current = getting;
        return getting;

        async Task<GetResult?> RunAsync()
        {
            QueueDeclaration found = await connection.FindAsync(queue, AclOperation.Read);
            long ready = (await connection.CountAsync(found) ?? throw connection.NotFound(queue)).Messages;
            if (ready == 0 || _closing is not null)
                return null;
            ChannelConsumer? getter = _deliveries.Consumers.Find(
                each => each is { Tag: null, IsActive: true } && each.Queue.Id == found.Id && each.NoAck == noAck);
            if (getter is null)
                await (getter = new(connection, _deliveries, sink, found, null, noAck)).OpenAsync(isExclusive: false);
            return await getter.GetAsync() is { } result ? result with { Remaining = ready - 1 } : null;
        }
    }

    public void Ack(ulong tag, bool multiple) => Settle(tag, multiple, Settlement.Accept, _transaction);

    public void Nack(ulong tag, bool multiple, bool requeue) =>
        Settle(tag, multiple, requeue ? Settlement.Release : Settlement.Reject, _transaction);

    /// <summary>Requeues all unacknowledged deliveries at once, also in a transaction.</summary>
    public void Recover() => Settle(0, multiple: true, Settlement.Release, transaction: null);

    /// <summary>The channel's publishes to a queue and its outcomes there that are in flight.</summary>
    public IEnumerable<Task> Flush(TopicId queue) => _deliveries.Consumers
        .Where(each => each.Queue.Id == queue).Select(each => each.FlushAsync())
        .Append(_publisher.Flush(queue) ?? Task.CompletedTask);

    /// <summary>Finishes the writes and requeues the deliveries. It may be repeated, or overlap any method.</summary>
    /// <param name="isError">The broker closes only this channel, so its consumers will not return.</param>
    /// <returns>False if messages without confirms are still unwritten, or were refused meanwhile.</returns>
    public Task<bool> CloseAsync(ConsumerEnd end, bool isError = false) => _closing ??= RunCloseAsync(end, isError);

    private async Task<bool> RunCloseAsync(ConsumerEnd end, bool isError)
    {
        _deliveries.Consumers.ForEach(static each => each.Mute());
        await Task.Yield();
        await Waiting.FirstAsync(_current);
        _deliveries.Consumers.ForEach(static each => each.Mute());
        _transaction?.RollBack().ForEach(_deliveries.Add);
        var held = _deliveries.Take(0, multiple: true).ToLookup(each => each.Consumer, each => each.Delivery);
        Task<bool> writing = _publisher.CloseAsync(awaitsBlocked: end == ConsumerEnd.Cancelled);
        await Waiting.AllAsync(
            [writing, .. _deliveries.Consumers.Select(each => each.CloseAsync(end, held[each], isError))]);
        connection.Forget(this);
        return await writing;
    }

    private bool NeedsKey(BasicMessage message) =>
        BasicProperties.Has(message.Properties.Span, BasicField.UserId) && connection.Topology.MessageKey is null;

    private async Task RefreshAndPublishAsync(BasicMessage message, bool mandatory)
    {
        if (NeedsKey(message))
        {
            await connection.RefreshAsync();
            await Serial.Outside(connection.Topology.ProvideMessageKeyAsync);
        }

        await connection.RefreshAsync();
        Publish(message, mandatory);
    }

    private void Publish(BasicMessage message, bool mandatory)
    {
        PendingMessage pending =
            _publisher.Prepare(message, mandatory, _replies is { IsActive: true } ? _replies.Queue.Name : null);
        RouteTarget[] targets = _publisher.Route(pending);
        if (_transaction is null)
            _publisher.Send(pending, targets);
        else
            _transaction.Publish(pending);
    }

    private void Settle(ulong tag, bool multiple, Settlement outcome, ChannelTransaction? transaction)
    {
        foreach (HeldDelivery held in _deliveries.Take(tag, multiple))
        {
            if (transaction is not null)
            {
                transaction.Settle(held, outcome);
                continue;
            }

            held.Consumer.Apply(held.Delivery, outcome);
            held.Consumer.OnSettled();
        }
    }

    private ChannelConsumer? Find(string tag) => _deliveries.Consumers.Find(each => each.Tag == tag && each.IsActive);

    private string NewTag() =>
        "amq.ctag-" + Base64Url.EncodeToString(SHA256.HashData(Router.Ids.NewGuid().ToByteArray()).AsSpan(0, 16));

    private async Task<QueueDeclaration> PrepareAsync(string name, FieldTable arguments)
    {
        QueueDeclaration queue = await connection.FindAsync(name, AclOperation.Read);
        ReplyException.ThrowIfInvalid(arguments["x-priority"] is { IsMissing: false, AsInteger: null }
            ? $"invalid arg 'x-priority' for {queue}: it must be an integer"
            : arguments["x-stream-offset"].IsMissing ? null
            : $"invalid arg 'x-stream-offset' for {queue}: streams are unsupported; read a topic with a Kafka client");

        // What overflowed before the consumer came must not reach it.
        bool hasLimit = connection.Flow.RulesOf(queue) is not { MaxLength: null, MaxBytes: null };
        await (hasLimit ? connection.CountAsync(queue) : connection.FlushAsync(queue.Id));
        return queue;
    }

    private QueueDeclaration NewReplyQueue(bool noAck)
    {
        ReplyException.ThrowIfInvalid(_replies is { IsActive: true } ? "reply consumer already set"
            : noAck ? null
            : "reply consumer cannot acknowledge");
        string address = ReplyAddress.Create(Router.Leaders.Cluster.Self, Router.Ids.NewGuid());
        return ReplyAddress.Resolve(connection.Topology.VirtualHost, address)!;
    }
}
