using RabbitMQ.Client;
using RabbitMQ.Client.Events;

namespace Broker.Benchmarks.Rabbit;

/// <summary>Repeats the declarations that frameworks make per request, while scripts/bench measures CPU time.</summary>
internal static class Declarations
{
    /// <param name="mode">repeated or temporary.</param>
    public static int Run(string mode, int count, int port)
    {
        IModel channel = QuorumQueue.Connect(port);
        Action step = mode switch
        {
            "repeated" => () => QuorumQueue.Declare(channel, "declared-again"),
            "temporary" => () => UseTemporaryQueue(channel),
            _ => throw new ArgumentException($"Unknown mode {mode}.", nameof(mode)),
        };

        // The script reads the servers' clocks between the warm-up and the measurement.
        Repeat(1 + (count / 10));
        Console.WriteLine("ready");
        Console.ReadLine();
        Repeat(count);
        return 0;

        void Repeat(int times)
        {
            for (int i = 0; i < times; i++)
                step();
        }
    }

    private static void UseTemporaryQueue(IModel channel)
    {
        var received = new TaskCompletionSource();
        string name = channel.QueueDeclare().QueueName;
        var consumer = new EventingBasicConsumer(channel);
        consumer.Received += (_, _) => received.SetResult();
        channel.BasicConsume(name, autoAck: true, consumer);
        channel.BasicPublish("", name, body: new byte[100]);
        received.Task.Wait();
        channel.QueueDelete(name);
    }
}
