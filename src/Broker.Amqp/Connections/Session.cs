using Broker.Amqp.Links;
using Broker.Amqp.Wire;
using Broker.Server.Queues.Messaging;
using Microsoft.Azure.Amqp.Framing;
using Microsoft.Azure.Amqp.Transaction;

namespace Broker.Amqp.Connections;

/// <summary>A session: its links by handle, the client's window, and the deliveries that await an outcome.</summary>
internal sealed class Session
{
    /// <summary>Link credit and TCP limit what a client sends, so the window never closes.</summary>
    private const uint Window = int.MaxValue;

    private const int MaxAttachBytes = 24 << 10;

    /// <summary>By the client's handle. Null once the broker has detached, until the client does.</summary>
    private readonly Dictionary<uint, Link?> _links = [];
    private readonly HashSet<uint> _handles = [];
    private readonly Dictionary<uint, (OutgoingLink Link, Delivery Delivery)> _unsettled = [];
    private uint _nextIncoming;
    private uint _nextOutgoing;
    private uint _nextDelivery;
    private long _remoteWindow;

    public Session(Connection connection, ushort channel, ushort remoteChannel, Begin begin)
    {
        (Connection, Channel, Publisher) = (connection, channel, new Publisher(connection.Client));
        Exchanges = new(connection);
        (_nextIncoming, _remoteWindow) = (begin.NextOutgoingId ?? 0, begin.IncomingWindow ?? 0);
        Send(new Begin
        {
            RemoteChannel = remoteChannel,
            NextOutgoingId = 0,
            IncomingWindow = Window,
            OutgoingWindow = Window,
            HandleMax = Connection.MaxLinks - 1,
        });
    }

    public Connection Connection { get; }

    public ushort Channel { get; }

    public Publisher Publisher { get; }

    public ExchangePublisher Exchanges { get; }

    /// <summary>Whether it has attached a coordinator, as a transacted JMS session does at its start.</summary>
    public bool IsTransacted { get; private set; }

    public bool HasWindow => _remoteWindow > 0;

    /// <summary>What remains of a window or credit, if the client granted it before it saw the latest uses.</summary>
    public static long Remaining(uint granted, uint used, uint seen) =>
        Math.Max(0, granted - (long)Math.Max(0, (int)(used - seen)));

    public void Dispatch(in InboundFrame frame)
    {
        switch (frame.Command)
        {
            case Transfer transfer:
                _nextIncoming++;
                if (Find(transfer.Handle) is { } receiving)
                    receiving.OnTransfer(transfer, frame.Payload);
                else
                    Connection.Transactions.Fail(transfer.State, Transactions.LostWork);
                break;
            case Disposition disposition:
                Apply(disposition);
                break;
            case Flow flow:
                _remoteWindow = Remaining(flow.IncomingWindow ?? 0, _nextOutgoing, flow.NextIncomingId ?? 0);
                Connection.Host.Stream.Progress.Set();
                if (flow.Handle is not null)
                    Find(flow.Handle)?.OnFlow(flow);
                else if (flow.Echo == true)
                    SendFlow(new Flow());
                break;
            case Attach attach:
                AttachLink(attach);
                break;
            case Detach detach:
                Find(detach.Handle)?.Stop(ConsumerEnd.Cancelled, closes: detach.Closed == true);
                _links.Remove(detach.Handle!.Value);
                break;
            default:
                throw new AmqpFault(AmqpFault.IllegalState, $"Unexpected {frame.Command!.DescriptorName}.");
        }
    }

    public async Task EndAsync()
    {
        await Link.StopAllAsync(Connection.Links.FindAll(link => link.Session == this), ConsumerEnd.Cancelled);
        Send(new End());
        Connection.Forget(this);
    }

    public void Send(Performative command) => Connection.Send(Channel, command);

    public void SendFlow(Flow flow)
    {
        (flow.NextIncomingId, flow.IncomingWindow) = (_nextIncoming, Window);
        (flow.NextOutgoingId, flow.OutgoingWindow) = (_nextOutgoing, Window);
        Send(flow);
    }

