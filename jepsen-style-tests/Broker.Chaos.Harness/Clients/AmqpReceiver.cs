using System.Diagnostics;
using System.Globalization;
using Broker.Chaos.Clients;
using Broker.Chaos.Histories;
using Broker.Client;
using Broker.Model;
using Microsoft.Azure.Amqp;
using Microsoft.Azure.Amqp.Framing;

namespace Broker.Chaos.Harness.Clients;

/// <summary>Receives one job at a time, and has the broker confirm each outcome by settling it.</summary>
internal sealed class AmqpReceiver(SingleLink connection, string queue) : IQueueReceiver
{
    private ReceivingAmqpLink? _link;
    private long _lastJob = Stopwatch.GetTimestamp();
    private bool _hasFailed;

    // The checkers assume that a delivery is not in transit for longer than a request's timeout.
    public bool IsSpent => _hasFailed || Stopwatch.GetElapsedTime(_lastJob) > Jobs.RequestTimeout * 0.8;

    public bool CanRenew => false;

    public async Task<HeldJob?> ReceiveAsync(TimeSpan timeout)
    {
        _hasFailed = true;
        AmqpMessage? message = await SingleLink.CallAsync(async () =>
        {
            _link ??= await connection.OpenAsync(
                (session, settings) => new ReceivingAmqpLink(session, settings),
                new()
                {
                    Role = true,
                    Source = new Source { Address = queue },
                    Target = new Target(),
                    SettleType = SettleMode.SettleOnDispose,
                    TotalLinkCredit = 0,
                    AutoSendFlow = false,
                });
            return await _link.ReceiveMessageAsync(timeout);
        });
        _hasFailed = _link!.State != AmqpObjectState.Opened;
        if (message is null)
            return null;

        _lastJob = Stopwatch.GetTimestamp();
        return new HeldJob(
            new TopicPartition(queue, AmqpLibrary.PartitionOf(message)),
            long.Parse((string)message.ValueBody.Value, CultureInfo.InvariantCulture),
            type => SettleAsync(message, type));
    }

    public ValueTask DisposeAsync()
    {
        connection.Abort();
        return default;
    }

    private async Task<AckResult> SettleAsync(AmqpMessage message, AckType type)
    {
        Outcome wanted = type switch
        {
            AckType.Accept => new Accepted(),
            AckType.Reject => new Rejected(),
            _ => new Modified { DeliveryFailed = true },
        };
        _hasFailed = true;
        Outcome outcome = await SingleLink.CallAsync(
            () => _link!.DisposeMessageAsync(message.DeliveryTag, wanted, batchable: false, Jobs.RequestTimeout));
        _hasFailed = false;
        return outcome.DescriptorCode == wanted.DescriptorCode ? AckResult.Confirmed : AckResult.Unknown;
    }
}
