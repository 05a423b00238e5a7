using Broker.Amqp.Connections;
using Broker.Amqp.Messages;
using Broker.Model.Acls;
using Broker.Model.Quotas;
using Broker.Server.Routing;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;

namespace Broker.Amqp.Links;

/// <summary>Writes a client's messages to a queue or topic, in order, and accepts each once it is committed.</summary>
internal sealed class IncomingLink(Session session, Attach request)
    : ReceivingLink(session, request, Window, session.Connection.Services.MaxMessageBytes)
{
    public const int Window = 2000;

    private static readonly Accepted Success = new();

    /// <summary>Null on an anonymous link, where each message names its destination.</summary>
    private Destination? _destination;

    /// <exception cref="AmqpFault">The message's address is unusable.</exception>
    public ValueTask<Destination> DestinationOfAsync(MessageRecord message) => _destination is { } destination
        ? new(destination)
        : ResolveAsync(NodeAddress.Parse(message.Address!, message.IsForQueue), AclOperation.Write);

    public Task ThrottleAsync() => ThrottleAsync(ClientQuota.ProducerByteRate, Stopping);

    /// <param name="resolved">Completed, so that the write is submitted before this method returns.</param>
    public async Task WriteAsync(Task<Destination> resolved, List<PendingSend> batch)
    {
        try
        {
            Destination destination = await resolved;
            Report(batch, await Serial.Outside(
                () => Session.Writer.Caller.ProduceAsync(destination, batch.ConvertAll(each => each.Message.Record))));
        }
        catch (AmqpFault fault)
        {
            batch.ForEach(each => Reject(each.Arrival, fault));
        }
        finally
        {
            Connection.Inbound.Add(-batch.Sum(each => (long)each.Message.Size));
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
            _destination = await ResolveAsync(NodeAddress.Parse(address, wantsQueue), AclOperation.Write);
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
            var record = new MessageRecord(message, Connection.Origin, isRelayed: _destination is null);
            Caller.Charge(ClientQuota.ProducerByteRate, message.Length);
            if (transaction is null)
            {
                Connection.Inbound.Add(record.Size);
                Session.Writer.Add(new(this, arrival, record));
                return;
            }

            transaction.Add(this, record);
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
        await ThrottleAsync();
        Complete(0);
        while (End is null)
            await Changed.WaitAsync();
    }

    private void Report(List<PendingSend> batch, ProduceResult[] results)
    {
        for (int first = 0, end = 1; first < batch.Count; first = end++)
        {
            Arrival arrival = batch[first].Arrival;
            if (results[first].Error is { } error)
            {
                Reject(arrival, AmqpFault.Of(error));
                continue;
            }

            while (end < batch.Count && results[end].Error is null && batch[end].Arrival.IsSettled == arrival.IsSettled
                && batch[end].Arrival.Id == batch[end - 1].Arrival.Id + 1)
            {
                end++;
            }

            Interlocked.Add(ref Services.Counts.Accepted, end - first);
            if (!arrival.IsSettled)
                Session.Settle(asReceiver: true, arrival.Id, batch[end - 1].Arrival.Id, Success);
        }
    }
}
