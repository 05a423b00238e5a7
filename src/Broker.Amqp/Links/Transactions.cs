using Broker.Server.Queues.Messaging;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;

namespace Broker.Amqp.Links;

internal sealed class Transaction(CoordinatorLink coordinator, byte[] id)
{
    public CoordinatorLink Coordinator => coordinator;

    public byte[] Id => id;

    public LocalTransaction Work { get; } = new(coordinator.Connection.Client, coordinator.Caller);
}

/// <summary>The open transactions of a connection, which all of its sessions can use.</summary>
internal sealed class Transactions
{
    public const int MaxOpen = 256;

    private readonly Dictionary<long, Transaction> _open = [];
    private long _lastId;

    public static AmqpFault LostWork =>
        new(AmqpFault.IllegalState, "One of its messages was incomplete, or belonged to a link that had ended.");

    /// <exception cref="AmqpFault">Too many are open.</exception>
    public Transaction Declare(CoordinatorLink coordinator) => _open.Count < MaxOpen
        ? _open[++_lastId] = new Transaction(coordinator, BitConverter.GetBytes(_lastId))
        : throw new AmqpFault(AmqpFault.ResourceLimitExceeded, $"A connection has at most {MaxOpen} transactions.");

    /// <exception cref="AmqpFault">It is not open.</exception>
    public Transaction Find(ReadOnlySpan<byte> id) => TryFind(id)
        ?? throw new AmqpFault(AmqpFault.UnknownTransaction, "The transaction is not open on this connection.");

    /// <exception cref="AmqpFault">It is not open.</exception>
    public Transaction Remove(ReadOnlySpan<byte> id)
    {
        Transaction transaction = Find(id);
        _open.Remove(BitConverter.ToInt64(id));
        return transaction;
    }

    /// <summary>Keeps the transaction that a state names, if any, from committing without that delivery.</summary>
    public void Fail(DeliveryState? state, AmqpFault fault)
    {
        if (Of(state) is { } transaction)
            transaction.Work.Fail(fault.Message);
    }

    public Transaction? Of(DeliveryState? state) => state is TransactionalState work ? TryFind(work.TxnId) : null;

    public void RollBackAll(CoordinatorLink coordinator)
    {
        foreach (Transaction transaction in _open.Values.Where(each => each.Coordinator == coordinator).ToArray())
            Remove(transaction.Id).Work.RollBack();
    }

    private Transaction? TryFind(ReadOnlySpan<byte> id) =>
        id.Length == sizeof(long) ? _open.GetValueOrDefault(BitConverter.ToInt64(id)) : null;
}
