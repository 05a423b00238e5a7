using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace Broker.Benchmarks.Rabbit;

/// <summary>A quorum or transient queue, over AMQP with publisher confirms and consumer acknowledgements.</summary>
internal sealed class QuorumQueue : IRabbitQueue
{
    private const int Window = 2000;
    private const int AcknowledgedAtOnce = 100;

    private readonly SortedSet<int> _unconfirmed = [];
    private readonly int _port;
    private readonly string _exchange;
    private readonly string[] _names;
    private readonly IModel _publisher;
    private readonly IBasicProperties _persistent;

    /// <param name="leaderPort">The node that declares a queue becomes its leader.</param>
    /// <param name="copies">Above 1, a fanout exchange feeds this many queues.</param>
    public QuorumQueue(int leaderPort, int port, string name, int copies, bool isTransient, Action<int> confirmed)
    {
        (_port, _exchange) = (port, copies > 1 ? name : "");
        _names = [.. Enumerable.Range(0, copies).Select(copy => $"{name}-{copy}")];
        IModel leader = Connect(leaderPort);
        Array.ForEach(_names, isTransient
            ? queue => leader.QueueDeclare(queue, durable: false, exclusive: false, autoDelete: true)
            : queue => Declare(leader, queue));
        if (copies > 1)
        {
            leader.ExchangeDeclare(_exchange, ExchangeType.Fanout, durable: true);
            Array.ForEach(_names, queue => leader.QueueBind(queue, _exchange, ""));
        }

        _publisher = Connect(port);
        _publisher.ConfirmSelect();
        _publisher.BasicAcks += (_, ack) => Confirm((int)ack.DeliveryTag - 1, ack.Multiple, confirmed);
        _persistent = _publisher.CreateBasicProperties();
        _persistent.Persistent = true;
    }

    public ValueTask PublishAsync(int id, byte[] body)
    {
        lock (_unconfirmed)
        {
            while (_unconfirmed.Count >= Window)
                Monitor.Wait(_unconfirmed);
            _unconfirmed.Add(id);
        }

        _publisher.BasicPublish(_exchange, _names[0], _persistent, body);
        return ValueTask.CompletedTask;
    }

    public Task ConsumeAsync(Action received)
    {
        IModel channel = Connect(_port);
        channel.BasicQos(0, Window, global: false);
        var consumer = new EventingBasicConsumer(channel);
        consumer.Received += (_, message) =>
        {
            if (message.DeliveryTag % AcknowledgedAtOnce == 0)
                channel.BasicAck(message.DeliveryTag, multiple: true);
            received();
        };
        Array.ForEach(_names, queue => channel.BasicConsume(queue, autoAck: false, consumer));
        return Task.CompletedTask;
    }

    public static void Declare(IModel channel, string name) => channel.QueueDeclare(
        name, durable: true, exclusive: false, autoDelete: false,
        new Dictionary<string, object> { ["x-queue-type"] = "quorum" });

    public static IModel Connect(int port) =>
        new ConnectionFactory { HostName = "127.0.0.1", Port = port, AutomaticRecoveryEnabled = false }
            .CreateConnection().CreateModel();

    private void Confirm(int last, bool andEarlier, Action<int> confirmed)
    {
        lock (_unconfirmed)
        {
            foreach (int id in _unconfirmed.GetViewBetween(andEarlier ? 0 : last, last).ToArray())
            {
                _unconfirmed.Remove(id);
                confirmed(id);
            }

            Monitor.Pulse(_unconfirmed);
        }
    }
}
