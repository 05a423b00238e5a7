using System.Text;
using Broker.Amqp.Connections;
using Broker.Amqp.Messages;
using Broker.Replication;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Services;
using Broker.Server.Queues.Messaging;

namespace Broker.Amqp.Rabbit;

/// <summary>An AMQP 0-9-1 connection: the methods of channel 0, and the table of the other channels.</summary>
internal sealed class RabbitConnection(ConnectionHost host) : IProtocolConnection
{
    private readonly Dictionary<ushort, RabbitChannel> _channels = [];
    private (ReplyException Error, Method Cause)? _failure;
    private Task _renewal = Task.CompletedTask;
    private bool _isBlocked;
    private bool _isClosedByClient;

    /// <summary>False while writes may be unfinished. A broker in a minority does not wait for them.</summary>
    private bool _isStopped = true;

    public ConnectionHost Host => host;

    public RabbitHandshake Terms { get; } = new(host);

    public bool IsOpen { get; private set; }

    public string ClientName => Terms.ClientName;

    public string? Software => Terms.Software;

    public int OwnedQueues => Messages.Topology.CountExclusiveQueues();

    /// <summary>Whether the client has published without confirms or a transaction.</summary>
    public bool PublishesUnconfirmed { get; set; }

    /// <summary>Available once the connection is open.</summary>
    public MessageConnection Messages { get; private set; } = null!;

    public async Task HandshakeAsync(byte[] header)
    {
        try
        {
            string virtualHost = await Terms.RunAsync();
            ClientContext client = host.CreateClient(Terms.ClientName, "amqp-0-9-1");
            var topology = await Serial.Outside(() => host.Services.Topology.OpenAsync(client.Caller, virtualHost));
            if (host.IsClosing)
                return;
            Messages = new(host.Services.Flow, client, topology, OnFlowChanged);
            (Messages.UserName, Messages.Refine) = (Terms.Login.UserName, BasicTypes.Refine);
            Messages.MaxPropertyBytes = Terms.MaxFrameBytes - RabbitFrames.Overhead - IncomingContent.PropertiesAt;

            // Blocked publishers must not take the memory that consumers need to drain their queue.
            host.ChargeInputTo(host.Services.Flow.Unwritten);
            IsOpen = true;
            Write(Method.ConnectionOpenOk).ShortString("").Send();
        }
        catch (ReplyException) when (Terms.Step == Method.ConnectionClose)
        {
            _isClosedByClient = true;
            host.BeginClose(ConsumerEnd.Cancelled);
        }
        catch (ReplyException error)
        {
            Fail(error, Terms.Step);
        }
    }

    public void Dispatch()
    {
        RabbitFrame frame = default;
        try
        {
            while (!host.IsClosing && host.Stream.TryRead(Terms.MaxFrameBytes, out frame))
            {
                if (frame.Channel == 0)
                    Handle(frame);
                else
                    ChannelOf(frame.Channel).Receive(frame);
            }
        }
        catch (ReplyException error)
        {
            Fail(error, frame.Method);
        }
    }

    /// <summary>Reads a closing connection, and only counts the publishes that will need a negative confirm.</summary>
    public async Task SkipFramesAsync()
    {
        try
        {
            while (IsOpen && _failure is null && Terms.NeedsConfirmsBeforeClose)
            {
                while (host.Stream.TryRead(Terms.MaxFrameBytes, out RabbitFrame frame))
                    _channels.GetValueOrDefault(frame.Channel)?.Count(frame);
                await host.Stream.ReceiveAsync();
                await Task.Yield();
            }
        }
        catch (ReplyException)
        {
            // The connection already has a reason to close.
        }
    }

    public void SendHeartbeat() => new FrameWriter(host.Stream, 0, FrameKind.Heartbeat).Send();

