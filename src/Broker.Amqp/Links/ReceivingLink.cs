using Broker.Amqp.Connections;
using Broker.Amqp.Wire;
using Broker.Server.Queues.Messaging;
using Broker.Storage;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;

namespace Broker.Amqp.Links;

/// <summary>The first frame's fields of a delivery from the client.</summary>
internal readonly record struct Arrival(uint Id, bool IsSettled, DeliveryState? State);

/// <summary>A link on which the client sends: it grants credit, and assembles messages from their frames.</summary>
/// <param name="window">The most messages without an outcome.</param>
internal abstract class ReceivingLink(Session session, Attach request, int window, int maxMessageBytes)
    : Link(session, request)
{
    private readonly WireBuffer _partial = new();
    private readonly Lease _partialMemory = session.Connection.Host.State.NewPart();
    private Arrival? _current;

    /// <summary>Why the current delivery will be rejected. Its remaining frames are discarded.</summary>
    private AmqpFault? _refusal;
    private uint _deliveryCount = request.InitialDeliveryCount ?? 0;
    private long _credit;
    private int _inFlight;

    /// <summary>The state of the delivery whose last frame has not arrived.</summary>
    public DeliveryState? PartialState => _current?.State;

    public override void OnFlow(Flow flow)
    {
        if (flow.Echo == true && IsAttached)
            SendFlow();
    }

    public override void OnTransfer(Transfer transfer, ArraySegment<byte> payload)
    {
        try
        {
            Assemble(transfer, payload);
        }
        catch (AmqpFault fault)
        {
            Connection.Transactions.Fail(transfer.State ?? PartialState, fault);
            Fail(fault);
        }
    }

    /// <summary>The subclass calls <see cref="Complete"/> for each message, at once or later.</summary>
    protected abstract void OnMessage(Arrival arrival, byte[] message);

    protected override async Task OpenAsync(Attach response)
    {
        response.Target = await OpenTargetAsync();
        response.MaxMessageSize = (ulong)maxMessageBytes;
    }

    protected abstract Task<object> OpenTargetAsync();

    /// <summary>Counts messages that have their outcome, and renews the credit.</summary>
    protected void Complete(int count)
    {
        _inFlight -= count;
        if (End is not null)
        {
            Changed.Set();
        }
        else if (_credit + _inFlight <= window - (window / 4))
        {
            _credit = window - _inFlight;
            SendFlow();
        }
    }

    /// <summary>A client that settled the message itself can be notified only by a detach.</summary>
    protected void Reject(Arrival arrival, AmqpFault fault)
    {
        Interlocked.Increment(ref Services.Counts.Rejected);
        Outcome rejected = new Rejected { Error = fault.ToError() };
        if (Connection.Transactions.Of(arrival.State) is { } transaction)
        {
            // JMS clients do not wait for these outcomes before they commit.
            transaction.Work.Fail(fault.Message);
            Reply(arrival, new TransactionalState { TxnId = transaction.Id, Outcome = rejected });
        }
        else if (arrival.IsSettled)
        {
            Fail(fault);
        }
        else
        {
            Reply(arrival, rejected);
        }
    }

    protected void Reply(Arrival arrival, DeliveryState state)
    {
        if (!arrival.IsSettled)
            Session.Settle(asReceiver: true, arrival.Id, arrival.Id, state);
    }

    protected override async Task FinishAsync()
    {
        Connection.Transactions.Fail(PartialState, Transactions.LostWork);
        DropPartial();
        while (_inFlight > 0)
            await Changed.WaitAsync();
    }

    private void Assemble(Transfer transfer, ArraySegment<byte> payload)
    {
        Arrival arrival = _current ?? Begin(transfer);
        arrival = new(arrival.Id, arrival.IsSettled || transfer.Settled == true, transfer.State ?? arrival.State);
        bool isLast = transfer is not { More: true, Aborted: not true };
        AmqpFault? refusal = _refusal ?? Admit(payload.Count, isLast);
        if (!isLast)
        {
            if (refusal is null)
                _partial.Raw(payload);
            else
                DropPartial();
            (_current, _refusal) = (arrival, refusal);
            return;
        }

        _inFlight++;
        if (transfer.Aborted == true || refusal is not null)
        {
            DropPartial();
            if (transfer.Aborted != true)
                Reject(arrival, refusal!);
            Complete(1);
            return;
        }

        byte[] message = HeapGuard.Allocate(_partial.Length + payload.Count);
        _partial.Written.AsSpan().CopyTo(message);
        payload.AsSpan().CopyTo(message.AsSpan(_partial.Length));
        DropPartial();
        OnMessage(arrival, message);
    }

    private AmqpFault? Admit(int bytes, bool isLast) => _partial.Length + bytes > maxMessageBytes
        ? new(
            AmqpFault.MessageSizeExceeded,
            $"A message on this link has at most {maxMessageBytes} bytes; see amqp.max.message.bytes.")
        : isLast || _partialMemory.TryTake(bytes) ? null : AmqpFault.OutOfMemory();

    private Arrival Begin(Transfer transfer)
    {
        if (--_credit < 0)
            throw new AmqpFault(AmqpFault.TransferLimitExceeded, "The client sent a message without link credit.");
        if (transfer.MessageFormat > 0 || transfer.Resume == true)
            throw new AmqpFault(AmqpFault.NotImplemented, "Other message formats and link recovery are not supported.");
        _deliveryCount++;
        return new(transfer.DeliveryId ?? throw AmqpFault.Malformed("A delivery has no id."), false, null);
    }

    private void DropPartial()
    {
        (_current, _refusal) = (null, null);
        _partial.Release();
        _partialMemory.Set(0);
    }

    private void SendFlow() =>
        Session.SendFlow(new Flow { Handle = Handle, DeliveryCount = _deliveryCount, LinkCredit = (uint)_credit });
}
