using Broker.Chaos.Network;

namespace Broker.Chaos.Programs.Traffic;

/// <summary>A connection of the program in either version of AMQP, after its protocol header.</summary>
internal sealed class AmqpConnection(
    ProxiedConnection connection, int instance, ProgramTraffic traffic, IAmqpVersion version)
    : ProgramConnection(connection, instance, traffic)
{
    /// <summary>The size of a protocol header, and of the smallest frame.</summary>
    private const int HeaderBytes = 8;
    private const int MaxFrameBytes = 1 << 20;

    /// <summary>
    /// A rejected write without confirmation is lost, as in a broker crash. Its connection closes this much later, so
    /// the acknowledgements that follow the write still arrive.
    /// </summary>
    private static readonly TimeSpan CloseDelay = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();

    /// <summary>Forwards the program's protocol header, which selects the version.</summary>
    public static async Task<AmqpConnection> OpenAsync(
        ProxiedConnection connection, int instance, ProgramTraffic traffic, CancellationToken token)
    {
        byte[] header = new byte[HeaderBytes];
        await connection.Client.ReadExactlyAsync(header, token);
        await connection.Server.WriteAsync(header, token);
        return new(connection, instance, traffic, header is [.., 1, 0, 0]
            ? new AmqpSessions(instance, traffic.Trail)
            : new RabbitChannels(instance, traffic.Trail));
    }

    protected override async Task ReadProgramAsync(CancellationToken token)
    {
        using var closing = CancellationTokenSource.CreateLinkedTokenSource(token);
        bool isClosing = false;
        while (true)
        {
            AmqpMessage message = await ReadAsync(Connection.Client, version.FromProgram, closing.Token);
            Traffic.NoteRequest();
            if (message.Exchange is not null)
                await Traffic.PassAsync(message.Exchange, token);
            (byte[] toBroker, byte[] toProgram) = (message.Bytes, []);
            if (message.Exchange is { IsRejected: true })
            {
                // A write in a transaction has no rejection. Closing the connection rolls the transaction back.
                if (message.Reject is null)
                    return;
                lock (_gate)
                    (toBroker, toProgram) = message.Reject();
                if (toProgram is [] && !isClosing)
                {
                    isClosing = true;
                    closing.CancelAfter(CloseDelay);
                }
            }

            await Connection.Server.WriteAsync(toBroker, token);
            if (toProgram.Length > 0)
                await SendToProgramAsync(null, toProgram, token);
            if (message.Exchange is { } sent && sent.Moment.HasFlag(Moment.OneWayCommit))
                await Traffic.PassAsync(new(Instance, sent.Name, Moment.CommitStored), token);
        }
    }

    protected override async Task ReadBrokerAsync(CancellationToken token)
    {
        while (true)
        {
            AmqpMessage message = await ReadAsync(Connection.Server, version.FromBroker, token);
            await SendToProgramAsync(message.Exchange, message.Bytes, token);
        }
    }

    private async Task<AmqpMessage> ReadAsync(Stream stream, Func<byte[], AmqpMessage?> parse, CancellationToken token)
    {
        while (true)
        {
            byte[] frame = new byte[HeaderBytes];
            await stream.ReadExactlyAsync(frame, token);

            // This is a protocol header, or the broker will close the connection with an error.
            if (version.SizeOf(frame) is not (>= HeaderBytes and <= MaxFrameBytes and var size))
                return new(frame);
            Array.Resize(ref frame, (int)size);
            await stream.ReadExactlyAsync(frame.AsMemory(HeaderBytes), token);
            try
            {
                lock (_gate)
                {
                    if (parse(frame) is not { } message)
                        continue;
                    message.Exchange?.Library = version.Library;
                    return message;
                }
            }
            catch (Exception malformed) when (malformed is ArgumentOutOfRangeException or IndexOutOfRangeException)
            {
                // The broker reacts to a truncated field as it would without the proxy.
                return new(frame);
            }
        }
    }
}
