namespace Broker.Benchmarks.Rabbit;

/// <summary>A RabbitMQ queue with three replicas, through its official client. Lives until the process exits.</summary>
internal interface IRabbitQueue
{
    /// <summary>Blocks while too many messages are unconfirmed. Ids count from 0.</summary>
    ValueTask PublishAsync(int id, byte[] body);

    /// <summary>Starts to consume from the first message.</summary>
    Task ConsumeAsync(Action received);
}