    public async Task StopAsync(ConsumerEnd end)
    {
        if (!IsOpen)
            return;
        _isStopped = false;
        await Waiting.AllAsync(_channels.Values.ToList().ConvertAll(each => host.GuardAsync(each.StopAsync(end))));
        _isStopped = true;
        if (_isClosedByClient && !Messages.Window.IsEmpty)
            ReportUnstored();
        await Serial.Outside(Messages.Topology.CloseAsync);
    }

    public void WriteClose(AmqpFault? fault)
    {
        if (_failure is var (error, cause))
            Write(Method.ConnectionClose).Error(error, cause).Send();
        else if (fault is not null)
            WriteForcedClose(fault);
        else if (_isClosedByClient && _isStopped)
            Write(Method.ConnectionCloseOk).Send();
    }

    /// <summary>A client that is already closing gets the error instead of close-ok.</summary>
    public void Fail(ReplyException error, Method cause)
    {
        _failure ??= (error, cause);
        host.Fail(new AmqpFault(AmqpFault.NotAllowed, error.Message));
    }

    public void ReportUnstored() => Fail(
        new(ReplyCode.InternalError, "some published messages may not be stored; check 'broker cluster health'"),
        Method.BasicPublish);

    public void Forget(ushort channel) => _channels.Remove(channel);

    private static ReplyCode CodeOf(AmqpFault fault) => fault.Condition switch
    {
        AmqpFault.InternalError => ReplyCode.InternalError,
        AmqpFault.ResourceLimitExceeded => ReplyCode.ResourceError,
        _ => ReplyCode.ConnectionForced,
    };

    private FrameWriter Write(Method method) => new(host.Stream, 0, method);

    private void WriteForcedClose(AmqpFault fault)
    {
        if (Terms.NeedsConfirmsBeforeClose)
        {
            foreach (RabbitChannel channel in _channels.Values)
                channel.RefuseUnconfirmed();
        }

        Write(Method.ConnectionClose).Error(new(CodeOf(fault), fault.Message), Method.None).Send();
    }

    private RabbitChannel ChannelOf(ushort number) => _channels.TryGetValue(number, out RabbitChannel? channel)
        ? channel
        : _channels.Count < Terms.MaxChannel ? _channels[number] = new RabbitChannel(this, number)
        : throw new ReplyException(
            ReplyCode.NotAllowed, $"the open channels have reached the negotiated channel_max ({Terms.MaxChannel})");

    private void Handle(in RabbitFrame frame)
    {
        switch (frame.Method)
        {
            case Method.None when frame.Kind == FrameKind.Heartbeat:
                break;
            case Method.None:
                throw new ReplyException(ReplyCode.UnexpectedFrame, "content on channel 0");
            case Method.ConnectionClose:
                _isClosedByClient = true;
                host.BeginClose(ConsumerEnd.Cancelled);
                break;
            case Method.ConnectionCloseOk when host.IsDraining:
                host.BeginClose(ConsumerEnd.Interrupted);
                break;
            case Method.ConnectionUpdateSecret when _renewal.IsCompleted:
                _renewal = host.GuardAsync(RenewAsync(Encoding.UTF8.GetString(frame.Fields.LongString())));
                break;
            default:
                throw new ReplyException(ReplyCode.ChannelError, "unexpected method in connection state running");
        }
    }

    private async Task RenewAsync(string secret)
    {
        try
        {
            await Terms.Login.RenewAsync(secret);
            if (!host.IsClosing)
                Write(Method.ConnectionUpdateSecretOk).Send();
        }
        catch (ReplyException error)
        {
            Fail(error, Method.ConnectionUpdateSecret);
        }
    }

    private void OnFlowChanged()
    {
        host.Stream.Progress.Set();
        string? reason = Messages.Window.BlockedReason;
        if (!Terms.NotifiesBlocked || host.IsClosing || _isBlocked == (reason is not null))
            return;
        _isBlocked = !_isBlocked;
        if (reason is null)
            Write(Method.ConnectionUnblocked).Send();
        else
            Write(Method.ConnectionBlocked).ShortString(reason).Send();
    }
}
