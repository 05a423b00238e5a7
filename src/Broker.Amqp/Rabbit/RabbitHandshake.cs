using System.Text;
using Broker.Amqp.Connections;
using Broker.Metadata.Fields;
using Broker.Server.Configuration;
using Broker.Server.Exchanges.Services;
using Broker.Server.Monitoring.Connections;
using Broker.Server.Network;

namespace Broker.Amqp.Rabbit;

/// <summary>Takes an AMQP 0-9-1 connection from its protocol header to connection.open, and keeps the terms.</summary>
internal sealed class RabbitHandshake(ConnectionHost host)
{
    private const int MaxLoginBytes = 64 << 10;

    /// <summary>RabbitMQ closes a connection after two to three silent intervals.</summary>
    private const int SilentIntervals = 3;

    private static readonly string[] Capabilities =
    [
        "publisher_confirms", "exchange_exchange_bindings", "basic.nack", "consumer_cancel_notify",
        "connection.blocked", "authentication_failure_close", "per_consumer_qos", "direct_reply_to",
    ];

    private static readonly FieldTable ServerProperties = FieldTable.Of(
        ("capabilities", FieldValue.Of(FieldTable.Of(Capabilities.Select(name => (name, FieldValue.Of(true)))))),
        ("cluster_name", FieldValue.Of("broker")),
        ("platform", FieldValue.Of(".NET")),
        ("product", FieldValue.Of("Broker")),
        ("version", FieldValue.Of(ProductVersion.Number)));

    public RabbitLogin Login { get; } = new(host);

    /// <summary>The method that was read last.</summary>
    public Method Step { get; private set; }

    /// <summary>The connection's name, which is its client id for quotas.</summary>
    public string ClientName { get; private set; } = "";

    public string? Software { get; private set; }

    public bool NotifiesCancel { get; private set; }

    public bool NotifiesBlocked { get; private set; }

    /// <summary>
    /// MassTransit may never complete a publish that is unconfirmed when its connection closes. Others, such as Celery,
    /// repeat a message after a close, but not after a negative confirm.
    /// </summary>
    public bool NeedsConfirmsBeforeClose { get; private set; }

    public ushort MaxChannel { get; private set; } = 2047;

    public int MaxFrameBytes { get; private set; } = RabbitFrames.MaxFrameBytes;

    /// <returns>The virtual host that the client opens.</returns>
    /// <exception cref="ReplyException">The client broke the protocol or did not authenticate.</exception>
    public async Task<string> RunAsync()
    {
        FieldTable server = host.Services.ReportedVersion is { } version
            ? ServerProperties.With("version", FieldValue.Of(version))
            : ServerProperties;
        new FrameWriter(host.Stream, 0, Method.ConnectionStart).Raw(0, 9).LongString(server.Encoded.Span)
            .LongString(Encoding.ASCII.GetBytes(string.Join(' ', Login.Mechanisms))).LongString("en_US"u8).Send();
        Login.RequireMechanism();
        await LogInAsync(await ReadAsync(Method.ConnectionStartOk));
        new FrameWriter(host.Stream, 0, Method.ConnectionTune).UInt16(MaxChannel).UInt32(MaxFrameBytes)
            .UInt16(ushort.CreateSaturating(Math.Ceiling(host.Services.IdleTimeout.TotalSeconds))).Send();
        Tune(await ReadAsync(Method.ConnectionTuneOk));
        return (await ReadAsync(Method.ConnectionOpen)).Fields.ShortString();
    }

    private Task LogInAsync(RabbitFrame startOk)
    {
        FieldReader fields = startOk.Fields;
        FieldTable client = fields.Table(), capabilities = client["capabilities"].AsTable ?? default;
        ClientName = string.Concat($"{client["connection_name"].AsText}".Take(Connection.MaxNameLength));
        Software = ConnectionSummary.SoftwareOf(client["product"].AsText, client["version"].AsText);
        NotifiesCancel = capabilities["consumer_cancel_notify"].AsBool == true;
        NotifiesBlocked = capabilities["connection.blocked"].AsBool == true;
        NeedsConfirmsBeforeClose = client["client_api"].AsText == "MassTransit";
        return Login.LogInAsync(fields.ShortString(), fields.LongString().ToArray());
    }

    private void Tune(RabbitFrame tuneOk)
    {
        FieldReader fields = tuneOk.Fields;
        (ushort channels, uint frameBytes, int seconds) = (fields.UInt16(), fields.UInt32(), fields.UInt16());
        if (frameBytes is (> 0 and < RabbitFrames.MinFrameBytes) or > RabbitFrames.MaxFrameBytes)
        {
            throw new ReplyException(
                ReplyCode.NotAllowed,
                $"negotiated frame_max = {frameBytes} is not between {RabbitFrames.MinFrameBytes} and {MaxFrameBytes}");
        }

        MaxChannel = channels == 0 ? MaxChannel : Math.Min(channels, MaxChannel);
        MaxFrameBytes = frameBytes == 0 ? MaxFrameBytes : (int)frameBytes;
        host.IdleTimeout = TimeSpan.FromSeconds(seconds * SilentIntervals);
        host.SendHeartbeats(TimeSpan.FromSeconds(seconds / 4.0));
    }

    private async Task<RabbitFrame> ReadAsync(Method expected)
    {
        int maxBytes = host.Services.Security?.Protocol.MaxHandshakeBytes ?? MaxLoginBytes;
        while (!host.IsClosing)
        {
            if (!host.Stream.TryRead(maxBytes, out RabbitFrame frame))
            {
                await Task.Yield();
                await host.Stream.ReceiveAsync();
            }
            else if (frame.Kind != FrameKind.Heartbeat)
            {
                return (Step = frame.Method) == expected && frame.Channel == 0
                    ? frame
                    : throw new ReplyException(ReplyCode.CommandInvalid, $"expected {expected} on channel 0");
            }
        }

        throw new ClientLostException("the connection closed during the handshake");
    }
}