    /// <param name="asReceiver">Whether the deliveries came from the client.</param>
    public void Settle(bool asReceiver, uint first, uint last, DeliveryState state) =>
        Send(new Disposition { Role = asReceiver, First = first, Last = last, Settled = true, State = state });

    /// <summary>Numbers a delivery whose first frame is sent next. One that is not settled awaits an outcome.</summary>
    public void Number(OutgoingLink link, Delivery delivery)
    {
        delivery.Tag = _nextDelivery++;
        if (delivery.NeedsConfirmation)
            _unsettled[(uint)delivery.Tag] = (link, delivery);
    }

    public void Forget(Delivery delivery)
    {
        // One that the link refused has no number.
        if (_unsettled.GetValueOrDefault((uint)delivery.Tag).Delivery == delivery)
            _unsettled.Remove((uint)delivery.Tag);
    }

    /// <summary>Sends as much of a message as fits one frame, and returns that length.</summary>
    public int SendTransfer(uint handle, uint id, bool isSettled, ReadOnlySpan<byte> rest)
    {
        int length = Math.Min(rest.Length, Connection.MaxFrameBytes - Frames.TransferOverhead);
        Frames.WriteTransfer(
            Connection.Host.Stream.Output, Channel, handle, id, isSettled, length < rest.Length, rest[..length]);
        Connection.Host.Stream.Flush();
        (_nextOutgoing, _remoteWindow) = (_nextOutgoing + 1, _remoteWindow - 1);
        return length;
    }

    public void Forget(Link link)
    {
        _handles.Remove(link.Handle);
        if (_links.GetValueOrDefault(link.RemoteHandle) == link)
            _links[link.RemoteHandle] = null;
    }

    /// <returns>Null if the link is ending, and its frames are to be ignored.</returns>
    private Link? Find(uint? handle) => handle is { } known && _links.TryGetValue(known, out Link? link)
        ? link is { End: null } ? link : null
        : throw new AmqpFault("amqp:session:unattached-handle", $"Handle {handle} has no link.");

    private void AttachLink(Attach attach)
    {
        uint remoteHandle = attach.Handle!.Value, handle = 0;
        int bytes = Connection.Host.Stream.FrameBytes;
        if (remoteHandle >= Connection.MaxLinks || _links.ContainsKey(remoteHandle))
            throw new AmqpFault("amqp:session:handle-in-use", $"Handle {remoteHandle} is in use or above handle-max.");
        if (bytes > MaxAttachBytes)
            throw new AmqpFault(AmqpFault.ResourceLimitExceeded, $"An attach has at most {MaxAttachBytes} bytes.");

        while (!_handles.Add(handle))
            handle++;
        Link link = attach.Role == true ? new OutgoingLink(this, attach)
            : attach.Target is Coordinator ? new CoordinatorLink(this, attach)
            : new IncomingLink(this, attach);
        IsTransacted |= link is CoordinatorLink;
        _links[remoteHandle] = link;
        link.Start(handle, bytes);
    }

    private void Apply(Disposition disposition)
    {
        // The broker settles what it receives first, so a sender's disposition changes nothing.
        if (disposition is not { Role: true, First: { } first })
            return;

        uint distance = (disposition.Last ?? first) - first;

        // A link that the broker has detached has returned its deliveries.
        if (disposition.State is TransactionalState && (distance >= _unsettled.Count
            || !Enumerable.Range(0, (int)distance + 1).All(i => _unsettled.ContainsKey(first + (uint)i))))
        {
            Connection.Transactions.Fail(disposition.State, Transactions.LostWork);
        }

        if (distance > _unsettled.Count)
        {
            foreach (var (_, (link, delivery)) in _unsettled.Where(each => each.Key - first <= distance).ToArray())
                link.OnDisposition(delivery, disposition);
            return;
        }

        for (uint i = 0; i <= distance; i++)
        {
            if (_unsettled.TryGetValue(first + i, out var sent))
                sent.Link.OnDisposition(sent.Delivery, disposition);
        }
    }
}
