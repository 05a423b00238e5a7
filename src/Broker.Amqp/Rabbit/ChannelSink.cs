using Broker.Amqp.Connections;
using Broker.Server.Exchanges.Messaging;
using Broker.Server.Exchanges.Messaging.Messages;
using Broker.Server.Exchanges.Services;

namespace Broker.Amqp.Rabbit;

/// <summary>Encodes the messages, confirms and notifications that a channel's client receives.</summary>
internal sealed class ChannelSink(RabbitChannel channel) : IChannelSink
{
    private const int MaxOutputBytes = 256 << 10;
    private const ushort NoRoute = 312;

    private readonly ConnectionHost _host = channel.Connection.Host;
    private readonly RabbitHandshake _terms = channel.Connection.Terms;

    public bool IsWritable => _host is { IsClosing: false, IsDraining: false } && _host.Stream.Backlog < MaxOutputBytes;

    public Task WhenProgress() => _host.Stream.Progress.WaitAsync();

    public void Deliver(string consumerTag, ulong deliveryTag, bool isRedelivered, BasicMessage message)
    {
        Interlocked.Increment(ref _host.Services.Counts.Delivered);
        channel.Write(Method.BasicDeliver).ShortString(consumerTag).UInt64(deliveryTag).Bit(isRedelivered)
            .ShortString(message.Exchange).ShortString(message.RoutingKey).Send(message, _terms.MaxFrameBytes);
    }

    public void Deliver(GetResult result)
    {
        Interlocked.Increment(ref _host.Services.Counts.Delivered);
        channel.Write(Method.BasicGetOk).UInt64(result.DeliveryTag).Bit(result.IsRedelivered)
            .ShortString(result.Message.Exchange).ShortString(result.Message.RoutingKey).UInt32(result.Remaining)
            .Send(result.Message, _terms.MaxFrameBytes);
    }

    public void Return(BasicMessage message) =>
        channel.Write(Method.BasicReturn).UInt16(NoRoute).ShortString("NO_ROUTE")
            .ShortString(message.Exchange).ShortString(message.RoutingKey).Send(message, _terms.MaxFrameBytes);

    public void Confirm(ulong sequence, bool multiple, bool isAccepted)
    {
        if (!isAccepted)
            Interlocked.Increment(ref _host.Services.Counts.Rejected);
        channel.Write(isAccepted ? Method.BasicAck : Method.BasicNack).UInt64(sequence).Bit(multiple).Send();
    }

    public void OnCancelled(string consumerTag)
    {
        if (_terms.NotifiesCancel)
            channel.NotifyCancelled(consumerTag);
    }

    public void OnFailed(ReplyException error) => channel.Fail(error, Method.None);
}
