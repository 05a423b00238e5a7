using System.Security.Cryptography;
using System.Text;
using Broker.Amqp.Links;
using Broker.Amqp.Wire;
using Broker.Server.Configuration;
using Broker.Server.Exchanges.Services;
using Broker.Server.Monitoring.Connections;
using Broker.Server.Network;
using Broker.Server.Queues.Messaging;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Amqp.Connections;

/// <summary>An AMQP 1.0 connection and its sessions.</summary>
internal sealed class Connection(ConnectionHost host) : IProtocolConnection
{
    public const int MaxSessions = 256;
    public const int MaxLinks = 1024;
    public const int MaxNameLength = 255;

    private const int SessionCost = 1024;
    private const int MinHeartbeatMs = 100;

    private readonly Dictionary<ushort, Session> _byRemoteChannel = [];
    private readonly Dictionary<ushort, Session> _byChannel = [];
    private TimeSpan _heartbeat;
    private bool _hasHeader;

    public ConnectionHost Host => host;

    public bool IsOpen { get; private set; }

    public string ContainerId { get; private set; } = "";

    public string ClientName => ContainerId;

    public string? Software { get; private set; }

    /// <summary>Null until the client's open frame has arrived.</summary>
    public VirtualHost VirtualHost { get; private set; } = null!;

    public int OwnedQueues { get; set; }

    public bool IsQpidJms { get; private set; }

    /// <summary>Identifies the container in the messages that it sends.</summary>
    public long Origin { get; private set; }

    /// <summary>The largest frame that the client takes.</summary>
    public int MaxFrameBytes { get; private set; } = Frames.MinFrameBytes;

    /// <summary>The links that have not finished, including those that are detaching.</summary>
    public List<Link> Links { get; } = [];

    public Transactions Transactions { get; } = new();

    /// <summary>Available once the connection is open.</summary>
    public ClientContext Client => field ??= host.CreateClient(ContainerId, "amqp");

    public void Send(ushort channel, Performative command)
    {
        if (Frames.HeaderBytes + command.EncodeSize <= MaxFrameBytes)
            host.Stream.Write(channel, command);
        else
            host.Fail(new AmqpFault(AmqpFault.FrameSizeTooSmall, "A response exceeds the client's max-frame-size."));
    }

    public void Forget(Session session)
    {
        if (!_byChannel.Remove(session.Channel))
            return;
        session.Publisher.Release();
        session.Exchanges.Close();
        host.Memory.Add(-SessionCost);
    }

    public async Task HandshakeAsync(byte[] header)
    {
        await new Handshake(host).RunAsync(header);
        _hasHeader = true;
        Accept(await ReadOpenAsync());
        try
        {
            // The frames that a client sends without waiting for the response stay unread until then.
            if (!VirtualHost.IsDefault)
                await VirtualHost.OpenAsync();
        }
        catch (ReplyException refusal)
        {
            throw AmqpFault.Of(refusal);
        }
    }

    public void Dispatch()
    {
        if (!IsOpen && !host.IsClosing)
        {
            host.SendHeartbeats(_heartbeat);
            SendOpen(isRefused: false);
        }

        while (!host.IsClosing && host.Stream.TryRead(out InboundFrame frame))
            Dispatch(frame);
    }

    public void SendHeartbeat() => host.Stream.Write(0, null);

    public async Task StopAsync(ConsumerEnd end)
    {
        await Link.StopAllAsync([.. Links], end);
        _byChannel.Values.ToList().ForEach(Forget);
    }

    public void WriteClose(AmqpFault? fault)
    {
        if (!_hasHeader)
            return;
        if (!IsOpen)
            SendOpen(isRefused: true);
        Send(0, new Close { Error = fault?.ToError() });
    }

    private static AmqpFault Unexpected(AmqpDescribed command) =>
        new(AmqpFault.IllegalState, $"Unexpected {command.DescriptorName}.");

