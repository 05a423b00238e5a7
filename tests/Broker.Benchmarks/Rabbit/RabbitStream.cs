using System.Net;
using RabbitMQ.Stream.Client;

namespace Broker.Benchmarks.Rabbit;

/// <summary>A stream, over the stream protocol.</summary>
internal sealed class RabbitStream(StreamSystem system, IProducer producer, string name) : IRabbitQueue
{
    public static async Task<IRabbitQueue> CreateAsync(int port, string name, Action<int> confirmed)
    {
        StreamSystem system = await StreamSystem.Create(
            new StreamSystemConfig { Endpoints = [new IPEndPoint(IPAddress.Loopback, port)] });
        await system.CreateStream(new StreamSpec(name));
        IProducer producer = await system.CreateRawProducer(new RawProducerConfig(name)
        {
            MaxInFlight = 20_000,
            MessagesBufferSize = 500,
            ConfirmHandler = confirmation =>
            {
                if (confirmation.Code == ResponseCode.Ok)
                    confirmed((int)confirmation.PublishingId);
            },
        });
        return new RabbitStream(system, producer, name);
    }

    public ValueTask PublishAsync(int id, byte[] body) => producer.Send((ulong)id, new Message(body));

    public Task ConsumeAsync(Action received) => system.CreateRawConsumer(new RawConsumerConfig(name)
    {
        OffsetSpec = new OffsetTypeFirst(),
        InitialCredits = 50,

        // librdkafka does not verify checksums by default either.
        Crc32 = null,
        MessageHandler = (_, _, _) =>
        {
            received();
            return Task.CompletedTask;
        },
    });
}
