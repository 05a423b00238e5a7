using Broker.Amqp.Connections;
using Broker.Amqp.Messages;
using Broker.Metadata;
using Broker.Metadata.Exchanges;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Protocol;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;

namespace Broker.Amqp.Links;

/// <summary>Passes a client's messages to the session's publisher, and accepts each once it is committed.</summary>
internal sealed class IncomingLink(Session session, Attach request)
    : ReceivingLink(session, request, Window, session.Connection.Host.Services.MaxMessageBytes), IPublishSink
{
    public const int Window = 2000;

    private static readonly Accepted Success = new();

    /// <summary>Both are null on an anonymous link, where each message names its destination.</summary>
    private Destination? _destination;
    private RabbitAddress? _route;

    Task<Routed<Destination>> IPublishSink.ResolveAsync(DestinationName? address) => address is { } named
        ? named.IsInHost ? FindInHostAsync(named.Name) : FindAsync(named, AclOperation.Write)
        : Task.FromResult(new Routed<Destination>(_destination, null));

    void IPublishSink.Confirm(List<Publication> batch, ProduceResult[]? results)
    {
        try
        {
            if (results is not null)
                Report(batch, results);
        }
        finally
        {
            Finish(batch.Count, batch.Sum(each => (long)each.Size));
        }
    }

    public void OnStored(RoutedArrival sent)
    {
        Interlocked.Increment(ref Services.Counts.Accepted);
        Reply(sent.Arrival, Success);
        Forget(sent);
    }

    /// <summary>The link's own queue is gone for good, but an exchange may get a binding.</summary>
    public void OnUnroutable(RoutedArrival sent)
    {
        if (_route is { IsQueue: true, Key: var queue })
        {
            string missing = TopologyNames.OfQueue(Connection.VirtualHost.Name, queue);
            Reject(sent.Arrival, new(AmqpFault.NotFound, $"no {missing}"));
        }
        else
        {
            Reply(sent.Arrival, new Released());
        }

        Forget(sent);
    }

    public void OnRefused(RoutedArrival sent, AmqpFault fault)
    {
        Reject(sent.Arrival, fault);
        Forget(sent);
    }

    public void Forget(RoutedArrival sent) => Finish(1, sent.Size);

    protected override async Task<object> OpenTargetAsync()
    {
        if (Request.Target is not Target target)
            throw new AmqpFault(AmqpFault.InvalidField, "A sender needs a target.");
        bool? wantsQueue = WantsQueue(target.Capabilities);
        string address = target.Address?.ToString() ?? "";
        if (target.Dynamic == true)
            _destination = await CreateTemporaryAsync(target.Capabilities);
        else if (address != "" && (_route = Connection.VirtualHost.Locate(address, wantsQueue)) is not null)
            await Connection.VirtualHost.CheckTargetAsync(_route);
        else if (address != "")
            _destination = await ResolveAsync(DestinationName.Parse(address, wantsQueue), AclOperation.Write);
        return new Target
        {
            Address = target.Dynamic == true ? _destination!.Name : address == "" ? null : target.Address,
            Dynamic = target.Dynamic,
            Capabilities = target.Capabilities,
        };
    }

    protected override void OnMessage(Arrival arrival, byte[] message)
    {
        try
        {
            Transaction? transaction =
                arrival.State is TransactionalState state ? Connection.Transactions.Find(state.TxnId) : null;
            bool isRelayed = _destination is null && _route is null;
            var record = new MessageRecord(message, Connection.Origin, isRelayed);
            RabbitAddress? route =
                isRelayed ? Connection.VirtualHost.Locate(record.Address!, record.IsForQueue) : _route;
            DestinationName? address = record.Address is { } to ? DestinationName.Parse(to, record.IsForQueue) : null;
            Publication publication = new(this, record.Record, record.Size, arrival.Id, !arrival.IsSettled, address);
            Caller.Charge(ClientQuota.ProducerByteRate, message.Length);
            if (transaction is null)
            {
                Connection.Host.Inbound.Add(record.Size);
                if (route is null)
                    Session.Publisher.Publish(publication);
                else
                    Session.Exchanges.Publish(new(this, arrival, route, record.Size), record);
                return;
            }

            if (route is not null)
                publication = ToQueue(route, publication, record);
            AmqpFault.ThrowIf(transaction.Work.Publish(Session.Publisher, publication));
            Reply(arrival, new TransactionalState { TxnId = transaction.Id, Outcome = Success });
        }
        catch (AmqpFault fault)
        {
            Reject(arrival, fault);
        }

        Complete(1);
    }

    // Messages that arrived before a detach are still written: a client need not wait for presettled ones.
    protected override async Task ServeAsync()
    {
        // A client that opens a link for each message must wait too.
        await Connection.Client.ThrottleAsync(Caller, ClientQuota.ProducerByteRate, Stopping);
        Complete(0);
        while (End is null)
            await Changed.WaitAsync();
    }

    /// <summary>Directs a transaction's message to a queue of the virtual host, which the commit resolves.</summary>
    private Publication ToQueue(RabbitAddress route, Publication publication, MessageRecord record)
    {
        if (!route.IsQueue || record.HasExtraKeys)
        {
            throw new AmqpFault(
                AmqpFault.NotImplemented,
                "A transaction cannot send to an exchange or use x-cc. Send to each queue instead.");
        }

        OutgoingRecord routed = new RoutedMessage(record, route, Connection.VirtualHost.IsDefault).Record;
        int size = record.Size + routed.Headers!.Sum(each => each.Value?.Length ?? 0);
        return publication with { Address = new(route.Key, true) { IsInHost = true }, Record = routed, Size = size };
    }

    private async Task<Routed<Destination>> FindInHostAsync(string name)
    {
        try
        {
            Destination queue = await Connection.VirtualHost.FindForWritingAsync(name);
            return queue.Kind.IsInMemory
                ? new RouteError(ErrorCode.InvalidRequest, $"It cannot send to the transient queue '{name}'.")
                : new Routed<Destination>(queue, null);
        }
        catch (ReplyException refusal)
        {
            return new RouteError(refusal.KafkaCode, refusal.Message);
        }
    }

    private void Finish(int count, long bytes)
    {
        Connection.Host.Inbound.Add(-bytes);
        Connection.Host.Stream.Progress.Set();
        Complete(count);
    }

    private void Report(List<Publication> batch, ProduceResult[] results)
    {
        for (int first = 0, end = 1; first < batch.Count; first = end++)
        {
            Arrival arrival = new((uint)batch[first].Tag, !batch[first].NeedsConfirmation, null);
            if (results[first].Error is { } error)
            {
                // As in RabbitMQ, an anonymous link releases a message for a missing queue.
                var fault = AmqpFault.Of(error);
                bool isUnroutable = fault.Condition == AmqpFault.NotFound && batch[first].Address is { IsPath: true };
                if (isUnroutable && !arrival.IsSettled)
                    Reply(arrival, new Released());
                else
                    Reject(arrival, fault);
                continue;
            }

            while (end < batch.Count && results[end].Error is null && batch[end].Tag == batch[end - 1].Tag + 1
                && batch[end].NeedsConfirmation == batch[first].NeedsConfirmation)
            {
                end++;
            }

            Interlocked.Add(ref Services.Counts.Accepted, end - first);
            if (!arrival.IsSettled)
                Session.Settle(asReceiver: true, arrival.Id, (uint)batch[end - 1].Tag, Success);
        }
    }
}
