using Broker.Client;
using Broker.Client.SchemaRegistry;
using Broker.Client.SchemaRegistry.Avro;
using Broker.Client.SchemaRegistry.Json;
using Broker.Client.SchemaRegistry.Protobuf;
using Broker.Model;
using Order1 = Shop.V1.Events.Types.Order;
using Order2 = Shop.V2.Events.Types.Order;

namespace Broker.Interop.Tests.Schemas;

/// <summary>Our SDK. It reads with version 2 of each schema.</summary>
internal sealed class SdkSchemaClient(BrokerClient client, Func<string> urls, CancellationToken token) : ISchemaClient
{
    public string Name => "sdk";

    public async Task WriteAsync(SchemaTopic topic, int version, Order order)
    {
        using SchemaRegistryClient registry = new(urls());
        SchemaSerdeOptions json =
            new() { Selection = topic == SchemaTopic.JsonBySdk ? SchemaSelection.Register : SchemaSelection.Latest };
        Shop.Money total = new() { Cents = order.Cents };
        await ((topic, version) switch
        {
            (SchemaTopic.Avro, _) => SendAsync(AvroSerdes.Generic(registry), order.ToAvro(version)),
            (SchemaTopic.Protobuf, 1) =>
                SendAsync(ProtobufSerdes.For<Order1>(registry), new() { Id = order.Id, Total = total }),
            (SchemaTopic.Protobuf, _) => SendAsync(
                ProtobufSerdes.For<Order2>(registry), new() { Id = order.Id, Total = total, Note = order.Note }),
            (_, 1) => SendAsync(JsonSchemaSerdes.For<JsonOrder>(registry, null, json), order.ToJson1()),
            _ => SendAsync(JsonSchemaSerdes.For<JsonOrderWithNote>(registry, null, json), order.ToJson2()),
        });

        async Task SendAsync<T>(IAsyncSerde<T> serde, T value)
        {
            await using var producer = client.CreateProducer<string, T>(values: serde);
            await producer.SendAsync($"{topic}", order.Id, value, token);
        }
    }

    public async Task<Order[]> ReadAsync(SchemaTopic topic, int count)
    {
        using SchemaRegistryClient registry = new(urls());
        return await (topic switch
        {
            SchemaTopic.Avro => ReadAsync(topic, count, AvroSerdes.Generic(registry, Order.AvroSchema(2)), Order.From),
            SchemaTopic.Protobuf => ReadAsync(
                topic, count, ProtobufSerdes.For<Order2>(registry), o => new Order(o.Id, o.Total.Cents, o.Note)),
            _ => ReadAsync(topic, count, JsonSchemaSerdes.For<JsonOrderWithNote>(registry), Order.From),
        });
    }

    public async Task<TResult[]> ReadAsync<T, TResult>(
        SchemaTopic topic, int count, ISerde<T> serde, Func<T, TResult> convert)
    {
        await using var consumer = client.CreateConsumer<string, T>(values: serde);
        int partitions = await consumer.PartitionCountAsync($"{topic}", token);
        await consumer.AssignAsync(
            Enumerable.Range(0, partitions).Select(i => new TopicPartition($"{topic}", i)), token);
        return await consumer.ReadAsync(token).Take(count).Select(record => convert(record.Value!)).ToArrayAsync(token);
    }
}
