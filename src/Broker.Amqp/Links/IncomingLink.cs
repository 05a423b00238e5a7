using Broker.Amqp.Connections;
using Broker.Amqp.Messages;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;

namespace Broker.Amqp.Links;

/// <summary>Passes a client's messages to the session's publisher, and accepts each once it is committed.</summary>
internal sealed class IncomingLink(Session session, Attach request)
    : ReceivingLink(session, request, Window, session.Connection.Services.MaxMessageBytes), IPublishSink
{
    public const int Window = 2000;

    private static readonly Accepted Success = new();

    /// <summary>Null if the link shares the partition of its session.</summary>
    private readonly Publisher? _publisher =
        session.Connection.Services.Legacy.HasPartitionPerLink ? new(session.Connection.Client) : null;

    /// <summary>Null on an anonymous link, where each message names its destination.</summary>
    private Destination? _destination;

    Task<Routed<Destination>> IPublishSink.ResolveAsync(DestinationName? address) => address is { } named
        ? FindAsync(named, AclOperation.Write)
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
            Connection.Inbound.Add(-batch.Sum(each => (long)each.Size));
            Connection.Stream.Progress.Set();
            Complete(batch.Count);
        }
    }

    protected override async Task<object> OpenTargetAsync()
    {
        if (Request.Target is not Target target)
            throw new AmqpFault(AmqpFault.InvalidField, "A sender needs a target.");
        bool? wantsQueue = WantsQueue(target.Capabilities);
        if (target.Dynamic == true)
            _destination = await CreateTemporaryAsync(target.Capabilities);
        else if (target.Address?.ToString() is { Length: > 0 } address)
            _destination = await ResolveAsync(DestinationName.Parse(address, wantsQueue), AclOperation.Write);
        return new Target
        {
            Address = _destination is null ? null : target.Dynamic == true ? _destination.Name : target.Address,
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
            var record = new MessageRecord(
                message, Connection.Origin, isRelayed: _destination is null, Services.Legacy.IgnoresSchedules);
            DestinationName? address = record.Address is { } to ? DestinationName.Parse(to, record.IsForQueue) : null;
            Publication publication = new(this, record.Record, record.Size, arrival.Id, !arrival.IsSettled, address);
            Caller.Charge(ClientQuota.ProducerByteRate, message.Length);
            if (transaction is null)
            {
                Connection.Inbound.Add(record.Size);
                (_publisher ?? Session.Publisher).Publish(publication);
                return;
            }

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

    protected override async Task FinishAsync()
    {
        await base.FinishAsync();
        _publisher?.Release();
    }

    private void Report(List<Publication> batch, ProduceResult[] results)
    {
        for (int first = 0, end = 1; first < batch.Count; first = end++)
        {
            Arrival arrival = new((uint)batch[first].Tag, !batch[first].NeedsConfirmation, null);
            if (results[first].Error is { } error)
            {
                Reject(arrival, AmqpFault.Of(error));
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
