using Broker.Amqp.Connections;
using Broker.Amqp.Messages;
using Broker.Amqp.Wire;
using Broker.Server.Queues.Messaging;
using Broker.Server.Routing;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;

namespace Broker.Amqp.Links;

/// <summary>Declares and discharges local transactions. Those that are open when it ends are rolled back.</summary>
internal sealed class CoordinatorLink(Session session, Attach request)
    : ReceivingLink(session, request, Window, MaxCommandBytes)
{
    private const int Window = 16;
    private const int MaxCommandBytes = 4096;

    /// <summary>Outcomes are sent in order, because a client may declare before its discharge has finished.</summary>
    private Task _previous = Task.CompletedTask;

    private static AmqpFault NoXa => new(
        AmqpFault.NotImplemented, "Distributed (XA) transactions are not supported. Use local transactions.");

    protected override Task<object> OpenTargetAsync()
    {
        var wanted = ((Coordinator)Request.Target).Capabilities;
        if (Has(wanted, "amqp:distributed-transactions") || Has(wanted, "amqp:promotable-transactions"))
            throw NoXa;
        return Task.FromResult<object>(new Coordinator
        {
            Capabilities = new(["amqp:local-transactions", "amqp:multi-txns-per-ssn", "amqp:multi-ssns-per-txn"]),
        });
    }

    protected override async Task ServeAsync()
    {
        Complete(0);
        while (End is null)
            await Changed.WaitAsync();
        Connection.Transactions.RollBackAll(this);
    }

    protected override void OnMessage(Arrival arrival, byte[] message) =>
        _previous = Connection.Host.GuardAsync(ExecuteAsync(arrival, message, _previous));

    private static AmqpDescribed? CommandOf(byte[] message)
    {
        Encoded body = Sections.Parse(message).Body;
        if (!body.IsDescribed)
            return null;
        TypeValidator.Measure(body.Bytes, isDecoded: true);
        return Frames.Decode(body.Bytes.ToArray());
    }

    private Transaction Take(Discharge discharge)
    {
        Transactions open = Connection.Transactions;
        Transaction transaction = open.Find(discharge.TxnId);
        if (Connection.Links.Exists(link => link is ReceivingLink each && open.Of(each.PartialState) == transaction))
            transaction.Work.Fail(Transactions.LostWork.Message);
        return open.Remove(discharge.TxnId);
    }

    private async Task ExecuteAsync(Arrival arrival, byte[] message, Task previous)
    {
        try
        {
            switch (CommandOf(message))
            {
                case Declare declare:
                    byte[] id = declare.GlobalId is null ? Connection.Transactions.Declare(this).Id : throw NoXa;
                    await previous;
                    Reply(arrival, new Declared { TxnId = id });
                    break;
                case Discharge discharge:
                    LocalTransaction transaction = Take(discharge).Work;
                    await previous;
                    if (discharge.Fail == true)
                        transaction.RollBack();
                    else if (await transaction.CommitAsync() is { } error)
                        throw FailureOf(error);
                    else
                        Interlocked.Add(ref Services.Counts.Accepted, transaction.SendCount);
                    Reply(arrival, new Accepted());
                    break;
                default:
                    throw AmqpFault.Malformed("A coordinator takes only declare and discharge.");
            }
        }
        catch (AmqpFault fault)
        {
            await previous;

            // Clients take a rejected commit for a rollback, so an unknown outcome ends the link instead.
            if (fault.Condition == AmqpFault.InternalError)
                Fail(fault);
            else
                Reject(arrival, fault);
        }
        finally
        {
            Complete(1);
        }

        static AmqpFault FailureOf(RouteError error) => error.MayHaveSucceeded
            ? new(AmqpFault.InternalError, $"The outcome of the transaction is unknown. {error.Message}")
            : new(AmqpFault.TransactionRollback, $"The transaction was rolled back. {error.Message}");
    }
}
