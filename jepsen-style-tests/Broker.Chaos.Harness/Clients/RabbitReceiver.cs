using System.Diagnostics;
using System.Threading.Channels;
using Broker.Chaos.Clients;
using Broker.Chaos.Histories;
using Broker.Client;
using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace Broker.Chaos.Harness.Clients;

/// <summary>Consumes one job at a time.</summary>
/// <param name="commits">Settles in transactions. AMQP 0-9-1 confirms an acknowledgement in no other way.</param>
internal sealed class RabbitReceiver(SingleChannel connection, string queue, bool commits) : IQueueReceiver
{
    private readonly Channel<(ulong Tag, byte[] Body)> _deliveries = Channel.CreateUnbounded<(ulong, byte[])>();
    private IChannel? _channel;
    private long _lastJob = Stopwatch.GetTimestamp();

    // An abandoned job uses up the prefetch, and returns to the queue when the receiver is replaced.
    public bool IsSpent => _channel is not { IsOpen: true } || Stopwatch.GetElapsedTime(_lastJob) > Jobs.LockDuration;

    public bool CanRenew => false;

    public async Task<HeldJob?> ReceiveAsync(TimeSpan timeout)
    {
        _channel ??= await SingleChannel.CallAsync(Jobs.RequestTimeout, ConsumeAsync);
        using CancellationTokenSource limit = new(timeout);
        try
        {
            (ulong tag, byte[] body) = await _deliveries.Reader.ReadAsync(limit.Token);
            _lastJob = Stopwatch.GetTimestamp();
            return new HeldJob(new(queue, 0), RecordValue.Read(body), type => SettleAsync(tag, type));
        }
        catch (OperationCanceledException)
        {
            return null;
        }
    }

    public ValueTask DisposeAsync() => connection.DisposeAsync();

    private async Task<IChannel> ConsumeAsync(CancellationToken token)
    {
        IChannel channel = await connection.OpenAsync(confirms: false, token);
        if (commits)
            await channel.TxSelectAsync(token);
        await channel.BasicQosAsync(0, 1, global: false, token);
        AsyncEventingBasicConsumer consumer = new(channel);
        consumer.ReceivedAsync +=
            (_, message) => Task.FromResult(_deliveries.Writer.TryWrite((message.DeliveryTag, message.Body.ToArray())));
        await channel.BasicConsumeAsync(queue, autoAck: false, consumer, token);
        return channel;
    }

    private Task<AckResult> SettleAsync(ulong tag, AckType type) =>
        SingleChannel.CallAsync(Jobs.RequestTimeout, async token =>
        {
            await (type == AckType.Accept
                ? _channel!.BasicAckAsync(tag, multiple: false, token)
                : _channel!.BasicRejectAsync(tag, requeue: type != AckType.Reject, token));
            if (commits)
                await _channel.TxCommitAsync(token);
            return commits && type == AckType.Accept ? AckResult.Confirmed : AckResult.Unknown;
        });
}