    private async Task<Open> ReadOpenAsync()
    {
        while (!host.IsClosing)
        {
            if (!host.Stream.TryRead(out InboundFrame frame))
            {
                await Task.Yield();
                await host.Stream.ReceiveAsync();
            }
            else if (frame.Command is { } command)
            {
                return command is Open open && !frame.IsSasl ? open : throw Unexpected(command);
            }
        }

        throw new ClientLostException("the connection closed during the handshake");
    }

    private void Dispatch(in InboundFrame frame)
    {
        switch (frame.Command)
        {
            case null:
                break;
            case var other when frame.IsSasl:
                throw Unexpected(other);
            case Close close:
                host.BeginClose(close.Error is null ? ConsumerEnd.Cancelled : ConsumerEnd.Lost);
                break;
            case Begin begin:
                BeginSession(frame.Channel, begin);
                break;
            case End when _byRemoteChannel.Remove(frame.Channel, out Session? ended):
                _ = host.GuardAsync(ended.EndAsync());
                break;
            default:
                Session session = _byRemoteChannel.GetValueOrDefault(frame.Channel)
                    ?? throw new AmqpFault(AmqpFault.IllegalState, $"Channel {frame.Channel} has no session.");
                session.Dispatch(frame);
                break;
        }
    }

    private void Accept(Open open)
    {
        if (open.ContainerId.Length > MaxNameLength || open.MaxFrameSize < Frames.MinFrameBytes
            || open.IdleTimeOut is > 0 and < MinHeartbeatMs)
        {
            throw new AmqpFault(
                AmqpFault.InvalidField,
                $"The container-id has at most {MaxNameLength} characters, max-frame-size is at least "
                + $"{Frames.MinFrameBytes}, and idle-time-out at least {MinHeartbeatMs}.");
        }

        (ContainerId, VirtualHost) = (open.ContainerId, new(this, open.HostName));
        Software = ConnectionSummary.SoftwareOf(
            open.Properties?["product"] as string, open.Properties?["version"] as string);
        IsQpidJms = open.Properties?["product"] is "QpidJMS";
        Origin = BitConverter.ToInt64(SHA256.HashData(Encoding.UTF8.GetBytes(ContainerId)));
        MaxFrameBytes = (int)Math.Min(open.MaxFrameSize ?? uint.MaxValue, Frames.MaxFrameBytes);
        _heartbeat = TimeSpan.FromMilliseconds((open.IdleTimeOut ?? 0) / 4);
    }

    private void SendOpen(bool isRefused)
    {
        var open = new Open
        {
            ContainerId = "broker",
            MaxFrameSize = Frames.MaxFrameBytes,
            ChannelMax = MaxSessions - 1,

            // The specification advises announcing half of the real timeout.
            IdleTimeOut = (uint)(host.Services.IdleTimeout.TotalMilliseconds / 2),
            OfferedCapabilities = new(["ANONYMOUS-RELAY", "DELAYED_DELIVERY", "SHARED-SUBS"]),
            Properties = new() { { "product", "Broker" }, { "version", ProductVersion.Number } },
        };
        if (isRefused)
            open.Properties.Add("amqp:connection-establishment-failed", true);
        IsOpen = true;
        Send(0, open);
    }

    private void BeginSession(ushort remoteChannel, Begin begin)
    {
        if (remoteChannel >= MaxSessions || _byChannel.Count == MaxSessions)
            throw new AmqpFault(AmqpFault.ResourceLimitExceeded, $"A connection has at most {MaxSessions} sessions.");
        if (begin.RemoteChannel is not null || _byRemoteChannel.ContainsKey(remoteChannel))
            throw new AmqpFault(AmqpFault.IllegalState, $"A session cannot begin on channel {remoteChannel}.");

        ushort channel = 0;
        while (_byChannel.ContainsKey(channel))
            channel++;
        _byChannel[channel] = _byRemoteChannel[remoteChannel] = new Session(this, channel, remoteChannel, begin);
        host.Memory.Add(SessionCost);
    }
}
